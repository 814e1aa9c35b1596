import assert from "node:assert/strict";
import { test } from "node:test";
import { readCommands } from "../../../src/landing/setup/init/shell.ts";
import { stringify } from "yaml";
import { readCi } from "../../../src/landing/setup/init/ci/steps.ts";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { asConfig, projectOf } from "./project.ts";

async function plan(files) {
  const project = projectOf(files);
  const planned = planChecks(project, await readCi(project));
  const { settings } = planned;
  const leftOut = planned.leftOut(settings.verify.map(({ run }) => run));
  return {
    checks: asConfig(settings).verify,
    // own-commands.test.ts covers the scripts that no CI runs.
    leftOut: leftOut.filter(({ source }) => source !== "package.json").map(({ step, reason }) =>
      `${step}: ${reason}`
    ),
  };
}

const job = (steps, more = {}) => ({
  ...more,
  steps: steps.map((step) => typeof step === "string" ? { run: step } : step),
});
const workflow = (jobs, on = "pull_request", name = "ci") => ({
  [`.github/workflows/${name}.yml`]: stringify({ on, jobs }),
});

const scripts = {
  test: "node --test",
  typecheck: "tsc",
  lint: "eslint .",
  build: "vite build",
  format: "prettier --write .",
  "lint:all": "pnpm run lint && pnpm format",
  verify: "vite build",
  "test:e2e": "x",
  release: "x",
};
const PNPM = {
  "package.json": JSON.stringify({ scripts, devDependencies: { typescript: "5" } }),
  "pnpm-lock.yaml": "",
};

test("types and lint run before the tests, and a later build stays behind them", async () => {
  const steps = [
    { uses: "actions/checkout@v4" },
    "pnpm install",
    "pnpm test",
    "pnpm typecheck # types\npnpm run lint && npm run build",
    "npx tsc \\\n --noEmit",
  ];
  assert.deepEqual(await plan({ ...PNPM, ...workflow({ a: job(steps), b: job(["pnpm lint"]) }) }), {
    checks: [
      "pnpm run typecheck && pnpm run lint",
      "pnpm test && pnpm run build && pnpm exec tsc --noEmit",
    ],
    leftOut: [],
  });
});

test("a step that could refuse good work is left out, with the reason", async () => {
  const secret = { env: { KEY: "${{ secrets.KEY }}" } };
  for (
    const [reason, steps, more] of [
      ["it rewrites files", ["pnpm format"]],
      ["it rewrites files", ["pnpm lint:all"]],
      ["it rewrites files", ["pnpm lint --fix"]],
      ["it watches files and never ends", ["pnpm typecheck --watch"]],
      ['it is named "e2e", so it may need a running system', ["pnpm test:e2e"]],
      ["its CI job starts db", ["pnpm verify"], { services: { db: {} } }],
      ["its CI job first runs docker compose up -d", ["docker compose up -d", "pnpm verify"]],
      ["it uses secrets.KEY", [{ run: "pnpm lint", ...secret }]],
      ["its CI job uses secrets.KEY", ["pnpm verify"], secret],
      ["CI allows it to fail", [{ run: "pnpm lint", "continue-on-error": true }]],
      ["CI runs it only under a condition", ["pnpm verify"], {
        if: "github.ref == 'refs/heads/main'",
      }],
      ["it runs on another operating system", ["pnpm verify"], { "runs-on": "macos-14" }],
      ["its CI job uses secrets.KEY", [{ run: "printenv KEY > .env", ...secret }, "pnpm verify"]],
      ["it uses variables or shell syntax", ["pnpm lint || true"]],
      ["it uses variables or shell syntax", ["pnpm verify --mode ${{ matrix.mode }}"]],
      ["it uses variables or shell syntax", ["if test -e a; then\n pnpm verify\nfi"]],
      ["init cannot tell what it needs", ["./run-tests.sh"]],
      ["init cannot tell what it needs", ["npx eslint ."]],
      ["only the CI can run it", [{ uses: "some/linter@v1" }]],
    ]
  ) {
    const { checks, leftOut } = await plan({ ...PNPM, ...workflow({ a: job(steps, more) }) });
    assert.deepEqual(
      [checks, leftOut[0]?.split(": ").at(-1)],
      [["pnpm test"], reason],
      JSON.stringify(steps),
    );
  }
});

