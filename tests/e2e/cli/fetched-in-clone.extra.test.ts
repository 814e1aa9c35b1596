/** A clone in which nobody runs `git fetch` gets each object once, however many processes use it. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { git, tryGit } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { serveCounted } from "../harness/counted.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const SIZE = size(50_000, 200_000);
const noise = () => randomBytes(SIZE).toString("base64");

for (
  const wire of size(
    ["http, protocol 0", "git://"],
    ["http", "http, protocol 0", "git://"] as const,
  )
) {
  scenario(`a full clone fetches only what is new since its last run [${wire}]`, async () => {
    const origin = makeOrigin();
    const server = await serveCounted(origin, wire);
    try {
      const agent = makeAgent({ ...origin, url: server.url }, { env: { AGENTQ_LEASE_TTL: "60" } });
      const refs = () => git(agent.dir, "for-each-ref", "--format=%(refname)");
      const before = refs();
      const submit = () => {
        agentCommit(agent, { mine: randomBytes(8) });
        return runJson(agent, ["submit", "--verify-cmd", "true"]);
      };
      let big = "";
      let tip = "";
      for (let round = 0; round < size(2, 3); round++) {
        tip = pushOutside(origin, { big: big = noise() });
        const { received } = await server.during(submit);
        assert.ok(received > SIZE && received < 1.5 * SIZE, `round ${round}: ${received}`);
      }
      assert.equal(refs(), before);

      // No ref protects what was fetched. The worst that can be left is a commit without its files.
      const input = tryGit(agent.dir, ["cat-file", "commit", tip]).stdout;
      for (const name of ["worktrees", "agentq"]) {
        rmSync(join(agent.dir, ".git", name), { recursive: true });
      }
      git(agent.dir, "gc", "-q", "--prune=now");
      const kept = tryGit(agent.dir, ["hash-object", "-w", "-t", "commit", "--stdin"], { input });
      assert.equal(kept.stdout.trim(), tip);
      pushOutside(origin, { big: big.slice(1) });
      assert.equal((await submit()).outcome, "landed");
    } finally {
      await server.stop();
    }
  });
}

scenario("history that was copied from a path is not walked again", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "60" } });
  const submit = (name: string) => {
    pushOutside(origin, { outside: name });
    agentCommit(agent, { [name]: "x\n" });
    return runJson(agent, ["submit", "--verify-cmd", "true"]);
  };
  const old = git(origin.dir, "rev-parse", `${pushOutside(origin, { outside: "old" })}^{tree}`);
  await submit("a");
  // A walk of the old history would fail on this missing tree.
  rmSync(join(origin.dir, "objects", old.slice(0, 2), old.slice(2)));
  assert.equal((await submit("b")).outcome, "landed");
});
