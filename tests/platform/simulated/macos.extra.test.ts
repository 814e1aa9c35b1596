import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { http } from "../../acceptance/origins.ts";
import { make } from "../../acceptance/projects.ts";
import { runStory } from "../../acceptance/story.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../../e2e/harness/agent.ts";
import { readChain } from "../../e2e/harness/chains.ts";
import { makeGate } from "../../e2e/harness/faults.ts";
import { makeOrigin } from "../../e2e/harness/origin.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { releasedBinary } from "../../helpers/released.ts";
import { LONG } from "../../helpers/size.ts";
import { passSelfTest, surviveKilledLander } from "./scenarios.ts";
import { macBinary, withMacDisk } from "./systems.ts";

process.env.AGENTQ_BIN = macBinary();
const setting = { project: make, origin: http, layout: "clones" } as const;
const SLOW = { timeout: 900_000 };

test(
  "the story in a simulated sandbox on a Mac's disk",
  SLOW,
  () => withMacDisk((disk) => runStory({ ...setting, disk, quick: ["stack"] })),
);
// At the quick size, the "waits" test of self-test shows this.
if (LONG) {
  test("short waits replace a killed lander", SLOW, () => surviveKilledLander(setting));
}
test("self-test passes", SLOW, passSelfTest);

test("SIGHUP releases the lock, except under nohup", SLOW, async () => {
  for (const [wrapper, status] of [[[], 129], [["/usr/bin/nohup"], 0]]) {
    const origin = makeOrigin();
    const [agent, gate] = [makeAgent(origin), makeGate()];
    agentCommit(agent, { "a.txt": "a\n" });
    const running = start(agent, ["submit", "--verify-cmd", gate.shell], { wrapper });
    await gate.reached();
    running.kill("SIGHUP");
    if (status === 0) gate.open();
    assert.equal((await running.done).status, status, running.stderr());
    assert.equal(readChain(origin, "lock").at(-1).message.holder, null);
    if (status !== 0) gate.open();
  }
});

test("a commit that is killed at any sync leaves no lock in the way", SLOW, async () => {
  const agent = makeAgent(makeOrigin());
  const leftovers = () =>
    readdirSync(join(agent.dir, ".git"), { recursive: true })
      .filter((name) => /\.lock$|agentq-life/.test(name));
  const seen = new Set();
  for (let nth = 1;; nth++) {
    write(agent.dir, "file", `killed at ${nth}\n`);
    const wrapper = ["/usr/bin/strace", "-o/dev/null", `-einject=fsync:signal=KILL:when=${nth}`];
    const { status, stderr } = await run(agent, ["commit", "-m", "Killed"], { wrapper });
    if (status === 0) break;
    assert.equal(status, null, stderr);
    for (const name of leftovers()) seen.add(name);
    write(agent.dir, "file", `after ${nth}\n`);
    await runJson(agent, ["commit", "-m", "Recovered"]);
    assert.deepEqual(leftovers(), []);
  }
  assert.ok(seen.has("index.lock") && seen.has("refs/heads/main.lock"), [...seen].join());
  git(agent.dir, "fsck", "--strict");
});

const place = { dir: tmpdir(), env: { HOME: tempDir() } };

test("every sync of the store flushes the drive", SLOW, async () => {
  const trace = join(tempDir(), "trace");
  const wrapper = ["/usr/bin/strace", "-f", `-o${trace}`, "-etrace=fsync,fdatasync"];
  await runJson(place, ["store", "init", "--store", tempDir()], 0, { wrapper });
  const count = (call) => readFileSync(trace, "utf8").split(` ${call}(`).length - 1;
  assert.ok(count("fsync") > 0);
  assert.equal(count("fdatasync"), count("fsync"));
});

/** Leaves a process stopped inside a transaction. */
async function holdStore(root: string, site: string) {
  await runJson(place, ["store", "init", "--store", root]);
  const holder = start(place, ["--internal-self-test", root, site]);
  await new Promise((resolve) => holder.child.stdout.once("data", resolve));
  return holder;
}

for (const site of ["lock.write", "state.rename"]) {
  test(`a store on a network share stays locked after a kill at ${site}`, SLOW, async () => {
    const share = join(tempDir(), "share");
    mkdirSync(share);
    const holder = await holdStore(`${share}/store`, site);
    holder.kill("SIGKILL");
    await holder.done;
    const { error } = await runJson(place, ["store", "unlock", "--store", `${share}/store`], 2);
    assert.equal(error.code, "unlock-refused");
  });

  test(`the last release leaves a sandboxed owner its lock at ${site}`, SLOW, async () => {
    const [root, binary] = [tempDir(), releasedBinary()];
    const holder = await holdStore(root, site);
    const { error } = await runJson(place, ["store", "unlock", "--store", root], 2, { binary });
    assert.equal(error.code, "unlock-refused");
    holder.kill("SIGKILL");
    await holder.done;
    await runJson(place, ["store", "unlock", "--store", root]);
    await runJson(place, ["store", "check", "--store", root], 0, { binary });
  });
}