test("tests that the CI runs with services give way to a compilation", async () => {
  const ci = workflow({ a: job(["go vet ./...", "go test ./..."], { services: { db: {} } }) });
  assert.deepEqual(await plan({ "go.mod": "", "a.go": "", ...ci }), {
    checks: ["go vet ./... && go build ./..."],
    leftOut: ["Go tests: its CI job starts db", "go test ./...: its CI job starts db"],
  });
});

test("the CI's commands are adapted to each ecosystem", async () => {
  const python = {
    "test_a.py": "",
    "uv.lock": "",
    "pyproject.toml": '[dependency-groups]\ndev = ["pytest", "ruff>=1"]',
  };
  for (
    const [files, steps, ...expected] of [
      [
        python,
        [
          "uv run ruff format .",
          "uv run mypy .",
          "uv run --frozen ruff check",
          'pytest --cov=a -m "not slow"',
        ],
        "uv run --locked ruff check",
        "uv run --locked python -m pytest -m 'not slow'",
      ],
      [
        { "Cargo.toml": "[workspace]" },
        [
          "cargo fmt --check",
          "cargo +nightly clippy",
          "cargo nextest run --workspace --exclude gui",
        ],
        "cargo fmt --check",
        "cargo nextest run --workspace --exclude gui",
      ],
      [
        { "go.mod": "", "a.go": "" },
        ["go test -race -short -tags=integration ./... | tee log"],
        "go test -race -short -tags=integration ./...",
      ],
      [{ "pom.xml": "" }, ["mvn -B clean install"], "mvn -B clean verify"],
      [
        { "build.gradle": "" },
        ["./gradlew build --scan", "./gradlew publish"],
        "gradle --no-daemon build",
      ],
      [
        { "deno.json": "{}" },
        ["deno fmt", "deno lint", "deno test --allow-read"],
        "deno lint",
        "deno test --allow-read",
      ],
      [
        { Gemfile: "rubocop", Rakefile: "TestTask" },
        ["bundle exec rubocop", "bundle exec rake"],
        "bundle exec rubocop",
        "bundle exec rake test",
      ],
      [
        PNPM,
        [{ run: "pnpm lint\npnpm build", env: { MODE: "a b", FORCE_COLOR: 1 } }],
        "(export 'MODE=a b' && pnpm run lint && pnpm run build)",
        "pnpm test",
      ],
    ]
  ) assert.deepEqual((await plan({ ...files, ...workflow({ a: job(steps) }) })).checks, expected);
});

test("a command belongs to the package in whose folder it runs", async () => {
  const manifest = PNPM["package.json"];
  const steps = [
    { run: "npm run lint", "working-directory": "./web" },
    "npm --prefix web run build",
    'npx concurrently -n a,b "cd web && npm run typecheck"',
    "go test ./...",
  ];
  const files = {
    "go.mod": "",
    "a.go": "",
    "web/package.json": manifest,
    "wrapper/package.json": manifest,
  };
  assert.deepEqual(await plan({ ...files, ...workflow({ a: job(steps) }) }), {
    checks: [
      "cd web && npm run lint && npm run build && npm run typecheck",
      "go test ./...",
      "cd web && npm test",
    ],
    leftOut: ["JavaScript tests: the CI does not run them directly"],
  });
});

test("only workflows that check changes are read", async () => {
  const { checks } = await plan({
    ...PNPM,
    ...workflow({ a: { uses: "./.github/workflows/called.yml" } }),
    ...workflow({ a: job(["pnpm lint"]) }, "workflow_call", "called"),
    ...workflow({ a: job(["pnpm build"]) }, { push: { branches: ["main"] } }, "deploy"),
    ...workflow({ a: job(["pnpm typecheck"]) }, { schedule: [] }, "nightly"),
  });
  assert.deepEqual(checks, ["pnpm run lint", "pnpm test"]);
});

