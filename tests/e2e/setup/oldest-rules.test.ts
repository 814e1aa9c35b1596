/** A branch without `requires` stops nothing new, but says what it does not guard. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { type Agent, agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin, setHook } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";

let files = 0;

/** Submits a new commit, and returns the commands that the hints about the rules name. */
async function hintsOf(agent: Agent, flags: string[] = [], expected = 0): Promise<string[]> {
  agentCommit(agent, { [`file${++files}`]: `${files}\n` }, `Add file ${files}`);
  const { status, stdout, stderr } = await run(agent, ["submit", "--json", ...flags]);
  assert.equal(status, expected, stdout + stderr);
  assert.doesNotMatch(stdout, /oldest rules/);
  return stderr.match(/(?<=oldest rules.* run ).*/g) ?? [];
}

scenario("the first ticket, and one that carries stopped work, name init once", async () => {
  const agent = makeAgent(makeOrigin());
  assert.deepEqual(await hintsOf(agent), ["agentq init"]);
  assert.deepEqual(await hintsOf(agent, ["--verify-cmd", "false"], 1), []);
  assert.deepEqual(await hintsOf(agent), ["agentq init"]);
  assert.deepEqual(await hintsOf(agent, ["--no-wait"]), []);
  await runJson(agent, ["cancel", "3"]);
  assert.deepEqual(await hintsOf(agent), ["agentq init"]);
});

scenario("another clone's branch gets the hint, and one's own does not", async () => {
  const origin = makeOrigin({ files: { "agentq.json": "{}" } });
  setHook(origin, "pre-receive", "cat >/dev/null");
  const ada = makeAgent(origin);
  await hintsOf(ada);
  agentCommit(ada, { own: "" });
  git(ada.dir, "push", "-q", "origin", "HEAD:own");
  assert.deepEqual(await hintsOf(ada), []);
  agentCommit(ada, { login: "" });
  git(ada.dir, "push", "-q", "origin", "HEAD:login");
  const ben = makeAgent(origin, { clone: ["-b", "login"] });
  assert.deepEqual(await hintsOf(ben), ["agentq init --upgrade"]);
});

scenario("the submit of init's files gets no hint", async () => {
  const agent = makeAgent(makeOrigin());
  await runJson(agent, ["init", "--verify-cmd", "true"]);
  const { status, stderr } = await run(agent, ["submit", "-m", "Set up agentq"]);
  assert.equal(status, 0);
  assert.doesNotMatch(stderr, /hint/);
});

scenario("a refused task that has landed with a later one needs no repair", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  await hintsOf(agent, ["--no-wait", "--verify-cmd", "false"]);
  assert.deepEqual(await hintsOf(agent), ["agentq init"]);
  for (const reader of [agent, makeAgent(origin)]) {
    const { state, needs, includedIn } = (await runJson(reader, ["show", "0"])).taskStatus;
    assert.deepEqual([state, needs, includedIn], ["landed", null, 1]);
  }
});

overOne(
  "https",
  "cancel warns of later tickets in a clone that lacks their commits",
  async (make) => {
    const origin = make();
    const [ada, ben, owner] = [makeAgent(origin), makeAgent(origin), makeAgent(origin)];
    await hintsOf(ada, ["--no-wait"]);
    const [unwanted] = git(ada.dir, "diff", "--name-only", "HEAD^").split("\n");
    git(ben.dir, "pull", "-q", ada.dir, "main");
    for (const agent of [ada, ben]) await hintsOf(agent, ["--no-wait"]);
    const { status, stderr } = await run(owner, ["cancel", "0"]);
    assert.equal(status, 0);
    assert.match(stderr, /can still land with ticket 1,/);
    const [, show] = /may still land with ticket 2,.* run agentq (.*)/.exec(stderr)!;
    assert.ok((await run(owner, show!.split(" "))).stdout.includes(`+++ b/${unwanted}`));
  },
);

for (
  const [settings, hint] of [
    [null, /run agentq init$/],
    [{}, /run agentq init --upgrade$/],
    [{ requires: "0.9" }, /"guard": "refuse"/],
    [{ requires: "0.9", secrets: { guard: "refuse" } }, /^none$/],
  ] as const
) {
  scenario(`doctor judges the rules of ${JSON.stringify(settings)}`, async () => {
    const origin = makeOrigin(
      settings ? { files: { "agentq.json": JSON.stringify(settings) } } : {},
    );
    const { checks } = await runJson(makeAgent(origin), ["doctor", "--read-only"]);
    assert.match(checks.find(({ name }) => name === "rules")?.hint ?? "none", hint);
  });
}
