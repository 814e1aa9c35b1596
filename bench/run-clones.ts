/**
 * What the clones of `agentq run` cost: the disk that a night leaves, and the CPU time of a job's set-up.
 *
 *   bun bench/run-clones.ts disk [JOBS...]    default: 20 200
 *   bun bench/run-clones.ts setup [FILES]     default: 20000
 */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { agentq, median, plainEnv } from "./lib/beside.ts";

const [ROUNDS, JOBS] = [3, 4];
const [what, ...sizes] = process.argv.slice(2);

type Shell = (script: string) => string;

/** Calls `measure` with a shell in the clone of an origin that has this many files. */
function inProject(files: number, measure: (shell: Shell) => void): void {
  const home = fs.mkdtempSync(join(tmpdir(), "agentq-run-clones-"));
  const cwd = join(home, "clone");
  const PATH = `${dirname(agentq)}:/usr/bin:/bin`;
  const env = { ...plainEnv(home), PATH, AGENTQ_STATE: join(home, "state") };
  function shell(script: string): string {
    const { status, stdout, stderr } = spawnSync("bash", ["-ec", script], { cwd, env });
    if (status !== 0) throw new Error(`${script}\n${stdout}${stderr}`);
    return String(stdout);
  }
  try {
    for (let n = 0; n < files; n++) {
      fs.mkdirSync(join(cwd, `d${n % 500}`), { recursive: true });
      fs.writeFileSync(join(cwd, `d${n % 500}`, `f${n}`), `line of file ${n}\n`.repeat(100));
    }
    fs.writeFileSync(join(cwd, "agentq.json"), '{ "requires": "0.17", "verify": "true" }\n');
    shell(`git init -q -b main; git add -A; git -c gc.auto=0 commit -qm Start
      git clone -q --bare --no-local . ../origin.git; git remote add origin ../origin.git
      agentq queue create night`);
    measure(shell);
  } finally {
    fs.rmSync(home, { recursive: true, force: true });
  }
}

function disk(jobs: number): void {
  inProject(100, (shell) => {
    shell(`seq ${jobs} | agentq queue enqueue night --lines
      agentq run night --until-empty --concurrency 2 -- sh -c 'cat > $AGENTQ_KEY'`);
    console.log(`${jobs} jobs, in kB:\n${shell("cd $AGENTQ_STATE; du -skc *")}`);
  });
}

/** The agent gives up at once, so the difference from a run without jobs is the set-up, and a dead letter. */
function setup(files: number): void {
  inProject(files, (shell) => {
    function seconds(script: string): number {
      const times = shell(`TIMEFORMAT='%U %S'; { time { ${script}; } >/dev/null 2>&1; } 2>&1`);
      return times.split(" ").reduce((sum, part) => sum + Number(part), 0);
    }
    const night = "agentq run night --until-empty -- sh -c 'exit 65' || true";
    const [ours, gits]: [number[], number[]] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      const idle = seconds(night);
      shell(`seq ${JOBS} | agentq queue enqueue night --lines`);
      ours.push((seconds(night) - idle) / JOBS);
      gits.push(seconds(`git clone -q ../origin.git ../git-${round}`));
    }
    const [job, git] = [median(ours), median(gits)];
    console.log(
      `${files} files: a job's set-up ${job.toFixed(2)} s of CPU, git clone ${git.toFixed(2)} s, ` +
        `ratio ${(job / git).toFixed(2)}`,
    );
  });
}

if (what === "disk") (sizes.length > 0 ? sizes.map(Number) : [20, 200]).forEach(disk);
else if (what === "setup") setup(Number(sizes[0] ?? 20_000));
else throw new Error("name what to measure: disk or setup");
