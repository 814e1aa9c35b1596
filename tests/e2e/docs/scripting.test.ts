/** The commands and the orchestrator of "Scripting agentq" work as printed, with init's settings and over HTTP. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { binary, makeAgent, runJson, start } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { replay, stepsOf } from "./transcript.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const PAGE = readFileSync(join(ROOT, "docs/guides/scripting.md"), "utf8");
const STREAM = /^agentq log --tasks --follow .*/m.exec(PAGE)[0];

async function withProject(body) {
  const origin = makeOrigin({ files: { "shared.txt": "" } });
  const server = await serveGit(dirname(origin.dir));
  try {
    const url = `${server.url}/${basename(origin.dir)}`;
    const ada = makeAgent({ ...origin, url }, { env: { AGENTQ_LEASE_TTL: "120" } });
    await runJson(ada, ["init", "--verify-cmd", "! grep -sx bad *.txt"]);
    await runJson(ada, ["submit", "-m", "Set up agentq"]);
    await body({ ada, url, origin: origin.dir });
  } finally {
    await server.close();
  }
}

scenario("agentq and jq print what the page shows", () =>
  withProject(async ({ ada }) => {
    await replay(stepsOf(PAGE), ada.dir, { env: { AGENTQ_STATE: ada.state } });

    const stream = spawn("sh", ["-c", `agentq() { "$0" "$@"; }; ${STREAM}`, binary()], {
      cwd: ada.dir,
      env: { ...ada.env, PATH: process.env.PATH },
      detached: true,
    });
    let text = "";
    stream.stdout.on("data", (chunk) => text += chunk);
    await until("the stream", () => text.endsWith("\n")).finally(() => process.kill(-stream.pid));
    assert.equal(text, "job-1 reverted\n");
  }));

scenario(
  "the loop lands all tasks, and fails if one needs a repair",
  () =>
    withProject(async ({ ada, origin }) => {
      const [loop] = /^until agentq wait --all.*/m.exec(PAGE);
      for (const [text, status] of [["good", "0"], ["bad", "1"]]) {
        write(ada.dir, "a.txt", `${text}\n`);
        await runJson(ada, ["submit", "-m", `Say ${text}`, "--no-wait"]);
        const steps = [
          { directory: "", command: `(${loop})`, expected: ["..."] },
          { directory: "", command: "echo $?", expected: [status] },
        ];
        await replay(steps, ada.dir, { env: { AGENTQ_STATE: ada.state } });
        assert.equal(git(origin, "show", "main:a.txt"), "good");
      }
    }),
);

function setUpOrchestrator(ada, url: string, agent: string, jobs: string[][]) {
  const [cwd, HOME] = [tempDir(), tempDir()];
  write(HOME, ".gitconfig", "[user]\n\tname = Bot\n\temail = bot@example.com\n");
  write(cwd, "orchestrate.ts", readFileSync(join(ROOT, "examples/orchestrate.ts")));
  write(cwd, "jobs.json", JSON.stringify(Object.fromEntries(jobs)));
  writeFileSync(join(cwd, "agent"), agent, { mode: 0o755 });
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(ROOT, join(cwd, "node_modules/agentq"));
  // An agent's PATH has no git.
  const orchestrate = () =>
    start(ada, ["orchestrate.ts", url, join(cwd, "agent"), "jobs.json"], {
      binary: process.execPath,
      cwd,
      env: { HOME, AGENTQ_STATE: join(HOME, "state") },
    });
  return { cwd, orchestrate };
}

/** Adds a word to a file, and removes conflict markers. Its first repair kills the orchestrator. */
const AGENT = `#!/bin/sh
input=$(cat)
set -f -- $input
case $input in
  *"It was refused"*)
    if mkdir ../../killed 2>/dev/null; then kill -9 $PPID; exit; fi
    sed -i '/^[<=>|]/d' $1; echo repaired >> $1;;
  *) echo $2 >> $1; echo $2 >> ../../started;;
esac
`;

/** Key, instructions and fate. */
const JOBS = [
  ["undone", "undone.txt undone", "reverted"],
  ["unwanted", "unwanted.txt unwanted", "cancelled"],
  ["left", "shared.txt left", "landed"],
  ...["a", "b", "c", "d", "e"].map((key) => [key, `${key}.txt ${key}`, "landed"]),
  ["right", "shared.txt right", "landed"],
  ["hopeless", "hopeless.txt bad", "failed"],
];

