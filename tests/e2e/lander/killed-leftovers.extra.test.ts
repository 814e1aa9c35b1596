/** What a kill leaves in the clone and the state directory does no harm, and the next run removes it. */
import assert from "node:assert/strict";
import { chmodSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { git, write } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { checkoutToBe } from "../harness/checkout.ts";
import { faultAt, killAtCall } from "../harness/faults.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const filesIn = (directory: string): string[] =>
  readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    return entry.isDirectory() ? filesIn(path) : [path];
  });

scenario(
  "a lander killed before its check leaves no temporary files after the next land",
  async () => {
    for (let nth = 1, attached = false; !attached; nth += size(5, 1)) {
      assert.ok(nth < 40, "no worktree was made");
      const origin = makeOrigin();
      pushOutside(origin, { a: "a\n" });
      const agent = makeAgent(origin, { clone: ["--depth=1"] });
      agentCommit(agent, { b: "b\n" });
      await runJson(agent, ["submit", "--no-wait", "--verify-cmd", "true"]);
      pushOutside(origin, { c: "c\n" });
      const files = () => [agent.state, agent.dir].flatMap(filesIn);
      await killAtCall(agent, ["land"], { call: "/^rename", nth });
      const link = files().find((path) => /\/worktrees\/verify-[a-p]+\/gitdir$/.test(path));
      attached = link !== undefined;
      if (link) git(join(link, "../../.."), "fsck");
      await runJson(agent, ["land"]);
      const left = files().filter((path, _, all) =>
        /tmp_(pack|idx)_|\.new-|agentq-fetched.*\.lock$/.test(path) ||
        path.endsWith(".pack") && !all.includes(path.replace(/pack$/, "idx"))
      );
      assert.deepEqual(left, [], `rename ${nth}`);
    }
  },
);

scenario("a half-written merge is repaired after git gc", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  agentCommit(agent, { README: "ours\n" });
  pushOutside(origin, { README: "theirs\n" });
  const kill = faultAt(join(agent.dir, ".git/ORIG_HEAD.agentq-new"), "fsync:signal=KILL");
  await run(agent, ["submit"], kill);
  git(agent.dir, "gc", "-q", "--prune=now");
  assert.match((await run(agent, ["submit"])).stderr, /a merge is in progress/);
  assert.equal(git(agent.dir, "show", "MERGE_HEAD:README"), "theirs");
  assert.equal(git(agent.dir, "for-each-ref", "refs/agentq-merging"), "");
});

scenario(
  "submit reports a merge left half written by a full disk, and a rerun repairs it",
  async () => {
    const origin = makeOrigin();
    const agent = makeAgent(origin);
    agentCommit(agent, { README: "ours\n" });
    pushOutside(origin, { README: "theirs\n" });
    const full = faultAt(join(agent.dir, ".git/MERGE_HEAD.agentq-new"), "fsync:error=ENOSPC");
    assert.match((await run(agent, ["submit"], full)).stderr, /half written.*agentq submit again/);
    await run(agent, ["submit"]);
    assert.equal(git(agent.dir, "show", "MERGE_HEAD:README"), "theirs");

    write(agent.dir, "src/.agentq-0123456789abcdef", "as a kill leaves it");
    assert.equal(git(agent.dir, "status", "--porcelain"), "UU README");
  },
);

scenario("writing a conflicted merge does not delete the current directory", async () => {
  const origin = makeOrigin({ files: { "src/a": "a\n" } });
  const agent = makeAgent(origin);
  agentCommit(agent, { README: "ours\n" });
  const other = makeAgent(origin);
  git(other.dir, "rm", "-q", "src/a");
  agentCommit(other, { README: "theirs\n" });
  await runJson(other, ["submit"]);
  const cwd = join(agent.dir, "src");
  assert.match((await run(agent, ["submit"], { cwd })).stderr, /is left in progress/);
  assert.deepEqual(readdirSync(cwd), []);
});

for (const isFirst of [true, false]) {
  scenario(
    `ignored files of a killed ${isFirst ? "first" : "later"} checkout reach no other check`,
    async () => {
      const origin = makeOrigin();
      pushOutside(origin, { ".gitignore": "gen/\ntarget\n" });
      const agent = makeAgent(origin);
      agentCommit(agent, { a: "a\n" });
      if (!isFirst) {
        await runJson(agent, [
          "submit",
          "--verify-cmd",
          "mkdir -p target && touch target/CACHEDIR.TAG",
        ]);
      }
      write(agent.dir, "gen/1", "1\n");
      git(agent.dir, "add", "-f", "gen");
      agentCommit(agent, { z: "z\n" });
      const { ticket } = await runJson(agent, ["submit", "--no-wait", "--verify-cmd", "false"]);
      const verify = checkoutToBe(agent, origin);
      await run(agent, ["land"], faultAt(join(verify, "z"), "openat:signal=KILL"));
      assert.deepEqual(readdirSync(join(verify, "gen")), ["1"]);
      await runJson(agent, ["cancel", String(ticket)]);
      git(agent.dir, "reset", "-q", "--hard", isFirst ? "HEAD~2" : "HEAD~");
      agentCommit(agent, { b: "b\n" });
      await runJson(agent, [
        "submit",
        "--verify-cmd",
        `test ! -e gen${isFirst ? "" : " -a -e target"}`,
      ]);
    },
  );
}

for (const isCommitted of [false, true]) {
  scenario(
    `a half-written merge that was ${isCommitted ? "committed" : "staged"} doesn't land`,
    async () => {
      const origin = makeOrigin();
      const agent = makeAgent(origin);
      git(agent.dir, "rm", "-q", "README");
      agentCommit(agent, { mine: "1\n" });
      pushOutside(origin, { README: "theirs\n", early: "1\n", late: "1\n" });
      await run(
        agent,
        ["submit"],
        faultAt(join(agent.dir, ".git/ORIG_HEAD.agentq-new"), "fsync:signal=KILL"),
      );
      // Simulate a kill partway through writing the files, with a different umask.
      rmSync(join(agent.dir, ".git/index.lock"), { force: true });
      git(agent.dir, "reset", "-q");
      rmSync(join(agent.dir, "late"));
      chmodSync(join(agent.dir, "early"), 0o660);
      write(agent.dir, "mine", "2\n");
      git(agent.dir, "add", "-A");
      if (isCommitted) {
        git(agent.dir, "commit", "-qm", "all of it");
        assert.match((await runJson(agent, ["submit"], 2)).error.hint, /git reset --soft HEAD\^/);
        git(agent.dir, "reset", "-q", "--soft", "HEAD^");
      }
      assert.deepEqual((await runJson(agent, ["submit"], 2)).error.details.paths, ["mine"]);
      assert.equal(git(agent.dir, "status", "--porcelain"), "M  mine");
    },
  );
}
