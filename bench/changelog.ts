/**
 * Replays the changelog conflicts of real merge commits with `mergeByName` and with `merge=union`.
 *
 *     bun bench/changelog.ts REPO… [--show]
 *
 * A result agrees with the recorded resolution if it has the same lines under the same headings, in any order. This
 * file finds the headings by itself. `--show` prints the lines in which a result of `mergeByName` differs.
 */
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import process from "node:process";
import { parseArgs } from "node:util";
import { isAgentqError } from "../src/errors.ts";
import { openRepository } from "../src/git/repository/repository.ts";
import { commitGraph, mergeBases } from "../src/merge/graph.ts";
import { isChangelog } from "../src/merge/names/changelog.ts";
import { byNameResolver } from "../src/merge/names/merge-by-name.ts";
import { mergeTexts } from "../src/merge/text/merge3.ts";
import { treePaths } from "../src/merge/tree-paths.ts";
import { groupBy } from "../src/platform/group-by.ts";

const { values, positionals } = parseArgs({
  options: { show: { type: "boolean" } },
  allowPositionals: true,
});
if (positionals.length === 0) {
  console.error("usage: bun bench/changelog.ts REPO… [--show]");
  process.exit(64);
}
const resolve = byNameResolver();
const labels = { ours: "", base: "", theirs: "" };

/** Each line that is not blank, behind the last heading that names a release and the last one of any kind. */
function placedLines(data: Uint8Array): string[] {
  const lines = Buffer.from(data).toString().split("\n").map((line) => line.trim());
  let [release, heading] = ["", ""];
  return lines.flatMap((line, i) => {
    if (line === "") return [];
    if (/^#+ /.test(line) || /^[-=~^]{3,}$/.test(lines[i + 1] ?? "")) heading = line;
    if (/\d\.\d|unreleased/i.test(heading)) release = heading;
    return `${release} > ${heading} > ${line}`;
  });
}

function differences(made: Uint8Array, recorded: Uint8Array): string[] {
  const counts = new Map<string, number>();
  for (const line of placedLines(made)) counts.set(line, (counts.get(line) ?? 0) + 1);
  for (const line of placedLines(recorded)) counts.set(line, (counts.get(line) ?? 0) - 1);
  return [...counts].flatMap(([line, count]) =>
    count === 0 ? [] : `${count > 0 ? "+" : "-"} ${line}`
  );
}

/** The entries that a result loses, doubles, restores or misplaces, as judged from the two sides alone. */
function damage(versions: readonly Uint8Array[], made: Uint8Array): string[] {
  const [base, left, right, merged] = [...versions, made].map((data) =>
    groupBy(placedLines(data).filter((line) => / > [-*+] /.test(line)), (line) => line)
  );
  return [...new Set([...left!.keys(), ...right!.keys(), ...merged!.keys()])].filter((line) => {
    const [b, l, r, m] = [base, left, right, merged].map((all) => all!.get(line)?.length ?? 0);
    return m !== (l === r ? l : l! + r! - b!);
  });
}

function replay(directory: string): Record<string, number> {
  const git = (...args: string[]): string[] =>
    execFileSync("git", ["-C", directory, ...args], { maxBuffer: 1 << 28, encoding: "utf8" }).split(
      "\n",
    ).filter(Boolean);
  const { objects } = openRepository(directory);
  const [graph, trees] = [commitGraph(objects), treePaths(objects)];
  const paths = git("ls-tree", "-r", "--name-only", "HEAD").filter(isChangelog);
  const counts = {
    conflicts: 0,
    resolved: 0,
    differs: 0,
    unionDiffers: 0,
    clean: 0,
    corrected: 0,
    damaged: 0,
    skipped: 0,
  };

  function compare(path: string, commit: string, ours: string, theirs: string): void {
    const at = (oid: string) => trees.at(graph.tree(oid), path);
    if (new Set([commit, ours, theirs].map((oid) => at(oid).oid)).size === 1) return;
    const bases = mergeBases(graph, ours, theirs);
    if (bases.length !== 1) return;
    const versions = [bases[0]!, ours, theirs, commit].map(at);
    if (versions.some(({ mode }) => mode === 0)) return;
    if (new Set(versions.slice(0, 3).map(({ oid }) => oid)).size < 3) return;
    const [base, left, right, recorded] = versions.map(({ oid }) => objects.read(oid).data);
    const texts = [base!, left!, right!] as const;
    const byLine = mergeTexts(...texts, { labels });
    const isClean = byLine.conflicts === 0;
    const made = isClean ? resolve.correct!(path, texts, byLine.data) : resolve(path, texts);
    const damaged = made === null ? [] : damage(texts, made);
    counts.damaged += damaged.length;
    for (const line of damaged) console.log(`damaged in ${commit}: ${line}`);
    if (isClean) {
      counts.clean++;
      counts.corrected += Number(made !== null);
      return;
    }
    counts.conflicts++;
    const union = mergeTexts(base!, left!, right!, { labels, favor: "both" }).data;
    counts.unionDiffers += Number(differences(union, recorded!).length > 0);
    if (made === null) return;
    const lines = differences(made, recorded!);
    counts.resolved++;
    counts.differs += Number(lines.length > 0);
    if (values.show && lines.length > 0) {
      console.log([`== ${directory} ${commit} ${path}`, ...lines].join("\n"));
    }
  }

  for (const line of git("rev-list", "--all", "--min-parents=2", "--max-parents=2", "--parents")) {
    try {
      for (const path of paths) compare(path, ...line.split(" ") as [string, string, string]);
    } catch (error) {
      if (!isAgentqError(error, "object-missing")) throw error;
      counts.skipped++;
    }
  }
  return counts;
}

console.table(Object.fromEntries(positionals.map((one) => [one, replay(one)])));
