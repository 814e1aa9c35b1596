import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import {
  copyLocalFiles,
  localFilesOfRun,
} from "../../../src/landing/checks/checkouts/local-files.ts";
import { missingPrograms } from "../../../src/landing/setup/init/programs.ts";
import { commit, git, makeRepo, tempDir, write } from "../../helpers/git.ts";

const config = (settings) => parseBranchConfig(Buffer.from(JSON.stringify(settings)));

test("a program is missing only if the command certainly needs it from the machine", () => {
  for (
    const [verify, missing] of [
      ["(cd web && no-a ci) && (export A=1 && no-b)", ["no-a", "no-b"]],
      ["env -u X Y=1 no-a install", ["no-a"]],
      ["no-a && . .venv/bin/activate && no-b", ["no-a"]],
      ['export PATH="$PWD"/bin:"$PATH" && no-a', []],
      ["./built && sh -c 'x; no-a'; no-b || true; exit 0", []],
      ["if no-a; then no-b; fi", []],
      ["true && for a in b; do echo; done", []],
    ]
  ) assert.deepEqual(missingPrograms(config({ verify })), missing, verify);
  assert.deepEqual(missingPrograms(config({ verify: "no-a", sandbox: ["box"] })), []);
});

test("localFiles takes only paths inside the project", () => {
  for (const path of ["../a", "/a", ".git/config", "a/", "*.env", ""]) {
    assert.throws(() => config({ localFiles: [path] }), { code: "pins-invalid" });
  }
});

function filesFor(repo, localFiles, branchSettings = {}) {
  const base = commit(repo, "Base", {
    ".gitignore": "*.env\n",
    "agentq.json": JSON.stringify(branchSettings),
  });
  commit(repo, "Ask", { "agentq.json": JSON.stringify({ localFiles }) });
  const clone = openRepository(repo);
  return localFilesOfRun(clone, clone.objects, { base, tree: git(repo, "rev-parse", "HEAD:") });
}

test("it passes no tracked file, nothing behind a linked folder, and nothing new into a sandbox", () => {
  const [repo, outside, checkout] = [makeRepo(), tempDir(), tempDir()];
  for (const path of ["tracked", "api/a.env"]) write(repo, path, "x");
  write(outside, "a.env", "outside");
  fs.symlinkSync(outside, join(repo, "link"));
  const { files } = filesFor(repo, ["tracked", "link/a.env", "api/a.env"]);
  assert.deepEqual(files.map(({ path }) => path), ["api/a.env"]);
  fs.symlinkSync(outside, join(checkout, "api"));
  copyLocalFiles(checkout, files);
  assert.equal(fs.readFileSync(join(outside, "a.env"), "utf8"), "outside");
  assert.deepEqual(filesFor(repo, ["api/a.env"], { sandbox: ["box"] }).files, []);
});

test("it finds the secrets in the usual formats", () => {
  const repo = makeRepo();
  const lines = [
    "\ufeffA_TOKEN=made-up-1 # note",
    "export B_KEY='made-up-2'",
    "MODE=ordinary",
    "DB=pg://u:made-up-3@h/d",
    "//h:1/:_authToken=made-up-4",
    '{"port": 1, "db": {"password": "made-up-5"}}',
    "# old: C_TOKEN=made-up-6",
  ];
  write(repo, "a.env", lines.join("\r\n"));
  assert.deepEqual(
    filesFor(repo, ["a.env"]).secrets,
    [1, 2, 3, 4, 5, 6].map((n) => `made-up-${n}`),
  );
});
