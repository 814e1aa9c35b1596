/**
 * Runs the benchmarks of bench/, one after another: `deno task bench [NAME…]`.
 *
 * Each prints ratios measured side by side in one run, the medians they come from, and what they are
 * held to. Nothing here fails on a slow machine: the figures are for reading.
 */
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";

/** These must be given a repository, another binary, a newer git or a mode, so they run only by themselves. */
const NEED_INPUT = [
  "changelog",
  "expected-workflows",
  "gate-history",
  "gate-rebases",
  "installs",
  "merge",
  "merge-by-name",
  "merge-parity",
  "reftable",
  "run-clones",
  "shallow-submit",
  "stats",
  "status",
  "warm-here",
];

const root = resolve(import.meta.dirname!, "..");
const wanted = process.argv.slice(2);
const all = readdirSync(join(root, "bench")).filter((file) => file.endsWith(".ts")).map((file) =>
  file.replace(/\.ts$/, "")
);
const unknown = wanted.filter((name) => !all.includes(name));
if (unknown.length > 0) {
  console.error(`no benchmark ${unknown.join(", ")}; there are: ${all.join(", ")}`);
  process.exit(64);
}
let code = 0;
const chosen = wanted.length > 0 ? wanted : all.filter((name) => !NEED_INPUT.includes(name));
if (wanted.length === 0) {
  console.log(`These need input, as the top of each file says: ${NEED_INPUT.join(", ")}`);
}
for (const name of chosen) {
  console.log(`\n== ${name}`);
  const run = spawnSync(
    join(root, "node_modules", ".bin", "bun"),
    [join(root, "bench", `${name}.ts`)],
    { cwd: root, stdio: "inherit" },
  );
  if (run.status !== 0) code = 1;
}
process.exit(code);
