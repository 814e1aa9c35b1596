/** The whole output of `doctor`, and of `status` and a hosted landing as the manual shows them. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { git, tempDir, write } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf, seed } from "../../hosts/hosted-repository.ts";
import { makeAgent, runJson, start } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { matches, replay, stepsAround, stepsOf } from "./transcript.ts";

const readPage = (page) => readFileSync(new URL(`../../../docs/${page}`, import.meta.url), "utf8");

function whole(steps) {
  assert.ok(steps.length > 0, "the page has no console block");
  assert.ok(!steps.some(({ expected }) => expected.includes("...")), "the page omits output");
  return steps;
}

/** Replays the steps in the agent's clone. The page has fixed names for its paths and its machine. */
const replayAs = ({ dir, state }, steps, standIns = []) =>
  replay(steps, dir, {
    env: { AGENTQ_STATE: state },
    standIns: [
      [dir, "/home/ada/app"],
      [`${state}/checkouts`, "/home/ada/agentq-checkouts"],
      [state, "/home/ada/.local/state/agentq"],
      [/(?<=^lander: process )\d+ on \S+/gm, "4182 on laptop"],
      [/\S+(?= \(this machine\))/g, "laptop"],
      // A busy machine can take long enough for this notice.
      [/^waiting for .* so far\n/gm, ""],
      ...standIns,
    ],
  });

const env = { PATH: process.env.PATH, AGENTQ_LEASE_TTL: "120" };

async function projectWith(check) {
  const origin = makeOrigin();
  const ada = makeAgent(origin, { name: "Ada", env });
  await runJson(ada, ["init", "--verify-cmd", check]);
  await runJson(ada, ["submit", "-m", "Set up agentq"]);
  return { origin, ada, standIns: [[origin.dir, "/srv/app.git"]] };
}

const MOVING = `\
/srv/app.git main is at 4be19c27d0a3
lander: process 4182 on laptop (last seen 3s ago)
checking: tasks 1, 2 on laptop (this machine) for 3s

In the queue
  1  checking  (you)  Fix the parser  20s  soon
  2  checking  Ben    Add login       12s  soon`;

scenario("status shows the operating guide's stalled queue, and then its movement", async () => {
  const hold = join(tempDir(), "hold");
  const { origin, ada, standIns } = await projectWith(
    `while [ -e ${hold} ]; do touch ${hold}.reached; sleep 0.1; done`,
  );
  const ben = makeAgent(origin, { name: "Ben", env });
  for (const [agent, subject] of [[ada, "Fix the parser"], [ben, "Add login"]]) {
    write(agent.dir, agent.name, "1\n");
    await runJson(agent, ["submit", "-m", subject, "--no-wait"]);
  }
  const [stalled, ...rest] = whole(
    stepsAround(readPage("guides/operating.md"), "Remove agentq from a project").above,
  );
  assert.deepEqual(rest, []);
  await replayAs(ada, [stalled], standIns);

  write(dirname(hold), "hold", "");
  const lander = start(ada, ["land"]);
  try {
    await until("the check to start", () => existsSync(`${hold}.reached`));
    await until("the claim", async () => (await runJson(ben, ["status"])).runs.length > 0);
    await replayAs(ada, [{ ...stalled, expected: MOVING.split("\n") }], standIns);
  } finally {
    rmSync(hold);
    await lander.done;
  }
});

const HEALTHY = `\
ok    runtime: agentq 0.21.0 (bun 1.4.5, linux x64)
ok    shell: verify commands run with /usr/bin/sh
ok    state: local state is stored in /home/ada/.local/state/agentq
ok    hardlinks: hard links are supported
ok    directory-fsync: directories can be synced to disk
ok    file-modes: files keep their modes
ok    state-file-system: a local file system
ok    clone: /home/ada/app, HEAD at 69cf601481b252c4c7d8cc775f3f4befa1b9bc97
ok    work-tree: no uncommitted changes
ok    checkouts: checks run below /home/ada/agentq-checkouts
ok    agent-hook: agents hear of refusals sooner after agentq hook --install PROGRAM (claude, codex, gemini, cursor)
ok    origin: /srv/app.git is reachable over file (6 ms)
ok    origin-locks: the origin's refs have no stale lock files
ok    branch: main is at 69cf601481b252c4c7d8cc775f3f4befa1b9bc97
ok    rewound: main contains everything that the queue landed
ok    checks: 1 required check
ok    queue: 0 waiting, the next ticket is 1
ok    push: an atomic push to refs/weave/main/lock succeeded
ok    dry-run: the origin accepted a dry-run push of main and the queue's refs`;

scenario("doctor prints only ok for a healthy project", async () => {
  const { ada, standIns } = await projectWith("true");
  const step = { directory: "", command: "agentq doctor", expected: HEALTHY.split("\n") };
  await replayAs(ada, [step], [
    ...standIns,
    [/(?<=runtime: agentq )[\d.]+ \(bun [\d.]+, linux \w+\)/g, "0.21.0 (bun 1.4.5, linux x64)"],
    [/(?<=run with )\S+\/sh$/gm, "/usr/bin/sh"],
  ]);
});

/** The output of the first two steps, which the page shortens. */
const HOSTED_SET_UP = [
  `\
created   agentq.json
created   AGENTS.md
created   CLAUDE.md
created   GEMINI.md
created   .agents/skills/agentq/SKILL.md
Required on github: test
Optional: agents hear of a failed task sooner after agentq hook --install PROGRAM (claude, codex, gemini, cursor)
Review these files, then land them: agentq submit -m "Set up agentq"`,
  `\
committed 285e973e2e69: Set up agentq
added: .agents/skills/agentq/SKILL.md, AGENTS.md, CLAUDE.md, GEMINI.md, agentq.json
queued 285e973e2e69 as task 0
ticket 0: landed 285e973e2e69 as 285e973e2e69 on 4eb08d6178fa
  "Set up agentq" changed .agents/skills/agentq/SKILL.md, AGENTS.md, CLAUDE.md, GEMINI.md, agentq.json`,
];

scenario("the page about protected branches shows a hosted landing and a refusal", async () => {
  const repository = await startFake(github);
  const { dir, state, server } = repository;
  // CI reports at once, so the lander's first look already finds the verdict.
  const open = state.open.bind(state);
  state.open = (source, ...rest) => {
    const passes = git(dir, "show", `${source}:README`).includes("hello");
    state.report({
      commit: state.resolve(source),
      name: "test",
      workflow: "CI",
      state: passes ? "success" : "failure",
      log: passes ? "" : "README: the greeting is missing\n",
    });
    return open(source, ...rest);
  };
  state.rerun = (job) => state.report(job);
  try {
    seed(repository, null);
    await repository.protect({ checks: ["test"] });
    const steps = stepsOf(readPage("guides/protected-branches.md"));
    for (const [index, output] of HOSTED_SET_UP.entries()) {
      assert.ok(matches(steps[index].expected, `${output}\n`), steps[index].command);
      steps[index].expected = output.split("\n");
    }
    await replayAs(agentOf(repository), whole(steps));
    assert.equal(git(dir, "show", "main:README"), "hello");
    assert.deepEqual((await repository.pulls()).map(({ state }) => state), ["merged", "closed"]);
  } finally {
    await server.close();
  }
});
