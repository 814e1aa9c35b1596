/**
 * The processor time of `status` and `submit` with reftable, beside that with packed files, at 100 refs and at 100,000.
 * The clone and its origin on disk both have the refs. `NEW_GIT` is git 2.48 or newer, which only prepares them.
 *
 *     ./compile.sh && NEW_GIT=PATH bun bench/reftable.ts
 */
import { rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import {
  agentq,
  figuresOver,
  git,
  inTurns,
  median,
  openBench,
  ratioOf,
  say,
  take,
  type Took,
} from "./scale/measure.ts";

const LIMIT = 1.2;

const bench = openBench(21);
if (process.env.NEW_GIT) bench.env.PATH = `${dirname(process.env.NEW_GIT)}:${bench.env.PATH}`;

interface Site {
  readonly dir: string;
  run(...args: string[]): Promise<Took>;
}

/** Half of the refs are branches, and half are tags. */
function makeSite(format: string, count: number): Site {
  const [origin, dir] = ["origin.git", "clone"].map((name) =>
    join(bench.work, `${format}-${count}-${name}`)
  ) as [string, string];
  git(bench, bench.work, "init", "-q", "-b", "main", "--ref-format=files", dir);
  writeFileSync(join(dir, "agentq.json"), '{"requires": "0.15", "verify": ["true"]}');
  git(bench, dir, "add", "-A");
  git(bench, dir, "commit", "-qm", "Start");
  git(bench, bench.work, "clone", "-q", "--bare", "--ref-format=files", dir, origin);
  const tip = git(bench, dir, "rev-parse", "HEAD");
  const lines = Array.from(
    { length: count },
    (_, i) => `${tip} refs/${i % 2 ? "tags/v" : "heads/topic-"}${i}\n`,
  );
  writeFileSync(join(origin, "packed-refs"), `${tip} refs/heads/main\n${lines.join("")}`);
  if (format !== "files") git(bench, origin, "refs", "migrate", `--ref-format=${format}`);
  rmSync(dir, { recursive: true });
  git(bench, bench.work, "clone", "-q", `--ref-format=${format}`, origin, dir);
  // Deleting a ref makes git write packed-refs again, sorted.
  git(bench, origin, "update-ref", "-d", "refs/tags/v1");
  for (const repository of [origin, dir]) git(bench, repository, "pack-refs", "--all");
  return {
    dir,
    run: (...args) => take(bench, dir, agentq, args, { AGENTQ_STATE: `${dir}-state` }),
  };
}

function report(what: string, [tables, files]: readonly (readonly Took[])[]): void {
  const [ours, theirs] = [tables!, files!].map((runs) => runs.map(({ cpu }) => cpu)) as [
    number[],
    number[],
  ];
  const detail = `reftable ${median(ours).toFixed(1)} ms, files ${median(theirs).toFixed(1)} ms`;
  say(what, detail, ratioOf(ours, theirs), LIMIT);
}

try {
  for (const count of [100, 100_000]) {
    const sites = ["reftable", "files"].map((format) => makeSite(format, count));
    const rounds = await inTurns(
      bench.rounds,
      sites.map(({ dir, run }) => async (round) => {
        writeFileSync(join(dir, `file-${round}`), `${round}\n`);
        // The first status after a landing reads the refs, and the second may use the cache.
        return [
          await run("submit", "-m", `Add ${round}`),
          await run("status"),
          await run("status"),
        ];
      }),
    );
    for (const [i, name] of ["submit -m", "status", "status again"].entries()) {
      report(`${name}, ${count} refs`, rounds.map((side) => side.map((round) => round[i]!)));
    }
  }
} finally {
  bench.close();
}
process.exitCode = figuresOver() > 0 ? 1 : 0;
