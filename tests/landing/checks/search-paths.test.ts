import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { redirectedPaths } from "../../../src/landing/checks/checkouts/search-paths.ts";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import type { Check } from "../../../src/landing/settings/types.ts";
import { git, tempDir, write } from "../../helpers/git.ts";

test("a run with a Python install borrows only the interpreter and installers, or a conda prefix", () => {
  const top = tempDir();
  git(top, "init", "-q");
  write(top, ".venv/pyvenv.cfg", "");
  write(top, ".venv/bin/lint", "");
  const clone = openRepository(top);
  const PATH = `${top}/.venv/bin:/usr/bin`;
  function pathWith(install: string | undefined): string {
    const { setup, cache } = parseBranchConfig(Buffer.from(JSON.stringify({ install })));
    const checks = [{ command: "lint", setup, cache } as Check];
    const request = { checkout: tempDir(), gitDir: tempDir(), checks, clone, url: "/origin" };
    return redirectedPaths(request, { PATH }).changes.PATH ?? PATH;
  }
  assert.deepEqual([undefined, "npm ci"].map(pathWith), [PATH, PATH]);
  for (const install of ["pip install -r requirements.txt", "cd api && uv sync"]) {
    assert.equal(pathWith(install), "/usr/bin");
  }

  const base = fs.realpathSync(tempDir());
  fs.writeFileSync(`${base}/python3.13`, '#!/bin/sh\necho "$0" "$@"\n', { mode: 0o755 });
  fs.symlinkSync(`${base}/python3.13`, `${top}/.venv/bin/python3`);
  write(top, ".venv/bin/uv", "");
  write(top, ".venv/bin/python", "a copy, which finds the environment's packages");
  fs.symlinkSync(`${base}/uninstalled`, `${top}/.venv/bin/python3.9`);
  const [lent] = pathWith("uv sync").split(":");
  assert.deepEqual(fs.readdirSync(lent).sort(), ["python3", "uv"]);
  // A new environment records this path, so it must outlast the run.
  assert.equal(String(execFileSync(`${lent}/python3`, ["-V"])), `${base}/python3.13 -V\n`);

  write(top, ".venv/conda-meta/history", "");
  assert.equal(pathWith("uv sync"), PATH);
  clone.close();
});
