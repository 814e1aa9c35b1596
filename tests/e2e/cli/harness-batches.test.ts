/** Tests the laws on a batch of squashes: they accept a real one, and reject each forgery of it. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { entries } from "../harness/chains.ts";
import { checkBranch, checkMoves, checkVerified, landingsOf } from "../harness/landing-laws.ts";
import { checkLaws } from "../harness/laws.ts";
import { logLines, makeOrigin, verifyCommand } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario(
  "the checker accepts a batch of squashes, and notices what is wrong with one",
  async () => {
    const origin = makeOrigin({ init: true });
    const [a, b] = [makeAgent(origin), makeAgent(origin)];
    // The last ticket is stacked on the first, and rewrites its line.
    for (const [agent, files] of [[a, { a: "1\n" }], [b, { b: "1\n" }], [a, { a: "2\n" }]]) {
      agentCommit(agent, files);
      await runJson(agent, ["submit", "--no-wait", "--verify-cmd", verifyCommand(origin)]);
    }
    await runJson(b, ["wait", "2"]);
    assert.equal(logLines(origin.movesLog).length, 1);
    checkLaws(origin);

    const landings = landingsOf(origin, entries(origin, "queue"), entries(origin, "done"));
    const { tip, landed, candidate } = landings[2];
    const commitOf = (source, ...parents) =>
      git(
        origin.dir,
        "commit-tree",
        "-m",
        "Forged",
        `${source}:`,
        ...parents.flatMap((oid) => ["-p", oid]),
      );
    // deno-fmt-ignore
    const forgeries = [
    ["a squash that loses the ticket ahead", 2, { landed: commitOf(candidate, tip) }, checkBranch, /squash's tree/],
    ["an empty squash", 2, { landed: commitOf(tip, tip) }, checkBranch, /landed nothing/],
    ["a merge in place of a squash", 2, { landed: commitOf(landed, tip, candidate) }, checkBranch, /squash's parents/],
    ["a squash in place of a merge", 2, { isSquash: false }, checkBranch, /merge's parents/],
    ["a shared push in a serial queue", 1, { maySharePush: false }, checkMoves, /shares a push/],
    ["a push that the origin did not see", 2, { from: tip }, checkMoves, /no result says so/],
    ["a push that ends inside a batch", 2, { from: tip }, checkVerified, /without verification/],
    ["a shared run without batches", 0, { mayShareRun: false }, checkVerified, /without verification/],
    ["a command that the batch left out", 0, { commands: [verifyCommand(origin, "true")] }, checkVerified, /without verification/],
  ];
    for (const [name, index, forged, law, error] of forgeries) {
      const changed = landings.with(index, { ...landings[index], ...forged });
      assert.throws(() => law(origin, changed, new Set()), error, name);
    }

    // The required check and the tickets' own do not stand in for each other.
    const log = `${origin.verifyLog}.passes`;
    const passes = readFileSync(log, "utf8").split("\0").slice(0, -1);
    assert.equal(passes.length, 2);
    for (const pass of passes) {
      writeFileSync(log, `${pass}\0`);
      assert.throws(() => checkLaws(origin), /without verification/);
    }
    writeFileSync(origin.movesLog, "");
    assert.throws(() => checkLaws(origin), /post-receive saw no move/);
  },
);
