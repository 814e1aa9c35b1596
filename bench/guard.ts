/**
 * Measures the guard against secrets: how often it refuses real commits, and what it adds to a submit.
 *
 *     bun bench/guard.ts REPO… [--limit N] [--show]     the last 500 commits of each repository
 *     bun bench/guard.ts [--pairs N]                    a one-file submit, which needs ./dist/agentq
 *
 * Each commit is examined as if it were submitted on top of its parents, with no allowed paths. Every refusal counts,
 * even if the commit really adds a credential.
 *
 * The submit is `submit --no-wait` of a 20 kB source file to an origin on disk, with `secrets.guard` set to "refuse"
 * and to "off" in turns. The figures are medians of the pairs' differences.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { openObjectStore } from "../src/git/objects/odb.ts";
import { describeFinding, findingsIn } from "../src/landing/clone/guard/findings.ts";
import { agentq, median, plainEnv, root } from "./lib/beside.ts";

const { values, positionals } = parseArgs({
  options: {
    limit: { type: "string", default: "500" },
    pairs: { type: "string", default: "31" },
    show: { type: "boolean" },
  },
  allowPositionals: true,
});

const share = (part: number, all: number): string =>
  `${part} of ${all} (${(100 * part / all).toFixed(2)}%)`;

function countRefusals(repositories: readonly string[]): void {
  const total = { refused: 0, all: 0 };
  for (const repository of repositories) {
    const git = (...args: string[]): string =>
      execFileSync("git", ["-C", repository, ...args], { encoding: "utf8" }).trim();
    const objects = openObjectStore(`${git("rev-parse", "--absolute-git-dir")}/objects`);
    const lines = git("rev-list", "--parents", `--max-count=${values.limit}`, "HEAD").split("\n");
    let refused = 0;
    for (const line of lines) {
      const [commit, ...published] = line.split(" ");
      const search = { objects, published, variables: new Map(), isAllowed: () => false };
      const findings = findingsIn(commit!, search);
      if (findings.length > 0) refused++;
      if (values.show) findings.forEach((finding) => console.log(`  ${describeFinding(finding)}`));
    }
    objects.close();
    console.log(`${repository}: refuses ${share(refused, lines.length)}`);
    total.refused += refused;
    total.all += lines.length;
  }
  console.log(`All: refuses ${share(total.refused, total.all)}. Target: under 1%.`);
}

interface Cost {
  readonly wall: number;
  readonly processor: number;
}

/** Makes a project, and returns a function that submits one new file to it. */
function submitter(work: string, guard: string): () => Cost {
  const [origin, cwd] = [join(work, `${guard}.git`), join(work, guard)];
  const env = { ...plainEnv(work), AGENTQ_STATE: `${cwd}-state` };
  const git = (...args: string[]) => execFileSync("git", args, { cwd, env, stdio: "pipe" });
  function commit(path: string, text: string): void {
    writeFileSync(join(cwd, path), text);
    git("add", path);
    git("commit", "-m", `Add ${path}`);
  }
  execFileSync("git", ["init", "-q", "--bare", "-b", "main", origin], { env });
  execFileSync("git", ["clone", origin, cwd], { env, stdio: "pipe" });
  commit("agentq.json", JSON.stringify({ verify: [{ run: "true" }], secrets: { guard } }));
  git("push", "origin", "HEAD:main");
  const source = readFileSync(join(root, "src/landing/checks/runs/output.ts"), "utf8")
    .repeat(20).slice(0, 20_000);
  let count = 0;
  return () => {
    git("reset", "--hard", "origin/main");
    commit(`file-${++count}.ts`, `// ${count}\n${source}`);
    const script = 'TIMEFORMAT="%R %U %S"; time "$0" submit --no-wait';
    const { status, stderr } = spawnSync("bash", ["-c", script, agentq], { cwd, env });
    if (status !== 0) throw new Error(`submit failed:\n${stderr}`);
    const [wall, user, system] = `${stderr}`.trimEnd().split("\n").at(-1)!.split(" ").map(Number);
    return { wall: 1000 * wall!, processor: 1000 * (user! + system!) };
  };
}

function timeSubmit(): void {
  const work = mkdtempSync(join(tmpdir(), "agentq-bench-"));
  try {
    const [guarded, unguarded] = [submitter(work, "refuse"), submitter(work, "off")];
    const pairs = Array.from(
      { length: Number(values.pairs) },
      (_, i) => i % 2 ? { on: guarded(), off: unguarded() } : { off: unguarded(), on: guarded() },
    );
    for (const clock of ["wall", "processor"] as const) {
      const added = median(pairs.map(({ on, off }) => on[clock] - off[clock]));
      const base = median(pairs.map(({ off }) => off[clock]));
      console.log(`${clock} time: the guard adds ${added.toFixed(0)} ms to ${base.toFixed(0)} ms`);
    }
    console.log("Target: under 30 ms.");
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

if (positionals.length > 0) countRefusals(positionals);
else timeSubmit();
