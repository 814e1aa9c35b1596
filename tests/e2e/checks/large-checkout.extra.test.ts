/** A checkout that is large enough for two threads, as strace sees the compiled binary make it. */
import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { ENOUGH_TO_SHARE } from "../../../src/git/checkout/checkout-share.ts";
import { tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson, start } from "../harness/agent.ts";
import { logLines, makeOrigin, verifyCommand } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

scenario(
  "a large checkout uses two threads, goes on after a kill, then writes only changes",
  async () => {
    const names = Array.from({ length: ENOUGH_TO_SHARE + 100 }, (_, n) => `d${n % 20}/${n}.leaf`);
    const origin = makeOrigin({ files: Object.fromEntries(names.map((name) => [name, "x\n"])) });
    const agent = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "60" } });
    const submit = ["submit", "--verify-cmd", verifyCommand(origin)];
    const log = join(tempDir(), "trace");
    const strace = ["/usr/bin/strace", "-f", "--seccomp-bpf", "-o", log, "-e", "trace=openat"];
    const creations = () => logLines(log).filter((line) => /\.leaf".*O_CREAT/.test(line));
    /** For each file that was made, the thread that made it. */
    const writers = () => creations().map((line) => parseInt(line));

    agentCommit(agent, { a: "a\n" });
    await runJson(agent, [...submit, "--no-wait"]);
    // Each thread all but stops at its 600th file, so that neither can finish before the kill.
    const slowed = start(agent, ["land", "--progress"], {
      wrapper: [...strace, "-e", "inject=openat:delay_enter=200ms:when=600+"],
    });
    try {
      await until(
        "each core to write",
        () => new Set(writers()).size >= Math.min(2, availableParallelism()),
      );
    } finally {
      process.kill(parseInt(logLines(log)[0]!), "SIGKILL");
      await slowed.done;
    }
    const before = writers().length;
    assert.ok(before < names.length);
    assert.match((await slowed.done).stderr, /writing \d+ files for the checks/);
    // The check fails unless git finds the worktree clean.
    assert.equal((await runJson(agent, submit, 0, { wrapper: strace })).outcome, "landed");
    // Each thread may have left one file unfinished, which is tried and then replaced.
    const again = new Set(creations().map((line) => /\d+\.leaf/.exec(line)?.[0])).size;
    assert.ok(before + again <= names.length + 2, `${before} files, and then ${again}`);

    agentCommit(agent, { [names[0]!]: "changed\n" });
    await runJson(agent, submit, 0, { wrapper: strace });
    assert.deepEqual([
      ...new Set(creations().map((line) => /d\d+\/\d+\.leaf/.exec(line)?.[0])),
    ], [names[0]]);
  },
);
