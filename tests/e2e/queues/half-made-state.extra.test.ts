/** Concurrent submitters repair an outbox that a killed process left half initialized. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { away } from "../harness/keeping.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

function halfMade() {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const root = join(agent.state, "submissions");
  const state = join(root, ".fs-safe-queue-v2/state.json");
  mkdirSync(join(root, ".fs-safe-queue-v2/objects"), { recursive: true, mode: 0o700 });
  writeFileSync(state, "", { mode: 0o600 });
  const commits = [0, 1, 2, 3].map((n) => agentCommit(agent, { f: `${n}\n` }));
  const back = away(origin);
  const keep = (n: number, wrapper: string[] = []) =>
    runJson(agent, ["submit", "--no-wait", "--offline", "--candidate", commits[n]!], 0, {
      wrapper,
    });
  return {
    root,
    state,
    keep,
    /** Starts a submit, and holds it in the pre-push hook, after its admission. The result lets it finish. */
    async admit(n: number) {
      const held = join(agent.dir, ".git", commits[n]!);
      const hook = '#!/bin/sh\nread -r _ oid _\ntest -e ".git/$oid.hold" || exit 0\n' +
        ': >".git/$oid"\nwhile test -e ".git/$oid.hold"; do /bin/sleep 0.02; done\n';
      const path = join(agent.dir, ".git/hooks/pre-push");
      if (!existsSync(path)) {
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, hook, { mode: 0o755 });
      }
      writeFileSync(`${held}.hold`, "");
      const done = keep(n);
      await until("the hook", () => existsSync(held));
      return () => {
        rmSync(`${held}.hold`);
        return done;
      };
    },
    async delivered(): Promise<number> {
      back();
      return (await runJson(agent, ["flush"])).delivered.length;
    },
  };
}

scenario(
  "a submitter that stalls while moving a broken store aside leaves the new store intact",
  async () => {
    const { root, state, keep, delivered } = halfMade();
    const stall = ["-P", state, "-e", "inject=/^rename:delay_enter=2000000:when=1"];
    const slow = keep(0, ["/usr/bin/strace", "-f", "-o", "/dev/null", ...stall]);
    await until("the move", () => readdirSync(root).some((name) => name.includes("incomplete")));
    await Promise.all([slow, keep(1)]);
    assert.equal(await delivered(), 2);
  },
);

scenario("four concurrent offline submits to a half-initialized store are all saved", async () => {
  for (let round = 0; round < size(2, 10); round++) {
    const { keep, delivered } = halfMade();
    await Promise.all([0, 1, 2, 3].map((n) => keep(n)));
    assert.equal(await delivered(), 4);
  }
});

scenario("one flush delivers a stack that was saved from the top down", async () => {
  const { keep, delivered } = halfMade();
  for (const n of [2, 1, 0]) await keep(n);
  assert.equal(await delivered(), 3);
});

scenario(
  "a submit that is overtaken by one of a lower commit leaves that commit to it",
  async () => {
    const { keep, admit, delivered } = halfMade();
    const saveTop = await admit(2);
    await keep(0);
    const saveMiddle = await admit(1);
    await saveTop();
    await saveMiddle();
    assert.equal(await delivered(), 3);
  },
);
