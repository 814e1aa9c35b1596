/** timeout(1) signals its child and then its process group: that is one request to stop. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { scriptRun } from "../helpers/containers.ts";
import { commit, git, gitEnv, makeRepo, tempDir } from "../helpers/git.ts";

const CHILD = fileURLToPath(new URL("./echoed-signal-child.ts", import.meta.url));

test("a SIGTERM that arrives twice still releases the lock", () => {
  const [cwd, origin, state] = [makeRepo(), tempDir(), tempDir()];
  commit(cwd, "first", { a: "a\n" });
  git(cwd, "clone", "-q", "--bare", cwd, origin);
  commit(cwd, "second", { b: "b\n" });
  const agentq = (...words: string[]) =>
    spawnSync("sh", [
      "-c",
      'export LANDER=$$; exec "$@"',
      "sh",
      ...scriptRun(CHILD, ...words, "--json", "--remote", origin, "--state", state),
    ], { cwd, env: gitEnv(), encoding: "utf8" }).stdout;
  const { error } = JSON.parse(agentq("submit", "--verify-cmd", "kill $LANDER; sleep 100"));
  assert.match(error.message, /stopped by SIGTERM/);
  assert.equal(JSON.parse(agentq("status")).lock.holder, null);
});
