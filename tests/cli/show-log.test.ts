import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { openClient } from "../../mod.ts";
import { logDirectory, logPath, newRunId } from "../../src/landing/checks/runs/logs.ts";
import { commit, git, gitEnv, makeRepo, tempDir } from "../helpers/git.ts";

const main = join(import.meta.dirname, "../../cli/main.ts");
const start = process.versions.deno === undefined ? [main] : ["run", "-A", "--no-check", main];

test("show --log prints the escaped log, or names the machine that has it", async () => {
  const [origin, repo, state] = [tempDir(), makeRepo(), tempDir()];
  git(origin, "init", "-q", "--bare", "-b", "main", ".");
  git(repo, "remote", "add", "origin", origin);
  commit(repo, "base", { a: "a\n" });
  const client = await openClient({ repo, state });
  await client.submit();
  const show = () =>
    spawnSync(process.execPath, [...start, "show", "0", "--log", "--state", state], {
      cwd: repo,
      env: { ...process.env, ...gitEnv() },
      encoding: "utf8",
    }).stdout;

  // Rewrite the result as if another machine had run its checks.
  const done = "refs/weave/main/done";
  const [tree, parents, body] = ["%T", "%P", "%B"].map((field) =>
    git(origin, "log", "-1", `--format=${field}`, done)
  );
  const message = JSON.parse(body);
  const id = newRunId();
  message.agentq.run = { id, machine: "builder-7", commit: message.landed, startedAt: 0 };
  const options = parents.split(" ").flatMap((parent) => ["-p", parent]);
  git(
    origin,
    "update-ref",
    done,
    git(origin, "commit-tree", tree, ...options, "-m", JSON.stringify(message)),
  );
  assert.match(show(), /its checks ran on builder-7/);
  assert.equal((await client.show(0, { log: true })).log, null);

  mkdirSync(logDirectory(state), { recursive: true });
  writeFileSync(logPath(state, id), "first\n\x1b[2Jlast\n");
  assert.equal(show(), "first\n\\x1b[2Jlast\n");
  assert.equal((await client.show(0, { log: true })).log, "first\n\x1b[2Jlast\n");
});
