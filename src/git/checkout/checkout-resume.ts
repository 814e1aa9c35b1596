/**
 * Keeps the files that an interrupted checkout wrote, although they are in no index.
 *
 * A marker stands from before the first write until a checkout is complete. A file is kept only if its content and
 * permissions are right, because it may be half written. It must also be no older than the marker: a build cache
 * could take an older file, which a check left there, for unchanged.
 */
import fs from "node:fs";
import { join } from "node:path";
import { writingTo } from "../../platform/fs/durable.ts";
import { UNKNOWN_STAT } from "../index/file-stat.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { compareFile, type FileComparison } from "../worktree/file-compare.ts";
import { type CheckoutPlan, newEntry } from "./checkout-plan.ts";

const markerOf = (gitDir: string): string => join(gitDir, "agentq-writing");
const beganAt = (gitDir: string): number | undefined =>
  fs.lstatSync(markerOf(gitDir), { throwIfNoEntry: false })?.ctimeMs;

export function beginWriting(gitDir: string): void {
  if (beganAt(gitDir) !== undefined) return;
  writingTo(markerOf(gitDir), () => fs.writeFileSync(markerOf(gitDir), "", { flag: "wx" }));
}

export function endWriting(gitDir: string): void {
  writingTo(markerOf(gitDir), () => fs.rmSync(markerOf(gitDir), { force: true, recursive: true }));
}

/** Takes the files that are already written out of the plan's writes. */
export async function keepWritten(
  gitDir: string,
  context: FileComparison,
  leaves: readonly TreeLeaf[],
  plan: CheckoutPlan,
  pause: () => Promise<void> | undefined,
): Promise<void> {
  const began = beganAt(gitDir);
  if (began === undefined) return;
  for (const at of plan.writes.splice(0)) {
    const leaf = leaves[at]!;
    const found = context.files.glance(leaf.path);
    const compared = found !== null && found.mtimeMs >= began
      ? compareFile(context, newEntry(leaf, UNKNOWN_STAT))
      : null;
    if (compared?.state === "same" && compared.stat !== null) {
      plan.entries[at] = newEntry(leaf, compared.stat);
      plan.kept++;
    } else plan.writes.push(at);
    const waiting = pause();
    if (waiting) await waiting;
  }
}