test("it reads GitLab's file, with templates and anchors", async () => {
  const file = `
.node: &node { before_script: [pnpm install] }
.database: { services: [postgres] }
lint: { <<: *node, script: [[pnpm lint]] }
build: { extends: [.database, build], script: pnpm verify }
types: { script: pnpm typecheck, when: manual }`;
  assert.deepEqual(await plan({ ...PNPM, ".gitlab-ci.yml": file }), {
    checks: ["pnpm run lint", "pnpm test"],
    leftOut: [
      "pnpm verify: its CI job starts postgres",
      "pnpm typecheck: CI runs it only under a condition",
    ],
  });
});

test("a file that cannot be read is named, and the tests are still found", async () => {
  for (
    const files of [
      { ".github/workflows/a.yml": "a: [" },
      { ".github/workflows/a.yml": "on: push\njobs: 1" },
      { ".gitlab-ci.yml": "[".repeat(20_000) },
      { Jenkinsfile: "" },
    ]
  ) {
    const { checks, leftOut } = await plan({ ...PNPM, ...files });
    assert.deepEqual(checks, ["pnpm test"]);
    assert.match(leftOut.join(), /^all steps: /);
  }
});

test("every operand of concurrently is a step, also a script without arguments", () => {
  const steps = readCommands('concurrently -n a,b "npm run lint" ./check.sh', "");
  assert.deepEqual(steps.map(({ text }) => text), ["npm run lint", "./check.sh"]);
});

test("a script of bash has its commands, and one with an open quote is a single command", () => {
  const textsOf = (script: string): string[] => readCommands(script).map(({ text }) => text);
  assert.deepEqual(
    textsOf("lint &> log # why\ncat <<E\nrm x\nE\ntest ${{ a || 'b' }} 2>&1"),
    ["lint &> log", "cat <<E", "test ${{ a || 'b' }} 2>&1"],
  );
  assert.deepEqual(textsOf("echo it's; lint"), ["echo it's; lint"]);
});

test("test and lint commands come first among those left out", async () => {
  const steps = [
    { uses: "actions/labeler@v5" },
    "sudo apt-get install shellcheck",
    "docker pull db:latest",
    "pnpm build",
    "pnpm release",
    "shellcheck a.sh",
    "tox",
  ];
  const { leftOut } = await plan({
    ...PNPM,
    ...workflow({ a: job(steps), b: { uses: "a/b/all.yml@v1" } }),
  });
  assert.deepEqual(leftOut.map((line) => line.split(":")[0]), [
    "shellcheck a.sh",
    "tox",
    "a/b/all.yml",
    "actions/labeler",
    "sudo apt-get install shellcheck",
    "docker pull db",
    "pnpm build",
    "pnpm release",
  ]);
});

test("a Makefile's test and lint targets are run or listed", async () => {
  const Makefile = "all:\ntest: all typecheck\n\t./app\nlint typecheck:\n\tx\n";
  const listed = async (files) => (await plan(files)).leftOut.map((line) => line.split(":")[0]);
  assert.deepEqual(await listed({ Makefile }), ["make lint"]);
  assert.deepEqual(await listed({ Makefile, "Cargo.toml": "[package]" }), [
    "make test",
    "make lint",
    "make typecheck",
  ]);
});

test("the package manager is the one with which the CI installs", async () => {
  const files = { "package.json": PNPM["package.json"], "yarn.lock": "", "package-lock.json": "" };
  for (
    const [steps, check] of [
      [["npm ci --ignore-scripts"], "npm test"],
      [["npm i -g pnpm", "pnpm install"], "pnpm test"],
      [["npm install --global yarn", "yarn --frozen-lockfile"], "yarn test"],
      [["cd docs && npm ci"], "yarn test"],
    ]
  ) assert.deepEqual((await plan({ ...files, ...workflow({ a: job(steps) }) })).checks, [check]);
  const python = {
    "test_a.py": "",
    "uv.lock": "",
    "poetry.lock": "",
    ...workflow({ a: job(["poetry install"]) }),
  };
  const project = projectOf(python);
  const { install, verify } = planChecks(project, await readCi(project)).settings;
  assert.deepEqual([install, verify], ["poetry install", [{ run: "python -m pytest" }]]);
});

