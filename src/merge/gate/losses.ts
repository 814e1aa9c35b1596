/** Rules 2 to 4 on one file: its lines, its mode, or its whole content if that is not text. */
import { type File, isRegular, type Version } from "../entry.ts";
import { condense, type Condensed } from "./condense.ts";
import type { Files } from "./files.ts";
import type { DiffHunk } from "./finding.ts";
import { droppedEdits, keepsAddition, type MergedTexts } from "./hunks.ts";
import { compareTexts, type Edit, editBetween, type Range, type Text } from "./lines.ts";

export interface MergedFile {
  readonly base: Version;
  /** The side whose change is looked for. */
  readonly side: Version;
  readonly other: Version;
  readonly result: File;
  /** What later commits made of `result`. */
  readonly latest: File;
  readonly isOwn?: MergedTexts["isOwn"];
}

export interface Loss {
  readonly rule: 2 | 3 | 4 | 6;
  readonly kind: "lines" | "mode" | "content";
  /** Null unless `kind` is "lines". */
  readonly hunk: DiffHunk | null;
  /** For lines under rules 2 to 4: the lines of the base that the hunk of the merge covers. */
  readonly origin?: Range;
  /** What later commits did. `superseded`: they changed this place without bringing the change back. */
  readonly state: "standing" | "superseded" | "restored";
}

/** @returns the changes of `side` that are dropped, and whether any part of its changes is kept */
export function lossesIn(files: Files, file: MergedFile): { losses: Loss[]; keepsSome: boolean } {
  const { base, side, other, result, latest } = file;
  const losses: Loss[] = [];
  let keepsSome = false;
  if ([base, side, other].every(({ mode }) => isRegular(mode)) && side.mode !== other.mode) {
    const state = latest.mode === base.mode ? "standing" : "restored";
    if (other.mode !== base.mode || result.mode !== base.mode) keepsSome = true;
    else losses.push({ rule: 2, kind: "mode", hunk: null, state });
  }
  if (side.oid === base.oid || side.oid === other.oid) return { losses, keepsSome };

  const versions = [base, side, other, result, latest];
  const byOid = new Map([...new Map(versions.map((version) => [version.oid, version]))]
    .map(([oid, version]) => [oid, files.text(version)]));
  const contents = versions.map(({ oid }) => byOid.get(oid) ?? null);
  if (contents.slice(0, 4).every((content) => content !== null)) {
    const lines = lineLosses(file, contents.map((content) => content ?? new Uint8Array(0)));
    // An empty file has no lines, but adding or deleting it is a change.
    if (lines.total > 0 || (side.mode === 0) === (base.mode === 0) || other.oid !== base.oid) {
      return { losses: losses.concat(lines.losses), keepsSome: keepsSome || lines.keepsSome };
    }
  }
  if (result.oid !== other.oid) return { losses, keepsSome: true };
  const rule = other.oid === base.oid ? 2 : 4;
  const state = stateOf(latest.oid === side.oid, latest.oid !== result.oid);
  losses.push({ rule, kind: "content", hunk: null, state });
  return { losses, keepsSome };
}

const stateOf = (isRestored: boolean, isChanged: boolean): Loss["state"] =>
  isRestored ? "restored" : isChanged ? "superseded" : "standing";

function lineLosses(
  file: MergedFile,
  contents: readonly Uint8Array[],
): { losses: Loss[]; total: number; keepsSome: boolean } {
  // The resolution of a conflict is judged by all lines of the file, and other edits by those around them.
  const versions: Condensed[] = file.other.oid === file.base.oid
    ? condense(contents)
    : contents.map((data) => ({ data, lineInFile: (line) => line }));
  const [inBase, inLatest] = [versions[0]!.lineInFile, versions[4]!.lineInFile];
  const comparison = compareTexts(versions.map(({ data }) => data));
  const [base, side, other, result, latest] = comparison.texts as [Text, Text, Text, Text, Text];
  const { dropped, total } = droppedEdits(comparison, {
    base,
    side,
    other,
    result,
    isOwn: file.isOwn,
  });
  let later: Edit | undefined;
  const losses = dropped.map(({ rule, origin, place, added, removed }): Loss => {
    const { inserted, deleted, follow } = later ??= editBetween(comparison, result, latest);
    const isRestored = added.every((line) => inserted[side.ids[line]!]! > 0) &&
      removed.every((line) => deleted[other.ids[line]!]! > 0);
    const { from, to, isChanged } = follow(place);
    const first = Math.max(1, inLatest(Math.min(from, latest.ids.length - 1)) + 1);
    const hunk: DiffHunk = {
      path: file.latest.path,
      region: file.latest.mode === 0
        ? null
        : { first, last: Math.max(first, inLatest(to - 1) + 1) },
      lines: [
        ...added.map((line) => ({ sign: "-" as const, text: side.source(line) })),
        ...removed.map((line) => ({ sign: "+" as const, text: other.source(line) })),
      ],
    };
    const inFile = { from: inBase(origin.from), to: inBase(origin.to) };
    return { rule, kind: "lines", hunk, origin: inFile, state: stateOf(isRestored, isChanged) };
  });
  const keepsSome = dropped.length < total ||
    file.other.oid === file.base.oid && keepsAddition(comparison, base, side, result);
  return { losses, total, keepsSome };
}
