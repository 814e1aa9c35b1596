/**
 * Runs the gate on the merges of real repositories, and counts how many it would refuse.
 *
 *     bun bench/gate-history.ts REPO… [--limit N] [--show]
 *
 * Each two-parent merge that HEAD reaches is a candidate for its first parent, together with the ordinary
 * commits that it brings. Other merges among these are counted on their own turn. A merge is "automatic" if
 * it is what git makes of its parents, "resolved" if they conflict, and "edited" otherwise.
 *
 * Rule 5 judges what the ordinary commits do, not the merge, so what it alone refuses is counted apart.
 */
import { execFileSync } from "node:child_process";
import process from "node:process";
import { parseArgs } from "node:util";
import { isAgentqError } from "../src/errors.ts";
import { commitsBetween } from "../src/git/history/history.ts";
import { openObjectStore } from "../src/git/objects/odb.ts";
import { checkGate, type GateMode } from "../src/merge/gate.ts";
import { commitGraph } from "../src/merge/graph.ts";
import { mergeCommits } from "../src/merge/merge-commits.ts";
import { overlay } from "../src/merge/overlay.ts";

const { values, positionals } = parseArgs({
  options: { limit: { type: "string" }, show: { type: "boolean" } },
  allowPositionals: true,
});
if (positionals.length === 0) {
  console.error("usage: bun bench/gate-history.ts REPO… [--limit N] [--show]");
  process.exit(64);
}

const none = () => ({ all: 0, strict: 0, lenient: 0, undone: 0 });
type Counts = Record<"automatic" | "resolved" | "edited", ReturnType<typeof none>>;
const noCounts = (): Counts => ({ automatic: none(), resolved: none(), edited: none() });
const total = noCounts();

function print(name: string, counts: Counts): void {
  console.log(name);
  for (const [kind, { all, strict, lenient, undone }] of Object.entries(counts)) {
    const share = (n: number): string => `${n} (${(100 * n / Math.max(all, 1)).toFixed(1)}%)`;
    console.log(
      `  ${kind}: ${all}; strict refuses ${share(strict)}, lenient ${share(lenient)}; ` +
        `rule 5 refuses ${undone} more`,
    );
  }
}

for (const repo of positionals) {
  const git = (...args: string[]): string =>
    execFileSync("git", ["-C", repo, ...args], { maxBuffer: 1 << 30, encoding: "utf8" }).trim();
  const db = openObjectStore(`${git("rev-parse", "--absolute-git-dir")}/objects`);
  const graph = commitGraph(db);
  const counts = noCounts();
  let incomplete = 0;
  const limit = `--max-count=${values.limit ?? -1}`;
  const merges = git("rev-list", "--min-parents=2", "--max-parents=2", "--parents", limit, "HEAD");
  for (const line of merges.split("\n").filter(Boolean)) {
    const [candidate, tip, other] = line.split(" ") as [string, string, string];
    try {
      const merged = mergeCommits(overlay(db), tip, other, { graph, allowUnrelated: true });
      const isAutomatic = merged.tree === graph.tree(candidate);
      const kind = !merged.clean ? "resolved" : isAutomatic ? "automatic" : "edited";
      const brought = commitsBetween(db, tip, candidate)
        .filter((oid) => oid === candidate || graph.get(oid).parents.length < 2);
      const judge = (mode: GateMode) =>
        checkGate(db, { tip, candidate, brought, mode, options: { graph } });
      const strict = judge("strict");
      const lenient = strict.ok ? strict : judge("lenient");
      // Rule 5 is reported last, so a report that starts with it has no other finding.
      const isUndone = !strict.ok && /^.*\n.*: the candidate undoes /.test(strict.report);
      for (const { [kind]: row } of [counts, total]) {
        row.all++;
        row[isUndone ? "undone" : "strict"] += Number(!strict.ok);
        row.lenient += Number(!lenient.ok);
      }
      const shown = lenient.ok ? strict : lenient;
      if (values.show && !shown.ok) {
        console.log(
          `== ${kind} ${lenient.ok ? "strict" : "lenient"} ${candidate}\n${shown.report}`,
        );
      }
    } catch (error) {
      if (!isAgentqError(error, "object-missing")) throw error;
      incomplete++;
    }
  }
  print(incomplete > 0 ? `${repo} (${incomplete} merges lack objects)` : repo, counts);
  db.close();
}
if (positionals.length > 1) print("total", total);
console.log("Targets: no automatic merge; of resolved merges, strict ≤ 50% and lenient ≤ 15%.");
