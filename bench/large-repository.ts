/**
 * What a throw-away container pays on a large repository, against git. It uses a shallow clone and the settings of
 * `init` with a check that does nothing, over HTTP on loopback.
 *
 *     ./compile.sh && bun bench/large-repository.ts [--files N] [--rounds N] [--no-filters]
 *
 * For a submit, git commits, rebases, makes a clean second checkout for the check, and pushes. Processor time is that
 * of all the command's processes, without the server. Memory is the peak of their summed anonymous memory, which a
 * container cannot reclaim. Bytes count both directions. Each figure is the median of the rounds.
 */
import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import * as z from "zod/mini";
import { serveCounted } from "../tests/e2e/harness/counted.ts";
import type { TestOrigin } from "../tests/e2e/harness/origin.ts";
import { monorepo, sourcePath } from "./fixtures/monorepo.ts";
import { agentq, git, inTurns, median, mirror, openBench, ratioOf, take } from "./scale/measure.ts";

const { values } = parseArgs({
  options: {
    "files": { type: "string", default: "20000" },
    "rounds": { type: "string", default: "3" },
    "no-filters": { type: "boolean" },
  },
});
const files = z.int().check(z.gte(100)).parse(Number(values.files));
const bench = openBench(z.int().check(z.gte(1)).parse(Number(values.rounds)));
const BEHIND = 200;
const METER = join(import.meta.dirname!, "lib", "process-tree.ts");

const usageSchema = z.object({ cpu: z.number(), memory: z.number() });
type Cost = z.infer<typeof usageSchema> & { readonly bytes: number };

interface Tool {
  readonly clone: string;
  readonly submit: string;
}

const AGENTQ: Tool = {
  clone: '"$PROGRAM" clone "$URL" . --depth 1',
  submit: '"$PROGRAM" submit -m "$JOB" --key "$JOB"',
};
const GIT: Tool = {
  clone: 'git clone -q --depth 1 "$URL" .',
  submit: `git add -A; git commit -qm "$JOB"; git pull -q --rebase
    if [ -d ../check ]; then git -C ../check checkout -qf --detach main; git -C ../check clean -qffdx
    else git worktree add -q --detach ../check; fi
    git push -q`,
};

let containers = 0;

/** Returns the costs of a clone and of each submit after it, and the tree that the branch ends with. */
async function container(
  source: string,
  tool: Tool,
  { behind, submits }: { readonly behind: number; readonly submits: number },
): Promise<{ costs: Cost[]; tree: string }> {
  const name = `container${containers++}`;
  const origin = mirror(bench, source, `${name}/origin.git`);
  git(bench, origin, "config", "uploadpack.allowFilter", String(!values["no-filters"]));
  git(bench, origin, "config", "http.receivepack", "true");
  const home = join(bench.work, name);
  const dir = join(home, "app");
  mkdirSync(dir);
  const server = await serveCounted({ dir: origin } as TestOrigin, "http");
  const env = { HOME: home, AGENTQ_STATE: join(home, "state"), PROGRAM: agentq, URL: server.url };
  const costs: Cost[] = [];

  async function measure(command: string): Promise<void> {
    let stdout = "";
    const { sent, received } = await server.during(async () => {
      const job = { ...env, JOB: `job-${costs.length}` };
      ({ stdout } = await take(bench, dir, process.execPath, [METER, command], job));
    });
    costs.push({ ...usageSchema.parse(JSON.parse(stdout)), bytes: sent + received });
  }

  try {
    const tip = git(bench, origin, "rev-parse", "main");
    git(bench, origin, "update-ref", "refs/heads/main", `${tip}~${behind}`);
    await measure(tool.clone);
    git(bench, origin, "update-ref", "refs/heads/main", tip);
    for (let n = 0; n < submits; n++) {
      appendFileSync(join(dir, sourcePath(n)), "// edited\n");
      await measure(tool.submit);
    }
    return { costs, tree: git(bench, origin, "rev-parse", "main^{tree}") };
  } finally {
    await server.stop();
  }
}

async function initialSettings(): Promise<string> {
  const dir = join(bench.work, "settings");
  git(bench, bench.work, "init", "-q", "-b", "main", dir);
  git(bench, dir, "commit", "-qm", "Start", "--allow-empty");
  await take(bench, dir, agentq, ["init", "--verify-cmd", "true"]);
  return readFileSync(join(dir, "agentq.json"), "utf8");
}

function printRow(label: string, ours: readonly Cost[], gits: readonly Cost[]): void {
  const sides = (
    key: keyof Cost,
  ): [number[], number[]] => [ours.map((cost) => cost[key]), gits.map((cost) => cost[key])];
  const pair = (key: keyof Cost, unit: number): string => {
    const [own, theirs] = sides(key).map((side) =>
      Math.round(median(side) / unit).toLocaleString("en")
    );
    return `${own} (${theirs})`;
  };
  const cpu = ratioOf(...sides("cpu")).toFixed(1);
  console.log(`| ${label} | ${cpu} | ${pair("memory", 1e6)} | ${pair("bytes", 1e3)} |`);
}

/** @param labels those of the clone and of each submit. A step without one is not printed. */
async function compare(
  source: string,
  behind: number,
  labels: readonly (string | null)[],
): Promise<void> {
  const shape = { behind, submits: labels.length - 1 };
  const [ours, gits] = await inTurns(
    bench.rounds,
    [AGENTQ, GIT].map((tool) => () => container(source, tool, shape)),
  );
  for (const { tree } of ours!) assert.equal(tree, gits![0]!.tree);
  labels.forEach((label, step) => {
    const costOf = ({ costs }: { costs: Cost[] }): Cost => costs[step]!;
    if (label !== null) printRow(label, ours!.map(costOf), gits!.map(costOf));
  });
}

try {
  const source = await monorepo(files, await initialSettings());
  console.log(
    "| Step | CPU against git | Memory in MB (git) | Transferred kB (git) |\n|---|---|---|---|",
  );
  await compare(source, 0, ["`clone --depth 1`", "First submit", "Second submit"]);
  await compare(source, BEHIND, [null, `First submit, ${BEHIND} commits behind`]);
} finally {
  bench.close();
}
