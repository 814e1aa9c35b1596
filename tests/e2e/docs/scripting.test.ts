/** The commands and the orchestrator of "Scripting agentq" work as printed, with init's settings and over HTTP. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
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

/** The lines that say what became of a job, in order of their keys. */
const fatesIn = (stdout: string) => stdout.match(/^(job-\w+): .*/gm).sort();

/** Writes its prompt to a file. Its first repair kills the orchestrator, and "stubborn" repairs nothing. */
const AGENT = `#!/bin/sh
read -r prompt
echo $AGENTQ_KEY >> ../../started
case $AGENTQ_KEY:$(cat) in
  job-idle:* | job-stubborn:?*) ;;
  job-crash:*) exit 1;;
  *:*bad*)
    if mkdir ../../killed 2>/dev/null; then kill -9 $PPID; exit; fi
    echo repaired > $AGENTQ_KEY.txt;;
  *) echo $prompt > $AGENTQ_KEY.txt;;
esac
`;

scenario(
  "the orchestrator is killed in a repair, and then tells the fate of each job",
  () =>
    withProject(async ({ ada, url, origin }) => {
      write(ada.dir, "unwanted.txt", "unwanted\n");
      await runJson(ada, ["submit", "--key", "job-unwanted", "-m", "Unwanted", "--no-wait"]);
      await runJson(ada, ["cancel", "--key", "job-unwanted"]);
      const { cwd, orchestrate } = setUpOrchestrator(ada, url, AGENT, [["job-careless", "bad"]]);
      const first = await orchestrate().done;
      assert.equal(first.signal, "SIGKILL", first.stdout + first.stderr);

      const jobs = ["careless", "crash", "good", "idle", "stubborn", "unwanted"]
        .map((name) => [`job-${name}`, name === "stubborn" ? "bad" : name]);
      write(cwd, "jobs.json", JSON.stringify(Object.fromEntries(jobs)));
      const { status, stdout, stderr } = await orchestrate().done;
      assert.equal(status, 1, stderr);
      const fates = [
        /landed$/,
        /the agent failed: 1$/,
        /landed$/,
        /nothing/,
        /failed$/,
        /cancelled$/,
      ];
      for (const [index, fate] of fates.entries()) {
        assert.match(fatesIn(stdout)[index], fate, stdout);
      }
      assert.match(stdout, /^job-stubborn: [^]*job-stubborn.txt:bad/m);
      assert.doesNotMatch(readFileSync(join(cwd, "started"), "utf8"), /unwanted/);
      assert.equal(git(origin, "grep", "-h", "", "main", "--", "*.txt"), "repaired\ngood");
    }),
);

/** Submits its work and its repair by itself, and waits for the result. */
const SUBMITTING_AGENT = `#!/bin/sh
case $(cat) in
  *"fix this:"*) echo fixed > $AGENTQ_KEY.txt; '${binary()}' submit;;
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
      assert.deepEqual(stdout.trimEnd().split("\n").sort(), ["bad: landed", "good: landed"]);
      assert.equal(git(origin, "grep", "-h", "", "main", "--", "*.txt"), "fixed\ngood");
    }),
);
