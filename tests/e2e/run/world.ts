/** An origin whose check fails on a file `broken`, a clone without git, a queue `night`, and a scripted agent. */
import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { makeAgent, run, runJson, start } from "../harness/agent.ts";
import { logLines, makeOrigin } from "../harness/origin.ts";

interface Options {
  /** Runs in the check. */
  check?: string;
  /** `null` leaves the settings out. */
  settings?: object | null;
  env?: Record<string, string>;
}

/** @param script gets `$prompt`, `$text` without the closing remarks, `$id`, and `$round`, which is `job` or `repair` */
export async function night(script: string, { check = ":", settings = {}, env }: Options = {}) {
  const config = { requires: "0.17", verify: `${check}; test ! -e broken`, ...settings };
  const files = { list: "0\n", ...settings && { "agentq.json": JSON.stringify(config) } };
  const origin = makeOrigin({ files, init: false });
  const marks = tempDir();
  const ada = makeAgent(origin, { env: { MARKS: marks, AGENTQ_BACKOFF: "0.05", ...env } });
  const program = join(marks, "agent");
  writeFileSync(
    program,
    `#!/bin/sh
prompt=$(cat); text=\${prompt%%

# agentq:*}; id=$AGENTQ_KEY; round=job
case $text in *"could not be submitted"* | *"has not landed"*) round=repair ;; esac
echo "$id $round" >> $MARKS/runs
reuse() { test ! -e .agentq-earlier.patch || PATH=/usr/bin git apply .agentq-earlier.patch; }
once() { mkdir "$MARKS/$1" 2>/dev/null; }
${script}\n`,
    { mode: 0o755 },
  );
  await runJson(ada, ["queue", "create", "night"]);
  const args = (flags: string[]) => ["run", "night", "--until-empty", ...flags, "--", program];
  const startRun = (...flags: string[]) => start(ada, args(["--json", ...flags]));
  return {
    ...{ origin, ada, marks, program, args, startRun },
    enqueue: (id: string, text = `Do ${id}`, queue = "night") =>
      runJson(ada, ["queue", "enqueue", queue, text, "--id", id]),
    /** Returns the reports by id. */
    async run(status = 0, ...flags: string[]) {
      const done = await startRun(...flags).done;
      assert.equal(done.status, status, done.stdout + done.stderr);
      return Object.fromEntries(done.json.jobs.map((job) => [job.id, job]));
    },
    /** Runs a suggested command as it is printed. */
    follow: (command: string) => run(ada, ["-c", command], { binary: "/bin/sh" }),
    /** The clones that the jobs have now. */
    clones: () =>
      readdirSync(join(ada.state, "jobs"), { recursive: true })
        .filter((path) => /^\w+\/clones\/([\w-]+)\/\1$/.test(path))
        .map((path) => join(ada.state, "jobs", path)),
    files: () => git(origin.dir, "ls-tree", "-r", "--name-only", "main").split("\n"),
    runs: () => logLines(join(marks, "runs")),
    show: (path: string) => git(origin.dir, "show", `main:${path}`),
    async keys() {
      const { stdout } = await run(ada, ["log", "--tasks", "--json"]);
      return stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line).key).sort();
    },
    deadLetters: async () => (await run(ada, ["queue", "failed", "ls", "night"])).stdout,
  };
}
