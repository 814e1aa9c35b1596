/** The versions of a generated file that has a conflict, and what its generator is given to start from. */
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import type { ObjectDatabase, ObjectReader } from "../../../git/types.ts";
import { type LostEdit, lostEdits } from "../../../merge/lost-edits.ts";
import { mergeTexts } from "../../../merge/text/merge3.ts";
import { looksBinary } from "../../../merge/tree/content.ts";
import { groupBy } from "../../../platform/group-by.ts";
import { quietly } from "../../../platform/quietly.ts";

/** A version is undefined if that side lacks the file. */
export interface GeneratedConflict {
  /** A byte string. */
  readonly path: string;
  readonly base: IndexEntry | undefined;
  readonly branch: IndexEntry | undefined;
  readonly ticket: IndexEntry | undefined;
}

export type Side = "branch" | "ticket";

/** A generator keeps most of what it is given, so the input decides whose locked versions survive. */
export interface StartingPoint {
  /** The side that is taken wherever the two conflict. */
  readonly prefers: Side;
  /** Whether the other side's hunks are kept where they merge cleanly. */
  readonly isMerged: boolean;
}

/** In the order in which they are tried. The last one is always a valid file. */
export const STARTING_POINTS: readonly StartingPoint[] = [
  { prefers: "branch", isMerged: true },
  { prefers: "ticket", isMerged: true },
  { prefers: "branch", isMerged: false },
];

const LABELS = { ours: "", base: "", theirs: "" };
const EMPTY = new Uint8Array(0);

/** The conflicts of an index. The branch is "theirs" after a merge, but "ours" after a rebuild by 0.4. */
export function conflictsOf(
  entries: readonly IndexEntry[],
  isRebuild: boolean,
): GeneratedConflict[] {
  const unmerged = groupBy(entries.filter(({ stage }) => stage > 0), ({ path }) => path);
  return [...unmerged].map(([path, stages]) => {
    const [base, ours, theirs] = [1, 2, 3].map((n) => stages.find(({ stage }) => stage === n));
    return { path, base, branch: isRebuild ? ours : theirs, ticket: isRebuild ? theirs : ours };
  });
}

/** Stores the file that the generator starts from. Undefined if it starts without one. */
export function startingFile(
  objects: ObjectDatabase,
  conflict: GeneratedConflict,
  { prefers, isMerged }: StartingPoint,
): IndexEntry | undefined {
  const { path, base, branch, ticket } = conflict;
  const preferred = conflict[prefers];
  if (!isMerged || !base || !branch || !ticket || !isText(objects, conflict)) return preferred;
  const [old, ours, theirs] = [base, branch, ticket].map((one) => contentOf(objects, one));
  const favor = prefers === "branch" ? "ours" : "theirs";
  const { data } = mergeTexts(old!, ours!, theirs!, { labels: LABELS, favor });
  // npm silently discards a lock file that it cannot parse, and then updates every dependency.
  if (path.endsWith(".json") && !isJson(data)) return preferred;
  return { ...preferred!, oid: objects.write("blob", data) };
}

/** Whether the file's edits can be compared by line. */
export function isText(
  objects: ObjectReader,
  { base, branch, ticket }: GeneratedConflict,
): boolean {
  return [base, branch, ticket].every((one) =>
    one === undefined || isFileMode(one.mode) && !looksBinary(contentOf(objects, one))
  );
}

/** The edits of one side that the generator's output lacks. */
export function editsLostBy(
  objects: ObjectReader,
  conflict: GeneratedConflict,
  side: Side,
  { input, output }: Record<"input" | "output", IndexEntry | undefined>,
): LostEdit[] {
  if (!isText(objects, conflict)) return [];
  return lostEdits({
    base: contentOf(objects, conflict.base),
    side: contentOf(objects, conflict[side]),
    other: contentOf(objects, conflict[side === "ticket" ? "branch" : "ticket"]),
    input: contentOf(objects, input),
    output: contentOf(objects, output),
  });
}

const contentOf = (objects: ObjectReader, entry: IndexEntry | undefined): Uint8Array =>
  entry === undefined ? EMPTY : objects.read(entry.oid).data;

const isJson = (data: Uint8Array): boolean =>
  quietly(() => JSON.parse(new TextDecoder().decode(data)));
