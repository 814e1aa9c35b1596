/**
 * The CPU of `submit --background` behind ten waiting tasks, against another build. The tasks are a project's real
 * commits, a check holds the only job slot, and the origin is on HTTP. It counts the call, and not the waiter that it leaves.
 *
 *     ./compile.sh && bun bench/busy-submit.ts REPO OTHER_BINARY [REVISION]
 */
import fs from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type DistantOrigin, serveDistantly } from "./lib/distant-origin.ts";
import {
  agentq,
  clone,
  git,
  inTurns,
  median,
  openBench,
  ratioOf,
  take,
  tell,
  type Took,
} from "./scale/measure.ts";

const WAITING = 10;
/** The tasks are chosen from this many commits before the revision. */
const RECENT_COMMITS = 200;

const [repository, other, revision = "HEAD"] = process.argv.slice(2);
if (repository === undefined || other === undefined) {
  console.error("usage: bun bench/busy-submit.ts REPO OTHER_BINARY [REVISION]");
  process.exit(64);
}
const bench = openBench(5);
const servers: DistantOrigin[] = [];

interface Site {
  readonly binary: string;
  readonly dir: string;
  readonly server: DistantOrigin;
}

/** A clone whose `main` is an older commit of the project, with a check that runs until the benchmark ends. */
function makeSeed(project: string): { seed: string; commits: string[] } {
  const last = git(bench, project, "rev-parse", revision);
  const seed = clone(bench, project, "seed", "--no-checkout");
  const [base, ...later] = git(
    bench,
    seed,
    "rev-list",
    "--first-parent",
    `-${RECENT_COMMITS}`,
    last,
  )
    .split("\n").reverse();
  git(bench, seed, "checkout", "-q", "-B", "main", base!);
  const verify = `touch "$BEGAN"; while [ -e "$BEGAN" ]; do sleep 1; done`;
  const settings = { verify, method: "squash", parallel: 8, batch: 16, mergeByName: true };
  fs.writeFileSync(join(seed, "agentq.json"), JSON.stringify(settings));
  git(bench, seed, "add", "-f", "agentq.json");
  git(bench, seed, "commit", "-qm", "Add the settings");
  return { seed, commits: later };
}

/** The first commits that apply both to `main` and after each other, each as the path of a patch for `main`. */
function chooseTasks(seed: string, commits: readonly string[], count: number): string[] {
  function pick(commit: string, onto: string): string | null {
    git(bench, seed, "checkout", "-q", "--detach", onto);
    try {
      git(bench, seed, "cherry-pick", "-m", "1", commit);
      return git(bench, seed, "rev-parse", "HEAD");
    } catch {
      git(bench, seed, "reset", "-q", "--hard");
      return null;
    }
  }
  const tasks: string[] = [];
  let train = "main";
  for (const commit of commits) {
    const task = pick(commit, "main");
    const longer = task && pick(commit, train);
    if (!longer) continue;
    train = longer;
    const patch = join(bench.work, task);
    git(bench, seed, "diff", "--binary", `--output=${patch}`, "main", task);
    tasks.push(patch);
    if (tasks.length === count) return tasks;
  }
  throw new Error(`only ${tasks.length} of the recent commits are independent`);
}

async function submit(
  { binary, dir, server }: Site,
  patch: string,
  flag: string,
): Promise<Took & { requests: number }> {
  const name = patch.slice(-8);
  git(bench, dir, "switch", "-qc", name, "origin/main");
  git(bench, dir, "apply", "--index", patch);
  const requests = (): number => server.counts.reads + server.counts.pushes;
  const before = requests();
  const env = { AGENTQ_STATE: `${dir}.state`, BEGAN: `${dir}.began` };
  const took = await take(bench, dir, binary, ["submit", "-m", `Change ${name}`, flag], env);
  return { ...took, requests: requests() - before };
}

async function openSite(
  seed: string,
  binary: string,
  [first, ...waiting]: string[],
): Promise<Site> {
  const name = `site${servers.length}`;
  const origin = clone(bench, seed, `${name}.git`, "--bare", "--single-branch", "-b", "main");
  git(bench, origin, "config", "uploadpack.allowFilter", "true");
  const delays = { readMs: 0, pushMs: 0 };
  const server = await serveDistantly(origin, delays);
  servers.push(server);
  const site = { binary, server, dir: clone(bench, origin, name) };
  git(bench, site.dir, "remote", "set-url", "origin", server.url);
  await submit(site, first!, "--background");
  for (let tries = 0; !fs.existsSync(`${site.dir}.began`); tries++) {
    if (tries === 600) throw new Error("the first check did not begin");
    await sleep(100);
  }
  for (const patch of waiting) await submit(site, patch, "--no-wait");
  Object.assign(delays, { readMs: 100, pushMs: 500 });
  return site;
}

try {
  const { seed, commits } = makeSeed(resolve(repository));
  const patches = chooseTasks(seed, commits, 1 + WAITING + bench.rounds);
  const sites: Site[] = [];
  for (const binary of [agentq, resolve(other)]) {
    sites.push(await openSite(seed, binary, patches.slice(0, 1 + WAITING)));
  }
  const sides = await inTurns(
    bench.rounds,
    sites.map((site) => (round) => submit(site, patches[1 + WAITING + round]!, "--background")),
  );
  const [ours, theirs] = sides.map((runs) => runs.map(({ cpu }) => cpu));
  for (const [i, name] of ["this build", "the other build"].entries()) {
    const times = sides[i]!.map(({ cpu }) => cpu.toFixed(0)).join(", ");
    tell(name, `${times} ms of CPU; ${median(sides[i]!.map((one) => one.requests))} requests`);
  }
  tell("median ratio of CPU", ratioOf(ours!, theirs!).toFixed(2));
} finally {
  for (const server of servers) server.close();
  // Checks and waiters end when their files are gone.
  bench.close();
}
