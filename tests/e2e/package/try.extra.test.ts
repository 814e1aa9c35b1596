/** `agentq try` gives the verdict that `submit` would, and changes nothing. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { tryDocument } from "../../../src/landing/setup/init/schemas.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { alternate, overOne } from "../harness/transports.ts";

const config = (settings) => ({ "agentq.json": JSON.stringify(settings), file: "old\n" });

for (const [row, clone] of [[], ["--depth=1"], ["--filter=blob:none"]].entries()) {
  overOne(
    alternate(row),
    `it checks the merge with the tip and writes nothing ${clone}`,
    async (make) => {
      const seen = join(tempDir(), "seen");
      const files = config({ verify: `ls >${seen}` });
      const origin = make({ files, config: { "uploadpack.allowFilter": "true" } });
      const first = makeAgent(origin);
      // The first version of this file is then missing from a shallow or partial clone.
      agentCommit(first, { file: "newer\n" });
      await runJson(first, ["submit"]);
      const second = makeAgent(origin, { clone });
      agentCommit(first, { theirs: "1\n" });
      const { landed } = await runJson(first, ["submit"]);
      const candidate = agentCommit(second, { ours: "2\n" });
      const stored = () => [
        git(origin.dir, "for-each-ref"),
        git(origin.dir, "count-objects", "-v"),
        git(second.dir, "status", "--porcelain=v2", "--branch"),
      ];
      const before = stored();

      const passed = tryDocument.parse(
        await runJson(second, ["try", "--verify-cmd", "test -e ours"]),
      );
      assert.deepEqual(passed, {
        ...passed,
        ...{ outcome: "passed", candidate, tip: landed, checks: [`ls >${seen}`, "test -e ours"] },
      });
      assert.equal(readFileSync(seen, "utf8"), "agentq.json\nfile\nours\ntheirs\n");
      const { stdout, stderr } = await run(second, ["try"]);
      assert.match(stdout, /passes 1 check\nNothing was queued or pushed/);
      assert.doesNotMatch(stdout + stderr, /landed/);
      const failed = await runJson(second, ["try", "--verify-cmd", "echo broken; exit 7"], 1);
      assert.equal(failed.reason, "verify command failed");
      assert.match(failed.report, /broken/);
      assert.deepEqual(stored(), before);
      assert.deepEqual((await runJson(second, ["status"])).submissions, []);
      assert.equal((await runJson(second, ["submit"])).outcome, "landed");
      assert.equal(git(origin.dir, "rev-parse", "main^{tree}"), passed.tree);
    },
  );
}

scenario("it reports a conflict, and a resolution that drops a change", async () => {
  const origin = makeOrigin({ files: config({}) });
  const [first, second] = [makeAgent(origin), makeAgent(origin)];
  agentCommit(first, { file: "first\n", other: "kept\n" });
  await runJson(first, ["submit"]);
  assert.equal((await runJson(first, ["try"], 1)).reason, "nothing to land");
  agentCommit(second, { file: "second\n" });
  const conflict = await runJson(second, ["try"], 1);
  assert.deepEqual([conflict.reason, conflict.files], ["merge refused", ["file"]]);
  assert.equal(git(second.dir, "status", "--porcelain"), "");

  git(second.dir, "pull", "-q", "--no-rebase", "--no-edit", "-s", "ours");
  const { report } = await runJson(second, ["try"], 1);
  const ids = [...report.matchAll(/--accept (\w+)/g)].map(([, id]) => id);
  await runJson(second, ["try", "--accept", ...ids]);
  await runJson(second, ["try", "--drop", "file", "other"]);
});

scenario("its hint for uncommitted changes names try", async () => {
  const agent = makeAgent(makeOrigin({ files: config({}) }));
  write(agent.dir, "file", "edited\n");
  const { error } = await runJson(agent, ["try"], 2);
  assert.match(error.hint, /agentq try --candidate HEAD/);
  assert.doesNotMatch(error.hint, /submit/);
});

scenario("it follows the branch's settings, and fails as submit does", async () => {
  const settings = { verify: "true", ticketCommands: "refuse", sandbox: ["no-such-sandbox"] };
  const agent = makeAgent(makeOrigin({ files: config(settings) }));
  agentCommit(agent, { file: "new\n" });
  const own = await runJson(agent, ["try", "--verify-cmd", "false"], 1);
  assert.equal(own.reason, "ticket command not allowed");
  assert.match((await runJson(agent, ["try"], 3)).report, /no-such-sandbox/);
  assert.equal((await runJson(agent, ["try", "--branch", "none"], 2)).error.code, "branch-unknown");
  write(agent.dir, "file", "uncommitted\n");
  assert.equal((await runJson(agent, ["try"], 2)).error.code, "work-tree-dirty");
  await runJson(agent, ["try", "HEAD"], 64);
});
