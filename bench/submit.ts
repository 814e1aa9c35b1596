/**
 * The cost of `submit --background` behind 50 tickets that share a changelog, against an empty queue, over HTTP. It counts
 * the call, and not the waiter that it leaves. With another build, it also compares `submit --no-wait` on disk.
 *
 *     ./compile.sh && bun bench/submit.ts [OTHER_BINARY]
 */
import fs from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { serveDistantly } from "./lib/distant-origin.ts";
import {
  agentq,
  clone,
  git,
  inTurns,
  mirror,
  openBench,
  ratioOf,
  say,
  slower,
  take,
  timesOf,
  type Took,
} from "./scale/measure.ts";

const WAITING = 50;
const bench = openBench(9);
const releases = Array.from(
  { length: 300 },
  (_, n) => `## 1.${300 - n}.0\n\n${`- An old entry of ${n}\n`.repeat(8)}`,
).join("\n");
const changelog = (entry: string): string =>
  `# Changelog\n\n## Unreleased\n\n- Start\n${entry}\n${releases}`;
let made = 0;

function commitTask(dir: string): void {
  fs.writeFileSync(join(dir, "CHANGELOG.md"), changelog(`- Add part ${++made}\n`));
  fs.writeFileSync(join(dir, `part${made}`), `${made}\n`);
  git(bench, dir, "add", "-A");
  git(bench, dir, "commit", "-qm", `Add part ${made}`);
}

async function project(binary: string): Promise<string> {
  const dir = join(bench.work, `seed${++made}`);
  git(bench, bench.work, "init", "-q", "-b", "main", dir);
  git(bench, dir, "commit", "-q", "--allow-empty", "-m", "Start");
  await take(bench, dir, binary, ["init", "--verify-cmd", "true"]);
  fs.writeFileSync(join(dir, "CHANGELOG.md"), changelog(""));
  git(bench, dir, "add", "-A");
  git(bench, dir, "commit", "-qm", "Set up");
  return dir;
}

async function submitTo(
  template: string,
  binary: string,
  flag: string,
): Promise<Took & { reads: number; pushes: number }> {
  const origin = mirror(bench, template, `origin${++made}.git`);
  git(bench, origin, "config", "uploadpack.allowFilter", "true");
  const dir = clone(bench, `file://${origin}`, `clone${made}`);
  const server = await serveDistantly(origin, { readMs: 0, pushMs: 0 });
  if (flag === "--background") git(bench, dir, "remote", "set-url", "origin", server.url);
  commitTask(dir);
  try {
    return {
      ...await take(bench, dir, binary, ["submit", flag], { AGENTQ_STATE: `${dir}.state` }),
      ...server.counts,
    };
  } finally {
    // This ends the waiter before it has begun.
    fs.rmSync(`${dir}.state`, { recursive: true, force: true, maxRetries: 5 });
    server.close();
  }
}

try {
  const empty = await project(agentq);
  const long = mirror(bench, empty, "long.git");
  const filler = clone(bench, long, "filler");
  for (let count = 0; count < WAITING; count++) {
    git(bench, filler, "checkout", "-q", "--detach", "origin/main");
    commitTask(filler);
    await take(bench, filler, agentq, ["submit", "--no-wait"]);
  }
  const [behind, alone] = await inTurns(
    bench.rounds,
    [long, empty].map((one) => () => submitTo(one, agentq, "--background")),
  );
  const { reads, pushes } = behind![0]!;
  say("requests behind the queue", "", reads + pushes, 10, "");
  say("pushes", "", pushes, 1, "");
  say(
    "CPU against an empty queue",
    timesOf(behind!, alone!),
    ratioOf(behind!.map(({ cpu }) => cpu), alone!.map(({ cpu }) => cpu)),
    2.5,
  );

  if (process.argv[2] !== undefined) {
    const other = resolve(process.argv[2]);
    const older = await project(other);
    const [ours, theirs] = await inTurns(2 * bench.rounds + 1, [
      () => submitTo(empty, agentq, "--no-wait"),
      () => submitTo(older, other, "--no-wait"),
    ]);
    say("--no-wait against the other build", timesOf(ours!, theirs!), slower(ours!, theirs!), 1);
  }
} finally {
  bench.close();
}
