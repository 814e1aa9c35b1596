import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { test } from "node:test";
import { placeOf } from "../../../src/landing/checks/installs/family.ts";
import { others } from "../../../src/landing/checks/installs/others.ts";
import { activationFor } from "../../../src/landing/checks/installs/python-activation.ts";
import { digestOfFile } from "../../../src/landing/checks/installs/inputs.ts";
import {
  pythonConditions,
  pythonInputs,
} from "../../../src/landing/checks/installs/python-inputs.ts";
import { parseInstall } from "../../../src/landing/settings/install.ts";
import { git, tempDir, write } from "../../helpers/git.ts";

const sh = (script, cwd) => execFileSync("sh", ["-c", script], { cwd, encoding: "utf8" });

test("a check starts in the innermost environment around its folder, or in the only one", () => {
  const root = fs.realpathSync(tempDir());
  const rows = [
    [["uv sync", "cd api && uv sync"], "pytest", "/.venv"],
    [["uv sync", "cd api && uv sync"], "(cd ./api/tests && pytest)", "/api/.venv"],
    [["uv sync", "cd api && uv sync"], "cd apis && pytest", "/.venv"],
    [["cd 'a b' && pip install .", "cd c && poetry install"], "cd 'a b' && pytest", "/a b/.venv"],
    [["cd api && poetry install", "npm ci"], "make test", "/api/.venv"],
    [["cd a && uv sync", "cd b && uv sync"], "make test", null],
  ];
  for (const [installs, check, expected] of rows) {
    const start = activationFor(check, installs.map(parseInstall));
    const active = sh(`unset VIRTUAL_ENV; ${start}printf %s "$VIRTUAL_ENV"`, root);
    assert.equal(active, expected === null ? "" : root + expected, check);
  }
});

test("outside the folder of uv or Poetry, the machine's Python comes first", () => {
  const rows = [
    ["cd api && uv sync", "make lint", "/bin:ENV"],
    ["cd api && poetry install", "make lint", "/bin:ENV"],
    ["cd api && uv sync", "cd api && make lint", "ENV:/bin"],
    ["cd api && pip install .", "make lint", "ENV:/bin"],
  ];
  const root = fs.realpathSync(tempDir());
  for (const [install, check, expected] of rows) {
    const start = activationFor(check, [parseInstall(install)]);
    const path = sh(`PATH=/bin; ${start}printf %s "$PATH"`, root);
    assert.equal(path, expected.replace("ENV", `${root}/api/.venv/bin`), install);
  }
});

test("uv never links an installation to its cache", () => {
  const start = activationFor("pytest", [parseInstall("uv sync")]);
  assert.equal(sh(`export UV_LINK_MODE=hardlink; ${start}printenv UV_LINK_MODE`, "/"), "copy\n");
});

test("an installation depends on what its lists and manifests name, and on stored packages", () => {
  const root = tempDir();
  const files = {
    "api/dev": "--requirement=../shared/base # not other.txt\n",
    "shared/base": "-c pins.txt\n",
    "shared/pins.txt": "../lib/named-1.tar.gz",
    "lib/setup.py": 'setup(install_requires=read("needs.txt"), license=read("LICENSE.txt"))',
    "lib/needs.txt": "-r versions.txt",
    ...{ "lib/versions.txt": "", "api/limits": "", "api/.env": "", "tests/.env": "" },
    "wheels/a-1-py3-none-any.whl": "",
    ...{ "api/other.txt": "", "lib/LICENSE.txt": "", "api/app.py": "" },
    ...{ "lib/named-1.tar.gz": "", "tests/data.tar.gz": "" },
  };
  git(root, "init", "-q");
  for (const [path, text] of Object.entries(files)) write(root, path, text);
  function conditions() {
    git(root, "add", "-A");
    const installs = [parseInstall("cd api && PIP_CONSTRAINT=limits pip install -rdev")];
    const place = placeOf(root, Object.keys(files));
    const digests = pythonInputs(place, installs).map((path) => digestOfFile(place, path));
    return pythonConditions(place, installs) + digests;
  }
  const read = Object.keys(files).filter((path) => {
    const before = conditions();
    write(root, path, `${files[path]}\n# Edited\n`);
    return conditions() !== before;
  });
  assert.deepEqual(read, [
    ...["api/dev", "shared/base", "shared/pins.txt", "lib/setup.py", "api/limits"],
    ...["wheels/a-1-py3-none-any.whl", "lib/named-1.tar.gz"],
  ]);
});

test("Go's download may fail, and Cargo's only without a lock file", () => {
  const root = tempDir();
  const run = (text, ...tracked) =>
    sh(`PATH=${root}; ${others.script(parseInstall(text), placeOf(root, tracked), false)} `, root);
  run("go mod download");
  run("cargo fetch", "examples/a/Cargo.lock");
  assert.throws(() => run("cargo fetch", "Cargo.lock"));
  assert.throws(() => run("cd member && cargo fetch", "Cargo.lock"), /cargo.*not found/);
  assert.throws(() => run("cargo fetch --locked"));
});
