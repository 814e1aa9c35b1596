/**
 * The CPU seconds of `run --from`, `run --status` and `report`, through the CLI and the library, for lists of several sizes.
 * The agent is blocked at its one start, so all other jobs wait.
 *
 *   bun bench/night.ts [JOBS...]    default: 10 1000 10000
 */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { openBackend, readList, runStatus } from "../mod.ts";
import { agentq, plainEnv } from "./lib/beside.ts";

async function cpuOf(work: () => unknown): Promise<string> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return ((user + system) / 1e6).toFixed(2);
}

async function measure(jobs: number, home: string): Promise<Record<string, unknown>> {
  const [cwd, state, store] = [join(home, "clone"), join(home, "state"), `store:${home}/jobs`];
  const env = { ...plainEnv(home), PATH: "/usr/bin:/bin", AGENTQ_STATE: state, AQ: agentq };
  function shell(script: string): string {
    const timed = `TIMEFORMAT='%U %S'; time { ${script} >/dev/null 2>&1; }`;
    const [user, system] = String(spawnSync("bash", ["-c", timed], { cwd, env }).stderr).split(" ");
    return (Number(user) + Number(system)).toFixed(2);
  }
  const list = Array.from({ length: jobs }, (_, n) => `- [ ] Fix part ${n}\n  See src/${n}.ts\n`);
  fs.mkdirSync(cwd);
  fs.writeFileSync(join(cwd, "TODO.md"), list.join(""));
  shell(`git init -q -b main && git add -A && git commit -qm Start &&
    git clone -q --bare . ../origin.git && git remote add origin ../origin.git`);
  const from =
    `"$AQ" run night --backend ${store} --from TODO.md --max-runs 1 -- sh -c 'echo Why? >.agentq-blocked'`;
  const cli = {
    from: shell(from),
    again: shell(from),
    status: shell(`"$AQ" run night --backend ${store} --status`),
    report: shell(`"$AQ" report --out ../night.html`),
  };
  const backend = await openBackend(store);
  let listed = 0;
  const library = {
    readList: await cpuOf(() => readList(list.join(""), "TODO.md")),
    runStatus: await cpuOf(async () => {
      listed = (await runStatus(backend, "night", { repo: cwd, state })).jobs.length;
    }),
  };
  await backend.close();
  if (listed !== jobs) throw new Error(`${listed} of ${jobs} jobs were listed`);
  return { jobs, ...cli, ...library };
}

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [10, 1000, 10_000];
for (const jobs of sizes) {
  const home = fs.mkdtempSync(join(tmpdir(), "agentq-night-"));
  try {
    console.log(JSON.stringify(await measure(jobs, home)));
  } finally {
    fs.rmSync(home, { recursive: true, force: true });
  }
}
