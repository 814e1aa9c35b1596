import assert from "node:assert/strict";
import { test } from "node:test";
import { parseBranchConfig } from "../../../src/landing/checks/branch-config.ts";
import { detectSettings } from "../../../src/landing/setup/detect.ts";

function detect(files, verifyCmd = undefined) {
  const settings = detectSettings({
    has: (path) => path in files,
    read: (path) => files[path] ?? "",
    list(folder) {
      const prefix = folder.replace(/[^/]$/, "$&/");
      return Object.keys(files).filter((path) => path.startsWith(prefix)).map((path) =>
        path.slice(prefix.length).split("/")[0]
      );
    },
  }, verifyCmd);
  const config = parseBranchConfig(Buffer.from(JSON.stringify(settings)));
  assert.deepEqual([config.warnings, config.unknown], [[], []]);
  return config;
}

const node = (scripts = {}, more = {}) => ({
  "package.json": JSON.stringify({ scripts: { test: "x", ...scripts }, ...more }),
});
const npm = (...args) => ({ ...node(...args), "package-lock.json": "" });
const [PIP, PYTEST] = [".venv/bin/pip install -q", ".venv/bin/python -m pytest"];
const VENV = `python3 -m venv --clear .venv && ${PIP}`;

test("installing becomes the setup, unless it builds the project", () => {
  for (
    const [files, ...expected] of [
      [node(), "npm install --no-package-lock", "npm test"],
      [npm({ prepare: "husky" }), "npm ci", "npm test"],
      [npm({ prepare: "husky && tsc" }), null, "npm ci && npm test"],
      [
        {
          ...npm({}, { workspaces: ["p/*"] }),
          "p/a/package.json": '{"scripts":{"prepare":"tsc"}}',
        },
        null,
        "npm ci && npm test",
      ],
      [{ ...node(), "pnpm-lock.yaml": "" }, "pnpm install --frozen-lockfile", "pnpm test"],
      [node({}, { packageManager: "pnpm@9.0.0" }), "pnpm install", "pnpm test"],
      [{ ...node(), "yarn.lock": "" }, "yarn install --frozen-lockfile", "yarn test"],
      [{ ...node(), "yarn.lock": "__metadata:\n" }, "yarn install --immutable", "yarn test"],
      [{ ...node(), "bun.lock": "" }, "bun install --frozen-lockfile", "bun run test"],
      [{ ...npm(), "go.mod": "" }, "npm ci", "npm test", "go test ./..."],
      [{ "Cargo.toml": "[workspace]\n", Makefile: "test:\n" }, null, "cargo test --workspace"],
      [
        { "tests/test_a.py": "", "requirements.txt": "" },
        `${VENV} pytest -r requirements.txt`,
        PYTEST,
      ],
      [
        { "pyproject.toml": '[project]\n[project.optional-dependencies]\ntest = ["pytest"]' },
        `${VENV} pytest -e '.[test]'`,
        PYTEST,
      ],
      [
        { "pyproject.toml": '[dependency-groups]\ntests = ["pytest"]' },
        `${VENV} 'pip>=25.1' && ${PIP} pytest --group tests`,
        PYTEST,
      ],
      [
        { "pytest.ini": "", "setup.py": "ext_modules=[]" },
        null,
        `python3 -m venv .venv && ${PIP} pytest -e . && ${PYTEST}`,
      ],
      [
        { "pytest.ini": "", "uv.lock": "" },
        "uv sync --locked",
        "uv run --locked --with pytest python -m pytest",
      ],
      [{ "conftest.py": "", "poetry.lock": "" }, "poetry install", "poetry run pytest"],
      [
        { "package.json": "[".repeat(100_000), Makefile: "test := 1\nall check: a\n" },
        null,
        "make check",
      ],
      [node({ test: "echo Error: no test specified" }), null],
    ]
  ) {
    const { setup, verify } = detect(files);
    assert.deepEqual([setup?.run ?? null, ...verify], expected);
  }
});

test("a given command replaces the checks and the setup, but not the caches and lock files", () => {
  const { setup, verify, cache, regenerate } = detect({
    ...npm(),
    "Cargo.toml": "",
    "Cargo.lock": "",
  }, "make ci");
  assert.deepEqual([setup, verify, cache], [null, ["make ci"], ["node_modules", "/target"]]);
  assert.deepEqual(regenerate.flatMap(({ paths }) => paths), ["/package-lock.json", "/Cargo.lock"]);
});
