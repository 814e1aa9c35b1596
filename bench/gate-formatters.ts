/**
 * Counts the gate's wrong verdicts on merges of real files under real formatters (tests/merge/formatted-merges.ts).
 *
 *     bun bench/gate-formatters.ts DIRECTORY [PAIRS] [--seed S] [--show] [--keep FILE]
 *
 * `--keep` writes the wrongly judged merges as JSON. Exit 1 when there are any.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { FORMATTABLE, formattedMerges, seeded } from "../tests/merge/formatted-merges.ts";
import { judge } from "../tests/merge/settled.ts";

const MAX_BYTES = 6000;
/** Most draws give a pair; a directory of files that don't parse gives none. */
const DRAWS_A_PAIR = 200;

const { values, positionals: [directory, pairs = "300"] } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    show: { type: "boolean" },
    keep: { type: "string" },
  },
});
const files = directory === undefined ? [] : readdirSync(directory, { recursive: true })
  .map((name) => join(directory, String(name))).filter((path) => {
    const stat = FORMATTABLE.test(path) && statSync(path, { throwIfNoEntry: false });
    return stat && stat.isFile() && stat.size <= MAX_BYTES;
  }).sort();
if (files.length === 0) {
  console.error(
    "usage: bun bench/gate-formatters.ts DIRECTORY-WITH-SOURCES [PAIRS] [--seed S] [--show] [--keep FILE]",
  );
  process.exit(64);
}

const random = seeded(Number(values.seed));
const counts: Record<
  string,
  { pairs: number; "losses missed": number; "whole ones refused": number }
> = {};
const wrong = [];
for (let left = Number(pairs), draws = left * DRAWS_A_PAIR; left > 0 && draws > 0; draws--) {
  const file = files[random(files.length)]!;
  const path = basename(file);
  const merges = await formattedMerges(path, readFileSync(file, "utf8"), random);
  if (merges.length > 0) left--;
  for (const merge of merges) {
    const row = counts[merge.formatter] ??= {
      pairs: 0,
      "losses missed": 0,
      "whole ones refused": 0,
    };
    if (merge.isLossy) row.pairs++;
    if (judge(merge.texts, [], path).ok !== merge.isLossy) continue;
    row[merge.isLossy ? "losses missed" : "whole ones refused"]++;
    wrong.push({ path, ...merge });
    if (values.show) {
      console.log(
        `${
          merge.isLossy ? "missed" : "refused"
        }: ${file}, formatted by ${merge.formatter}\n${merge.edits}\n`,
      );
    }
  }
}
console.table(counts);
if (values.keep) writeFileSync(values.keep, JSON.stringify(wrong));
process.exit(wrong.length > 0 ? 1 : 0);
