/** The terms that the steps of a tree merge share. All paths and labels are byte strings. */
import type { ObjectDatabase, Oid } from "../../git/types.ts";
import type { Version } from "../entry.ts";
import type { TreePaths } from "../tree-paths.ts";
import type { ConflictType, MergeOptions } from "../types.ts";

export type Side = "ours" | "theirs";

export const SIDES: readonly Side[] = ["ours", "theirs"];

export const opposite = (side: Side): Side => side === "ours" ? "theirs" : "ours";

export type BySide<T> = Readonly<Record<Side, T>>;

/** One value for each input of the merge. */
export type Three<T> = Readonly<Record<"base" | Side, T>>;

export function mapThree<T, U>({ base, ours, theirs }: Three<T>, map: (value: T) => U): Three<U> {
  return { base: map(base), ours: map(ours), theirs: map(theirs) };
}

/** The three-way rule: the value of the side that changed it. Undefined if both did, differently. */
export function mergeValues<T>({ base, ours, theirs }: Three<T>): T | undefined {
  if (ours === theirs || theirs === base) return ours;
  return ours === base ? theirs : undefined;
}

/** The inputs of one merge of three trees. */
export interface MergeJob {
  readonly db: ObjectDatabase;
  readonly trees: TreePaths;
  readonly roots: Three<Oid>;
  readonly labels: Three<string>;
  readonly options: MergeOptions;
  /** 0 for the requested merge, 1 for a merge of its merge bases, and so on. */
  readonly depth: number;
}

/** A reason why the merge is not clean. */
export interface Problem {
  readonly type: ConflictType;
  readonly message: string;
  readonly reason?: string;
}

/** What the merge decided for one path. */
export interface Outcome {
  readonly path: string;
  /** What the merged tree holds there. */
  readonly version: Version;
  /** The side that has a file at this path. If both have, it is ours. */
  readonly side: Side;
  /** The versions that it was made from. After a conflict they are the stages of the index. */
  readonly inputs: Three<Version>;
  /** The first one gives the conflict its type. */
  readonly problems: readonly Problem[];
  /** The line ranges of the conflict markers in `version`. */
  readonly regions?: readonly string[];
  /** Another kind of file keeps the path, so this one needs a new name. */
  readonly isDisplaced?: boolean;
}
