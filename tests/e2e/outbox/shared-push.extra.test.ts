/** Simultaneous submits that share a state directory share pushes, and each still gets exactly one ticket. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson, start } from "../harness/agent.ts";
import { entries } from "../harness/chains.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

/** The first agent's push is held at the server, and three more agents wait behind it. */
async function withWaiters(files: string[], body) {
  const origin = makeOrigin({
    preReceive: `git rev-list --objects "$new" | grep -q " bad$" && { echo "bad file"; exit 1; }`,
  });
  const server = await serveGit(dirname(origin.dir));
  origin.url = `${server.url}/origin.git`;
  const held: (() => void)[] = [];
  let isHolding = true;
  let pushes = 0;
  server.intercept = async ({ method, url }) => {
    if (method !== "POST" || !url.endsWith("git-receive-pack")) return false;
    pushes++;
    if (isHolding) await new Promise<void>((resolve) => held.push(resolve));
    return false;
  };
  try {
    const first = makeAgent(origin);
    const agents = [
      first,
      ...files.map(() => makeAgent(origin, { env: { AGENTQ_STATE: first.state } })),
    ];
    const commits = agents.map((agent, i) =>
      agentCommit(agent, { [files[i - 1] ?? "first"]: `${i}\n` })
    );
    const submit = (agent) => start(agent, ["submit", "--no-wait", "--json"]);
    const runs = [submit(first)];
    await until("the first push", () => held.length === 1);
    runs.push(...agents.slice(1).map(submit));
    const root = join(first.state, "pushes");
    const markers = () =>
      existsSync(root) ? readdirSync(root).flatMap((one) => readdirSync(join(root, one))) : [];
    await until("the offers", () => markers().length === files.length);
    await body({
      origin,
      agents,
      commits,
      runs,
      markers,
      held,
      pusher() {
        const { ino } = statSync(join(root, readdirSync(root)[0]));
        return Number(readFileSync("/proc/locks", "utf8").match(`(\\d+) \\S+:${ino} `)[1]);
      },
      pushes: () => pushes,
      queued: () => entries(origin, "queue").map(({ message }) => message.candidate),
      release() {
        isHolding = false;
        held.splice(0).forEach((resolve) => resolve());
      },
    });
  } finally {
    await server.close();
  }
}

scenario(
  "the submits that waited for a push are queued by one more",
  () =>
    withWaiters(["a", "b", "c"], async ({ origin, agents, commits, runs, release, ...seen }) => {
      release();
      const tickets = (await Promise.all(runs.map(({ done }) => done))).map(({ json }) =>
        json.ticket
      );
      assert.deepEqual(tickets.map((ticket) => seen.queued()[ticket]), commits);
      assert.deepEqual([seen.pushes(), seen.queued().length, seen.markers()], [2, 4, []]);
      assert.equal((await start(agents[0], ["land"]).done).status, 0);
      assert.equal(
        git(origin.dir, "diff", "--name-only", origin.initial, "main"),
        "a\nb\nc\nfirst",
      );
    }),
);

scenario(
  "a commit that the origin rejects costs the others nothing",
  () =>
    withWaiters(["a", "bad", "c"], async ({ commits, runs, release, queued }) => {
      release();
      const done = await Promise.all(runs.map(({ done }) => done));
      assert.deepEqual(done.map(({ json }) => json.error?.code), [
        undefined,
        undefined,
        "push-refused",
        undefined,
      ]);
      assert.deepEqual(queued().sort(), commits.toSpliced(2, 1).sort());
    }),
);

scenario(
  "a submit that was stopped or killed while it waited is not taken along",
  () =>
    withWaiters(["a", "b", "c"], async ({ commits, runs, release, queued }) => {
      runs[1].kill("SIGINT");
      runs[2].kill("SIGKILL");
      await Promise.all([runs[1].done, runs[2].done]);
      release();
      await Promise.all(runs.map(({ done }) => done));
      assert.deepEqual(queued(), [commits[0], commits[3]]);
    }),
);

scenario(
  "if the process that pushes for others is killed, each gets one ticket",
  () =>
    withWaiters(
      ["a", "b", "c"],
      async ({ agents, commits, runs, held, pusher, release, queued }) => {
        held.shift()();
        await until("the shared push", () => held.length === 1);
        const killed = runs.findIndex(({ pid }) => pid === pusher());
        runs[killed].kill("SIGKILL");
        await until("a push that races with it", () => held.length === 2);
        release();
        await Promise.all(runs.map(({ done }) => done));
        await runJson(agents[killed], ["submit", "--no-wait"]);
        assert.deepEqual(queued().sort(), commits.toSorted());
      },
    ),
);
