/** Two agents replace one Git LFS file. Its pointer must never be merged or compared by line. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { type Agent, agentCommit, runJson } from "../harness/agent.ts";
import { lfsAgent, lfsOrigin, withServer } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";

const logoOf = ({ dir }: Agent): string => readFileSync(join(dir, "logo.bin"), "utf8");

scenario("a conflict in an LFS file has no markers, and a new version resolves it", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const [a, b] = [lfsAgent(origin), lfsAgent(origin)];
    for (const { dir } of [a, b]) git(dir, "remote", "set-url", "origin", url);
    agentCommit(a, { "logo.bin": "plain\n" });
    await runJson(a, ["submit"]);
    await runJson(b, ["sync"]);
    agentCommit(a, { "logo.bin": "red one\n" });
    await runJson(a, ["submit"]);

    agentCommit(b, { "logo.bin": "a round one\n" });
    const { report } = await runJson(b, ["submit"], 1);
    assert.equal(logoOf(b), "a round one\n");
    assert.match(report, /logo\.bin \(binary\)/);
    assert.match(report, /replace each binary file with the right version/i);
    assert.doesNotMatch(report, /both sides' changes/);
    const untouched = await runJson(b, ["submit", "-m", "Merge"], 1);
    assert.equal(untouched.error.code, "conflict-unresolved");

    // It has the size of the branch's version, so their pointers share a line.
    writeFileSync(join(b.dir, "logo.bin"), "red orb\n");
    await runJson(b, ["submit", "-m", "Merge"]);
    await runJson(a, ["sync"]);
    assert.equal(logoOf(a), "red orb\n");
  });
});
