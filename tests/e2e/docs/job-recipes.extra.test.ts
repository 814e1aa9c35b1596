/** The recipes of "Job queues" work as printed, on several machines that keep their queues in one origin. */
import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { git, tempDir } from "../../helpers/git.ts";
import { binary } from "../harness/agent.ts";
import { logLines } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

function blocksOf(heading: string, path = "docs/reference/queues.md"): string[] {
  const page = readFileSync(join(import.meta.dirname, "../../..", path), "utf8");
  const section = page.split(/^##? (?=[A-Z])/m).find((text) => text.startsWith(`${heading}\n`))!;
  return [...section.matchAll(/^```sh\n([^]*?)\n```$/gm)].map(([, block]) => block!);
}

interface Machine {
  run(script: string): string;
  start(command: string): ChildProcess;
}

/** Three machines with their own state. They run in one directory, where their jobs can leave marks. */
function createMachines(): { dir: string; machines: Machine[] } {
  const dir = tempDir();
  git(dir, "init", "-q", "--bare", "origin.git");
  symlinkSync(resolve(binary()), join(dir, "agentq"));
  const machines = [1, 2, 3].map((): Machine => {
    const env = {
      PATH: `${dir}:${process.env.PATH}`,
      HOME: tempDir(),
      AGENTQ_BACKEND: `origin:${dir}/origin.git`,
    };
    return {
      run: (script) =>
        execFileSync("sh", ["-ec", `exec 2>&1\n${script}`], { cwd: dir, env, encoding: "utf8" }),
      start: (command) =>
        spawn("sh", ["-c", `exec ${command}`], { cwd: dir, env, stdio: "ignore" }),
    };
  });
  return { dir, machines };
}

async function stop(worker: ChildProcess): Promise<void> {
  if (worker.kill("SIGTERM")) await once(worker, "exit");
}

/** Each job takes one of three kernel locks, and keeps it while the file `hold` exists. */
const AGENT = `#!/bin/sh
for n in 1 2 3; do
  exec 9>lock$n
  flock -n 9 || continue
  echo $AGENTQ_MESSAGE_ID >> begun
  while test -e hold; do sleep 0.1; done
  echo $AGENTQ_MESSAGE_ID >> done
  exit
done
touch overlap`;

scenario("three seats limit three machines to three jobs, and outlast a machine", async () => {
  const [enqueueSeats, work] = blocksOf(
    "Limit the jobs of all machines",
    "examples/seats/README.md",
  );
  const { dir, machines } = createMachines();
  const [first, second] = machines;
  const lines = (name: string): string[] => logLines(join(dir, name));
  writeFileSync(join(dir, "agent.sh"), AGENT, { mode: 0o755 });
  first.run(`touch hold; ${enqueueSeats}
    for queue in high low; do agentq queue create $queue; seq 3 | agentq queue enqueue $queue --lines; done`);
  const workers = [first.start(work)];
  try {
    await until("the first machine's jobs", () => lines("begun").length === 2);
    second.run(enqueueSeats);
    workers.push(...machines.slice(1).map((machine) => machine.start(work)));
    await until("the third job", () => lines("begun").length === 3);
    await stop(workers[0]);
    await until("the other machines to take its seats", () => lines("begun").length === 5);
    rmSync(join(dir, "hold"));
    second.run("agentq queue wait high,low --timeout 120");
  } finally {
    await Promise.all(workers.map(stop));
  }
  assert.ok(!existsSync(join(dir, "overlap")));
  assert.equal(new Set(lines("done")).size, 6);
});

scenario("the timers of three machines enqueue one job, which is due at 02:00", () => {
  const [timer] = blocksOf("Run a job every night");
  const { machines } = createMachines();
  const [first] = machines;
  first.run("agentq queue create night");
  // In this time zone it is about noon, so the date does not change during the test.
  const zone = `export TZ=UTC${new Date().getUTCHours() - 12}`;
  for (const machine of machines) machine.run(`${zone}\n${timer}`);
  const messages = first.run("agentq queue messages night").trimEnd().split("\n");
  assert.equal(messages.length, 1);
  const { id, data, dueAt } = JSON.parse(messages[0]);
  const due = Number(id.replace("deps-", ""));
  assert.equal(first.run(`${zone}; date -d @${due} +%R`), "02:00\n");
  assert.equal(data, "Update the dependencies");
  assert.ok(dueAt >= due * 1000 && dueAt < (due + 3600) * 1000, `due at ${dueAt}, not ${due}`);
});

scenario("a job that enqueues itself is not promised a retry", async () => {
  const { dir, machines: [machine] } = createMachines();
  machine.run("agentq queue create night; agentq queue enqueue night --id deps today; touch log");
  const job = "agentq queue enqueue night --id deps --delay 86400 tomorrow; exit 1";
  const worker = machine.start(`agentq queue work night -- sh -c '${job}' 2>log`);
  const log = (): string => readFileSync(join(dir, "log"), "utf8");
  await until("the failure", () => log().includes("exit status 1")).finally(() => stop(worker));
  assert.match(log(), /; not retried, because a newer message with this id is waiting\n/);
  assert.match(log(), /0 done, 0 retried/);
  assert.equal(JSON.parse(machine.run("agentq queue messages night")).data, "tomorrow");
});