test("many jobs may share an anchor, but aliases may not multiply", async () => {
  const lines = (length, line) => Array.from({ length }, (_, i) => line(i)).join("\n");
  const read = (text) => plan({ ...PNPM, ".gitlab-ci.yml": `.a0: &a0 { image: node }\n${text}` });
  const shared = await read(lines(300, (i) => `job${i}: { <<: *a0, script: pnpm lint }`));
  assert.deepEqual(shared.checks, ["pnpm run lint", "pnpm test"]);
  const nested = await read(lines(40, (i) => `.a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`));
  assert.deepEqual(nested.leftOut, [
    "all steps: an alias in the file is undefined or expands too often",
  ]);
});

test("a given command stays as it is, and gets the install that it needs", () => {
  const given = (files, command) => planChecks(projectOf(files), { jobs: [], unread: [] }, command);
  const python = (folder) => ({ [`${folder}test_a.py`]: "", [`${folder}requirements.txt`]: "" });
  const two = { ...python("a/"), ...python("b/") };
  const pip = "pip install pytest -r requirements.txt";
  for (
    const [files, command, expected] of [
      [python(""), "make test", pip],
      [python(""), "serve & pytest", pip],
      [python("api/"), "make test", `cd api && ${pip}`],
      [two, "pytest b/tests", `cd b && ${pip}`],
      [PNPM, "tsc", "pnpm install --frozen-lockfile"],
    ]
  ) {
    const { install, verify } = given(files, command).settings;
    assert.deepEqual([install, verify], [expected, [{ run: command }]]);
  }
  assert.match(given(two, "make test").warnings[0], /several Python environments/);
  const uv = {
    "api/pyproject.toml": '[project]\nname = "a"\n',
    "api/uv.lock": "",
    "api/test_a.py": "",
  };
  assert.deepEqual(given(uv, "make test").settings.verify, [
    { run: ". api/.venv/bin/activate && make test" },
  ]);
  assert.deepEqual(given(uv, "cd api && pytest").settings.verify, [{ run: "cd api && pytest" }]);
});

test("a task that the matrix names may be a linter, so it is listed", async () => {
  const step = "pnpm run ${{ matrix.task }}";
  const { leftOut } = await plan({ ...PNPM, ...workflow({ a: job([step]) }) });
  assert.deepEqual(leftOut, [`${step}: it uses variables or shell syntax`]);
});

test("a step that the CI runs only on other systems is left out", async () => {
  const both = ["ubuntu-latest", "windows-latest"];
  for (
    const [condition, os, isRequired] of [
      ["matrix.os != 'ubuntu-latest'", both, false],
      ["${{ runner.os != 'Linux' }}", both, false],
      ["!startsWith(matrix.os, 'ubuntu')", both, false],
      ["contains(matrix.os, 'windows') && matrix.node == 22", both, false],
      ["success() && matrix.os != 'ubuntu-latest'", [], false],
      ["matrix.os != 'windows-latest'", both, true],
      ["runner.os == 'Linux'", both, true],
      ["matrix.os != 'ubuntu-latest'", [...both, "ubuntu-22.04"], true],
      ["matrix.os != 'ubuntu-latest' || matrix.node == 22", both, true],
      ["!(matrix.node == 22 && runner.os != 'Linux' && true)", both, true],
      ["matrix.node != '20'", both, true],
    ]
  ) {
    const strategy = { matrix: { os, node: [20] } };
    const steps = ["pnpm test", { if: condition, run: "pnpm lint" }];
    const { checks, leftOut } = await plan({
      ...PNPM,
      ...workflow({ a: job(steps, { strategy }) }),
    });
    assert.equal(checks.includes("pnpm run lint"), isRequired, condition);
    assert.deepEqual(leftOut, isRequired ? [] : ["pnpm lint: it runs on another operating system"]);
  }
});