scenario(
  "the orchestrator is killed, and still tells the fate of ten jobs",
  () =>
    withProject(async ({ ada, url, origin }) => {
      const { cwd, orchestrate } = setUpOrchestrator(ada, url, AGENT, JOBS);
      const first = orchestrate();
      await until("the last job", () => {
        assert.equal(first.child.exitCode, null, first.stderr());
        return existsSync(join(cwd, "clones/job-hopeless/hopeless.txt"));
      }, 300);
      await until("its ticket", async () => (await runJson(ada, ["status"])).unacked === 10);
      await runJson(ada, ["cancel", "2"]);
      const lander = start(ada, ["land", "--watch"]);
      let last;
      try {
        assert.equal((await first.done).signal, "SIGKILL", first.stderr());
        await runJson(ada, ["wait", "--key", "undone"]);
        await runJson(ada, ["revert", "1"]);
        last = await orchestrate().done;
      } finally {
        lander.kill("SIGTERM");
        await lander.done;
      }

      assert.equal(last.status, 0, last.stderr);
      const commitOf = (title) =>
        git(origin, "log", "--format=%H", `--grep=^${title}`, "main") || "-";
      assert.deepEqual(
        last.stdout.trimEnd().split("\n"),
        JOBS.map(([key, title, fate]) => `${key} ${fate} ${commitOf(title)}`),
      );
      assert.equal(readFileSync(join(cwd, "started"), "utf8").trimEnd().split("\n").length, 10);
      assert.equal((await runJson(ada, ["status", "--key", "hopeless"])).tickets.length, 2);
      const { tickets } = await runJson(ada, ["status", "--key", "right"]);
      assert.deepEqual(tickets.map(({ state }) => state), ["conflict", "landed"]);
      assert.deepEqual(
        git(origin, "grep", "-h", "", "main", "--", "*.txt").split("\n").sort(),
        ["a", "b", "c", "d", "e", "left", "repaired", "right"],
      );
    }),
);

/** The repair of "stubborn" makes no edits, and that of "broken" fails. */
const UNRELIABLE_AGENT = `#!/bin/sh
case $(cat) in
  idle) echo idle >> ../../started;;
  crash) test -e half.txt || { echo half > half.txt; exit 1; };;
  stubborn | broken) echo bad > $$.txt;;
  broken*) exit 1;;
  good) echo good > good.txt;;
esac
`;

scenario(
  "the orchestrator outlives agents that fail or make no edits, and keeps their work",
  () =>
    withProject(async ({ ada, url, origin }) => {
      const jobs = ["idle", "crash", "stubborn", "broken", "good"].map((key) => [key, key]);
      const { cwd, orchestrate } = setUpOrchestrator(ada, url, UNRELIABLE_AGENT, jobs);
      const lander = start(ada, ["land", "--watch"]);
      try {
        for (const crash of ["unsubmitted", "landed"]) {
          const { status, stdout, stderr } = await orchestrate().done;
          assert.equal(status, 0, stderr);
          const fates = stdout.trimEnd().split("\n").map((line) => line.split(" ")[1]);
          assert.deepEqual(fates, ["unsubmitted", crash, "failed", "reopened", "landed"], stderr);
          assert.match(stderr, /^idle: [^]*^broken: the agent failed/m);
        }
      } finally {
        lander.kill("SIGTERM");
        await lander.done;
      }
      assert.equal(readFileSync(join(cwd, "started"), "utf8"), "idle\n");
      assert.equal(git(origin, "show", "main:half.txt"), "half");
    }),
);

/** Submits its work and its repair by itself, and waits for the result. */
const SUBMITTING_AGENT = `#!/bin/sh
case $(cat) in
  *"It was refused"*) echo fixed > $AGENTQ_KEY.txt; '${binary()}' submit;;
  *) echo $AGENTQ_KEY > $AGENTQ_KEY.txt; '${binary()}' submit -m "Add $AGENTQ_KEY" || true;;
esac
`;

scenario(
  "the orchestrator counts what an agent has submitted by itself",
  () =>
    withProject(async ({ ada, url, origin }) => {
      const jobs = [["good", "Work"], ["bad", "Work"]];
      const { orchestrate } = setUpOrchestrator(ada, url, SUBMITTING_AGENT, jobs);
      const { status, stdout, stderr } = await orchestrate().done;
      assert.equal(status, 0, stderr);
      const [good, bad] = git(origin, "rev-parse", "main~", "main").split("\n");
      assert.equal(stdout, `good landed ${good}\nbad landed ${bad}\n`, stderr);
      assert.doesNotMatch(stderr, /^(good|bad): /m);
    }),
);
