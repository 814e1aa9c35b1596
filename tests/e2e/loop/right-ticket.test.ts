/** Commands answer for the queue and the ticket that the agent means. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { submitAway } from "../harness/keeping.ts";
import { installHooks, makeOrigin, pushOutside, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const NEXT = ["--branch", "feat/next"];

function setUp() {
  const origin = makeOrigin();
  git(origin.dir, "branch", "feat/next");
  return { origin, ada: makeAgent(origin), ben: makeAgent(origin) };
}

scenario("wait and show follow this clone's ticket to its branch, and cancel asks", async () => {
  const { ada, ben } = setUp();
  const other = agentCommit(ada, { a: "a\n" });
  await runJson(ada, ["submit", "--no-wait"]);
  const own = agentCommit(ben, { b: "b\n" });
  await runJson(ben, ["submit", "--no-wait", ...NEXT]);
  await runJson(ben, ["cancel", "0"], 64);
  await runJson(ben, ["cancel", "0", ...NEXT]);
  assert.equal((await runJson(ben, ["wait", "0"], 1)).candidate, own);
  assert.equal((await runJson(ben, ["show", "0"])).candidate, own);
  const { candidate, state } = await runJson(ben, ["show", "0", "--branch", "main"]);
  assert.deepEqual([candidate, state], [other, "pending"]);
  await runJson(ben, ["revert", "0"], 64);

  for (const flags of [[], NEXT]) await runJson(ben, ["submit", "--no-wait", ...flags]);
  const { error } = await runJson(ben, ["cancel", "1"], 64);
  assert.deepEqual(error.details.branches, ["main", "feat/next"]);
});

scenario(
  "submit asks for --branch if HEAD's upstream has a queue",
  async () => {
    const { origin, ada, ben } = setUp();
    git(ada.dir, "checkout", "-q", "feat/next");
    const first = agentCommit(ada, { a: "a\n" });
    await runJson(ada, ["submit"]);
    assert.equal(tipOf(origin), first);
    agentCommit(ben, { b: "b\n" });
    await runJson(ben, ["submit", "--no-wait", ...NEXT]);
    agentCommit(ada, { a: "more\n" });
    assert.match(
      (await runJson(ada, ["submit"], 64)).error.hint,
      /--branch feat\/next or --branch main/,
    );
    assert.match((await submitAway(ada, origin)).warnings[0], /HEAD tracks feat\/next/);
    await runJson(ada, ["submit", "--branch", "main"]);
  },
);

scenario("a repeated submit gets a new ticket, and lands once the branch has moved", async () => {
  const origin = makeOrigin({ files: { "agentq.json": '{"verify":["test -e repair"]}' } });
  const agent = makeAgent(origin);
  const submit = async (exit) => (await runJson(agent, ["submit", "-m", "Work"], exit)).ticket;
  writeFileSync(join(agent.dir, "a"), "a\n");
  assert.deepEqual([await submit(1), await submit(1)], [0, 1]);
  pushOutside(origin, { repair: "x\n" });
  assert.equal(await submit(0), 2);
});

scenario("after the default branch is renamed, tickets keep their meaning", async () => {
  const origin = makeOrigin();
  const ada = makeAgent(origin);
  const first = agentCommit(ada, { a: "a\n" });
  await runJson(ada, ["submit"]);
  agentCommit(ada, { a: "more\n" });
  await runJson(ada, ["submit", "--no-wait"]);
  git(origin.dir, "branch", "-m", "main", "trunk");
  installHooks({ ...origin, branch: "trunk" });
  const ben = makeAgent(origin);
  for (const b of ["b\n", "more\n"]) {
    agentCommit(ben, { b });
    await runJson(ben, ["submit"]);
  }
  assert.equal((await runJson(ada, ["wait", "0"])).candidate, first);
  const { hint } = (await runJson(ada, ["wait", "1"], 2)).error;
  await runJson(ada, /agentq (reopen.*)/.exec(hint)[1].split(" "));
  await runJson(ada, ["submit"]);
  await runJson(ada, ["sync"]);
  assert.equal(git(origin.dir, "show", "trunk:a"), "more");
  assert.equal(git(origin.dir, "branch", "--list", "main"), "");
});

scenario("the work of a deleted branch does not reach the default branch unasked", async () => {
  const { origin, ada } = setUp();
  git(ada.dir, "checkout", "-q", "feat/next");
  agentCommit(ada, { a: "a\n" });
  await runJson(ada, ["submit", ...NEXT]);
  git(origin.dir, "branch", "-D", "feat/next");
  agentCommit(ada, { b: "b\n" });
  assert.deepEqual((await runJson(ada, ["submit"], 64)).error.details.branches, ["main"]);
});
