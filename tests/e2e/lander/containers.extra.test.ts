/**
 * Agents in containers (pid namespaces of their own) on one origin on disk, killed with SIGKILL: every lock
 * that they leave is recovered automatically.
 */
import assert from "node:assert/strict";
import { cpSync, existsSync, lstatSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../../helpers/containers.ts";
import { git, tempDir, tryGit } from "../../helpers/git.ts";
import { sample, sampleUntil, size } from "../../helpers/size.ts";
import { type Agent, agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { countCalls, DURABLE_CALLS, killAtCall, spread } from "../harness/faults.ts";
import { checkLaws, leftovers } from "../harness/laws.ts";
import { makeOrigin, type TestOrigin, verifyCommand } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const container = () => ["/usr/bin/unshare", ...contained().slice(1)];

const refLocks = (origin: TestOrigin) =>
  leftovers(origin.dir).filter((path) => path.endsWith(".lock") && !path.endsWith(".agentq.lock"));
const signs = (origin: TestOrigin) =>
  readdirSync(origin.dir).filter((name) => name.startsWith("agentq-life-"));

let made = 0;
const freshCommit = (agent: Agent) => agentCommit(agent, { [`file-${++made}`]: `${made}\n` });
/** The same agent in a new container, with an empty state directory. */
const anew = (agent: Agent): Agent => ({
  ...agent,
  env: { ...agent.env, AGENTQ_STATE: tempDir() },
});

scenario("after SIGKILL at a durable call of submit, another container can submit", async () => {
  const origin = makeOrigin();
  const victim = makeAgent(origin);
  const rescuer = makeAgent(origin);
  freshCommit(victim);
  const calls = `${DURABLE_CALLS},symlink,symlinkat,flock`;
  const { made: places } = await countCalls(anew(victim), ["submit", "--no-wait"], calls);
  assert.ok(places.some(({ call }) => call === "flock"), "no liveness file was locked");
  let kills = 0;
  let locks = 0;
  for (const place of sampleUntil(spread(places, 24), 4, () => kills > size(4, 10) && locks > 0)) {
    freshCommit(victim);
    const killed = await killAtCall(anew(victim), ["submit", "--no-wait"], place, {
      wrapper: container(),
    });
    if (killed.status !== 0) kills++;
    if (refLocks(origin).length > 0) locks++;
    freshCommit(rescuer);
    const { outcome } = await runJson(anew(rescuer), ["submit", "--no-wait"], 0, {
      wrapper: container(),
    });
    assert.equal(outcome, "queued", `after a kill at ${place.call} ${place.nth}`);
    assert.deepEqual(refLocks(origin), [], `after a kill at ${place.call} ${place.nth}`);
  }
  assert.ok(kills > size(4, 10), `${kills} kills`);
  assert.ok(locks > 0, "no kill left a lock");
  assert.deepEqual(signs(origin), []);
});

scenario("an outbox lock left by a killed container does not block the next one", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const namespace = join(agent.state, "submissions", ".fs-safe-queue-v2");
  const transfer = () =>
    existsSync(namespace)
      ? readdirSync(namespace).filter((name) => name.startsWith(".state-transfer.lock"))
      : [];
  // In one clone, hundreds of tasks would pile up, and a submit would make other calls than those counted.
  function newClone() {
    const next = makeAgent(origin, { env: { AGENTQ_STATE: agent.state } });
    freshCommit(next);
    return next;
  }
  // First while the store is being created, then with an existing store.
  for (const found of [false, true]) {
    const calls = `${DURABLE_CALLS},flock,pwrite64`;
    const { made: places } = await countCalls(newClone(), ["submit", "--no-wait"], calls);
    const held: string[] = [];
    for (const place of sampleUntil(spread(places, 28), 5, () => held.length > 1)) {
      if (!found) rmSync(agent.state, { recursive: true, force: true });
      const victim = newClone();
      await killAtCall(victim, ["submit", "--no-wait"], place, { wrapper: container() });
      const where = `${place.call} ${place.nth}`;
      if (transfer().includes(".state-transfer.lock")) held.push(where);
      freshCommit(victim);
      const { outcome } = await runJson(victim, ["submit", "--no-wait"], 0, {
        wrapper: container(),
      });
      assert.equal(outcome, "queued", `after a kill at ${where}`);
    }
    assert.ok(held.length > 1, `only a kill at ${held} left the lock`);
    const gc = ["store", "gc", "--store", join(agent.state, "submissions")];
    await runJson(agent, gc, 0, { wrapper: container() });
    assert.deepEqual(transfer(), []);
  }
});

scenario(
  "after SIGKILL while writing a conflicted merge, the next container completes the merge state",
  async () => {
    const origin = makeOrigin();
    const first = makeAgent(origin);
    const agent = makeAgent(origin);
    agentCommit(first, { "f.txt": "of the first\n" });
    agentCommit(agent, { "f.txt": "of the agent\n" });
    assert.equal((await runJson(first, ["submit"])).outcome, "landed");
    const pristine = join(tempDir(), "clone");
    cpSync(agent.dir, pristine, { recursive: true });
    const restore = () => {
      rmSync(agent.dir, { recursive: true });
      cpSync(pristine, agent.dir, { recursive: true });
    };
    const { made: places } = await countCalls(agent, ["submit"], "symlink,symlinkat,rename,unlink");
    const lock = join(agent.dir, ".git/index.lock");
    let locks = 0;
    // The clone is written in the last calls of the submit.
    const release = { call: "unlink", nth: 1, path: lock };
    for (const place of [release, ...sample(places.slice(-32), 16)]) {
      restore();
      await killAtCall(anew(agent), ["submit"], place, { wrapper: container() });
      // A merge that is already in progress is for the user to finish.
      if (existsSync(join(agent.dir, ".git/MERGE_HEAD"))) continue;
      if (lstatSync(lock, { throwIfNoEntry: false })) locks++;
      const { json } = await run(anew(agent), ["submit", "--json"], { wrapper: container() });
      const where = `after a kill at ${place.call} ${place.nth}`;
      // A merge that lacked only MERGE_HEAD is completed, then reported as in progress.
      const said = json.outcome ?? json.error.code;
      assert.ok(["refused", "operation-in-progress"].includes(said), `${said} ${where}`);
      assert.ok(existsSync(join(agent.dir, ".git/MERGE_HEAD")), where);
      const left = readdirSync(join(agent.dir, ".git"));
      assert.deepEqual(left.filter((name) => /\.lock$|^agentq-life-/.test(name)), [], where);
    }
    assert.ok(locks > 0, "no kill left the lock of the index");
  },
);

/** Runs in a container of its own, with `clone` mounted at `place` and nothing else different. */
const mounted = (clone: string, place: string) => ({
  wrapper: [
    ...container(),
    "/bin/sh",
    "-c",
    '/usr/bin/mount --bind "$0" "$1" && cd "$1" && shift && exec "$@"',
    clone,
    place,
  ],
});

scenario(
  "two containers' clones at one path, with one state directory: each has its own tickets",
  async () => {
    const origin = makeOrigin();
    const [a, b] = [makeAgent(origin), makeAgent(origin)];
    const candidate = freshCommit(a);
    git(b.dir, "fetch", "-q", a.dir, "HEAD");
    git(b.dir, "reset", "-q", "--hard", candidate);
    const place = tempDir();
    const both = { ...a, dir: place };
    const submit = (verify: string) => ["submit", "--verify-cmd", verify];
    await runJson(both, [...submit("false"), "--no-wait"], 0, mounted(a.dir, place));
    await run({ ...b, env: { ...b.env, AGENTQ_STATE: tempDir() } }, ["land"]);
    const other = await runJson(both, submit(verifyCommand(origin)), 0, mounted(b.dir, place));
    assert.deepEqual([other.ticket, other.outcome], [1, "landed"]);
    const own = await runJson(both, submit("false"), 1, mounted(a.dir, place));
    assert.deepEqual([own.ticket, own.reason], [0, "verify command failed"]);
    checkLaws(origin);
  },
);

scenario(
  "flush keeps another container's offline submission, and that container delivers it",
  async () => {
    const origin = makeOrigin();
    const [a, b] = [makeAgent(origin), makeAgent(origin)];
    freshCommit(a);
    const place = tempDir();
    const both = { ...a, dir: place };
    renameSync(origin.dir, `${origin.dir}.away`);
    await runJson(both, ["submit", "--no-wait", "--offline"], 0, mounted(a.dir, place));
    renameSync(`${origin.dir}.away`, origin.dir);
    const [kept] = (await runJson(both, ["flush"], 2, mounted(b.dir, place))).kept;
    assert.match(kept.error.message, /is not accessible from here/);
    assert.doesNotMatch(kept.error.hint, /--drop/);
    const { delivered } = await runJson(both, ["flush"], 0, mounted(a.dir, place));
    assert.equal(delivered.length, 1);
  },
);

for (const command of [["submit"], ["land"], ["flush"]]) {
  scenario(
    `${command} does not send another container's submission to a different origin at the same path`,
    async () => {
      const origins = [makeOrigin(), makeOrigin()] as const;
      const agents = origins.map((origin) => makeAgent(origin)) as [Agent, Agent];
      const [place, at] = [tempDir(), tempDir()];
      for (const agent of agents) git(agent.dir, "config", "remote.origin.url", at);
      const candidate = freshCommit(agents[0]);
      // A fork that has only fetched it.
      git(agents[1].dir, "fetch", "-q", agents[0].dir, "HEAD:refs/remotes/upstream/main");
      freshCommit(agents[1]);
      const both = { ...agents[0], dir: place };
      const inside = (i: 0 | 1, isThere = true) => {
        const [clone, ...rest] = mounted(agents[i].dir, place).wrapper.slice(-2);
        const mount = `/usr/bin/mount --bind '${origins[i].dir}' '${at}' && `;
        const enter = '/usr/bin/mount --bind "$0" "$1" && cd "$1" && shift && exec "$@"';
        const script = (isThere ? mount : "") + enter;
        return { wrapper: [...container(), "/bin/sh", "-c", script, clone!, ...rest] };
      };
      await runJson(both, ["submit", "--no-wait", "--offline"], 0, inside(0, false));
      const code = command[0] === "flush" ? 2 : 0;
      await run(both, [...command, "--json"], inside(1)).then(({ status, stdout }) =>
        assert.equal(status, code, stdout)
      );
      const { submissions } = await runJson(both, ["status"], 0, inside(1));
      assert.ok(submissions.every((one: { candidate: string }) => one.candidate !== candidate));
      const { delivered } = await runJson(both, ["flush"], 0, inside(0));
      assert.deepEqual(delivered.map((one: { candidate: string }) => one.candidate), [candidate]);
      const landed = await runJson(both, ["wait", "0"], 0, inside(0));
      assert.equal(landed.outcome, "landed");
      assert.equal(tryGit(origins[1].dir, ["cat-file", "-e", candidate]).status === 0, false);
      for (const origin of origins) checkLaws(origin);
    },
  );
}
