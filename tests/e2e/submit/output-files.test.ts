/** Files that receive agentq's output stay out of tasks, until something else rewrites them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "./world.ts";

/** Only the binary has the shell's file descriptors. */
async function redirected(agent, script) {
  const { status, text } = await agent.start(script).done;
  assert.equal(status, 0, text);
  return text;
}

test("the output of every command stays out, also when a script appends to it", () =>
  withWorld(async ({ ada, files }) => {
    await redirected(
      ada,
      `mkdir logs; agentq wait > logs/wait.log 2> empty.log; echo done >> logs/wait.log
      agentq --version > version; clone=$PWD; (cd; agentq status --repo $clone > $clone/status)
      echo 1 > one; agentq commit -m One > commit.log`,
    );
    assert.doesNotMatch(await ada("agentq submit"), /untracked/);
    await ada("echo 2 > two; agentq submit -m Two; agentq wait");
    assert.deepEqual(files(), ["one", "two"]);
    assert.equal((await ada.json("status --worktrees")).worktrees[0].state, "finished");
    assert.match((await ada.json("doctor")).checks.find(isWorkTree).message, /^no uncommitted/);
  }));

const isWorkTree = ({ name }) => name === "work-tree";

test("a former output file is work once it is rewritten in place", () =>
  withWorld(async ({ ada, origin }) => {
    await redirected(ada, "echo 1 > one; agentq submit -m One --json > result 2> log");
    await redirected(ada, "agentq --version 2> empty; echo a > result; echo b > empty");
    assert.deepEqual((await ada.json("wait")).unsubmitted.files, ["empty", "result"]);
    await ada("agentq submit -m Two");
    assert.equal(git(origin, "show", "main:result", "main:empty"), "a\nb");
  }));

test("the output of a killed command stays out", () =>
  withWorld(async ({ ada }) => {
    await ada("echo 1 > one; agentq submit -m One --no-wait");
    await redirected(
      ada,
      `agentq land --watch > log 2>&1 & pid=$!
      until git fetch -q && git cat-file -e origin/main:one && [ $(wc -l < log) -gt 1 ]; do
        i=$((i + 1)); [ $i -lt 300 ]; sleep 0.1
      done
      kill -9 $pid`,
    );
    await ada("echo 2 > two");
    assert.deepEqual((await ada.json("commit -m Two")).files, [{ path: "two", status: "added" }]);
  }));
