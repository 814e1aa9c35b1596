/** What must work on every system. The tests run the binary in `AGENTQ_BIN`. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type Setting, TTL, withTeam } from "../../acceptance/team.ts";
import { run, start, toolPath } from "../../e2e/harness/agent.ts";
import { git, tempDir } from "../../helpers/git.ts";

/** Ada's machine dies during her check. Ben only ever waits for half a lease. */
export function surviveKilledLander(setting: Setting): Promise<void> {
  return withTeam({ ...setting, size: 2 }, async ({ agents: [ada, ben], testFreshClone }) => {
    const paths = [ada.addTest("slow", 4, 2 * TTL), ben.addTest("waiting")];
    const lander = start(ada, ["submit", "-m", "Test slowly"]);
    const isLanding = ({ lock, unacked }) => lock?.holder && unacked > 0;
    while (!isLanding((await run(ben, ["status", "--json"])).json)) {
      assert.equal(lander.child.exitCode, null, lander.stderr());
      await pause(100);
    }
    lander.kill("SIGKILL");
    await lander.done;

    const limit = ["--wait-timeout", `${TTL / 2}`];
    const calls = [await run(ben, ["submit", "-m", "Test waiting", ...limit])];
    while (calls.at(-1).status === 3 && calls.length < 60) {
      calls.push(await run(ben, ["wait", "2", ...limit]));
    }
    const said = calls.map(({ stderr, stdout }) => stderr + stdout).join("");
    assert.equal(calls.at(-1).status, 0, said);
    assert.ok(calls.length > 1, said);

    paths.push(ada.addTest("zealous"));
    await ada.land("Go on after the kill");
    assert.equal(git(await testFreshClone(), "ls-files", ...paths), paths.join("\n"));
  });
}

export async function passSelfTest(): Promise<void> {
  const dir = tempDir();
  const env = { PATH: toolPath(), HOME: join(dir, "home") };
  const { status, stdout, stderr } = await run({ dir, env }, ["self-test", ".", "--quiet"]);
  assert.equal(
    stderr + stdout.replace(/passed on .*/, "passed"),
    `ok    locks: kernel locks show whether their holder is there
ok    sync: the disk accepts requests to make files and directories durable
ok    store: it waited for a living owner, and recovered from 5 kills
ok    lander: one that was killed here was replaced without waiting for its lease
ok    waits: short waits added up, and replaced a lander that died elsewhere
All tests passed
`,
  );
  assert.equal(status, 0);
  assert.deepEqual(readdirSync(dir), []);
}
