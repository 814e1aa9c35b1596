/** What a diff takes away from the branch. */
import { Buffer } from "node:buffer";
import { groupBy } from "../../../platform/group-by.ts";
import { partsOf } from "./patch-parts.ts";
import type { DiffDocument } from "./schemas.ts";

export interface Diff {
  readonly files: DiffDocument["files"];
  /** One for each file. */
  readonly parts: readonly Uint8Array[];
}

/** The lines of the branch that a diff removes, for each file that it changes. */
function removedLines({ files, parts }: Diff): Map<string, string[]> {
  const partOf = partsOf(Buffer.concat(parts).toString());
  return new Map(files.map(({ path }) => {
    const hunks = partOf(path).split(/^@@.*$/m).slice(1);
    return [path, hunks.flatMap((hunk) => hunk.match(/^-.*$/gm) ?? [])];
  }));
}

/** The files of the branch that the failed version had left alone, or of which it had kept a line that is now gone. */
export function changedSince(failed: Diff, last: Diff): string[] {
  const [before, after] = [removedLines(failed), removedLines(last)];
  return last.files.filter(({ path, status }) => {
    if (status === "added") return false;
    const known = before.has(path) ? new Set(before.get(path)) : null;
    return known === null || after.get(path)!.some((line) => !known.has(line));
  }).map(({ path }) => path);
}

/** The deleted files, except for those whose blob is that of an added file. Nothing tells one empty file from another. */
export function deletedIn({ files, parts }: Diff): string[] {
  const partOf = partsOf(Buffer.concat(parts).toString());
  const blobsOf = (path: string) => /\nindex (\w+)\.\.(\w+)/.exec(partOf(path));
  const newFiles = files.filter(({ status, added, binary }) =>
    status === "added" && (added > 0 || binary)
  );
  const unpaired = groupBy(newFiles, ({ path }) => blobsOf(path)?.[2]);
  return files.filter(({ path, status }) => {
    if (status !== "deleted") return false;
    const blob = blobsOf(path)?.[1];
    const renamed = blob === undefined ? undefined : unpaired.get(blob)?.pop();
    return renamed === undefined;
  }).map(({ path }) => path);
}
