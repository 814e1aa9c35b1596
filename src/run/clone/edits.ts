/** Measures what an agent has done to its clone. A clone that the agent has damaged gives no answer, and no error. */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../errors.ts";
import { readText } from "../../git/files.ts";
import { mergeBases } from "../../git/history/history.ts";
import { treeOf } from "../../git/objects/commit.ts";
import { pathFromBytes } from "../../git/paths/quote.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { findEdits } from "../../git/worktree/edits.ts";
import { headTree } from "../../git/worktree/status.ts";
import { listedPaths } from "../../merge/listed-paths.ts";
import { treePaths } from "../../merge/tree-paths.ts";
import { hash } from "../../platform/hash.ts";
import type { NewEvent, Report } from "../rules/events.ts";
import type { Job } from "../rules/fold.ts";
import { inClone } from "./clones.ts";

/** A larger file is compared by its size. */
const MAX_COMPARED_BYTES = 1024 * 1024;
const MAX_NEW_FILES = 100;

export interface Work {
  /** The tree of HEAD. */
  readonly tree: Oid;
  /** The edited paths, as byte strings. */
  readonly paths: readonly string[];
  /** It changes when HEAD or a file does. */
  readonly digest: string;
}

function reading<T>(clone: string, read: (opened: Repository) => T): T | undefined {
  // The search for the repository would go on in the folders above.
  return fs.existsSync(join(clone, ".git")) ? attempt(() => inClone(clone, read)) : undefined;
}

function contentOf(file: string): string | number | undefined {
  const stat = attempt(() => fs.lstatSync(file));
  if (!stat?.isFile() || stat.size > MAX_COMPARED_BYTES) return stat?.size;
  return hash("sha256", fs.readFileSync(file));
}

export const workIn = (clone: string): Work | undefined =>
  reading(clone, (opened) => {
    const paths = findEdits(opened, clone).paths.toSorted();
    const contents = paths.map((path) => contentOf(join(clone, pathFromBytes(path))));
    const digest = hash("sha256", JSON.stringify([opened.head().oid, paths, contents]));
    return { tree: headTree(opened), paths, digest };
  });

/** The commit of the branch on which the clone's work lies. An open merge brings the branch's files. */
export const baseOf = (clone: string, branch: string): Oid | null =>
  inClone(clone, ({ objects, refs, gitDir, head }) => {
    const [own, tip] = [head().oid, refs.get(`refs/remotes/origin/${branch}`)];
    if (!own || !tip) return null;
    const merged = readText(join(gitDir, "MERGE_HEAD"))?.trim().split("\n") ?? [];
    const bases = [...merged, own].flatMap((one) => mergeBases(objects, one, tip));
    return bases[0] ?? tip;
  });

interface Start {
  /** The work before it. */
  readonly before: Work | undefined;
  /** Takes the secrets out of a file's name. */
  redact(path: string): string;
}

/** Adds the files that one start of the agent has created to those of the starts before it. */
function newFilesIn(
  clone: string,
  known: readonly string[],
  { before, redact }: Start,
  after?: Work,
): string[] {
  if (before === undefined || after === undefined) return [...known];
  const added = reading(clone, ({ objects, refs }) => {
    const trees = treePaths(objects);
    // The agent may have fetched the files of other jobs.
    const fetched = refs.list("refs/remotes/origin/")
      .map(({ oid }) => treeOf(objects, oid));
    const isIn = (tree: Oid, path: string): boolean => trees.at(tree, path).mode !== 0;
    const committed = listedPaths(objects, before.tree, after.tree)
      .filter((path) => !fetched.some((tree) => isIn(tree, path)));
    // A repair begins with the files that its merge has brought.
    const found = new Set(before.paths);
    const edited = after.paths.filter((path) => !isIn(after.tree, path) && !found.has(path));
    return [...committed, ...edited].filter((path) => !isIn(before.tree, path)).map(pathFromBytes);
  });
  const exists = (path: string) => attempt(() => fs.lstatSync(join(clone, path)));
  // A redacted name cannot be looked up, so it stays.
  const kept = known.filter((path) => path.includes("…") || exists(path));
  const created = (added ?? []).filter(exists).map((path) => redact(path));
  return [...new Set([...kept, ...created])].sort().slice(0, MAX_NEW_FILES);
}

/** The event that ends the job's open start. After a crash, nobody knows how the `start` began. */
export function endOfStart(job: Job, report: Report, start?: Start): NewEvent {
  const after = workIn(job.clone!);
  const newFiles = start ? newFilesIn(job.clone!, job.newFiles, start, after) : [...job.newFiles];
  return { type: "ended", report, changed: after?.digest !== job.digest, newFiles };
}

export const endOfCrash = (job: Job): NewEvent => endOfStart(job, { outcome: { kind: "crashed" } });
