/**
 * One path of a merge commit that isn't what merging its parents gives: was work lost there?
 *
 * ```text
 *  conflict markers in it ────────────────────────────────▶ lost
 *  gone, though a side changed or added it ───────────────▶ lost, unless it stands under another name
 *  back, though a side deleted it ────────────────────────▶ lost
 *  one side's version whole, the other's change in it not ▶ lost
 *  a side's change neither there nor adapted ─────────────▶ lost
 *  anything else (adapted, reformatted, more than asked) ─▶ kept
 * ```
 */
import { isRegular, sameVersion, type Version } from "../entry.ts";
import { unformatted } from "./contains.ts";
import { findContentLoss, findOverwritten } from "./content.ts";
import { findCopied } from "./copied.ts";
import { type Loss, lossAt, type Lost, type PathContext, type PathVersions } from "./loss.ts";
import { newMarkers, newMarkerSets, withoutUnderlines } from "./markers.ts";
import { BARELY, readTexts, textOf } from "./texts.ts";
import { prepare } from "./prepared.ts";
import { wordsKept } from "./survival.ts";
import { findTorn, isCutShort } from "./torn.ts";
import { type KnownCounts, shared, wordCounts } from "./words.ts";
import { atOnce, type Steps } from "../steps.ts";

/** A file that has so much of the words of an old one, and that one of its, is the same file. */
const MOSTLY = 0.75;

/** What was lost at this path, or null. */
export const findLoss = (context: PathContext, versions: PathVersions): Loss | null =>
  atOnce(lossSteps(context, versions));

/** The same, left off now and then. */
export function* lossSteps(context: PathContext, versions: PathVersions): Steps<Loss | null> {
  const { base, ours, theirs, expected, result, conflicted } = versions;
  const lost = lossAt(versions);

  if (result.mode === 0) return findRemoval(context, versions, lost);

  const deletedBy = base.mode === 0 ? 0 : ours.mode === 0 ? 1 : theirs.mode === 0 ? 2 : 0;
  if (deletedBy !== 0) {
    const kept = deletedBy === 1 ? theirs : ours;
    if (conflicted || expected.mode !== 0) {
      const isChanged = kept.mode !== 0 && kept.oid !== base.oid;
      if (isChanged && result.oid === base.oid) {
        return lost("whole", deletedBy === 1 ? 2 : 1, "has the old content");
      }
      // Of modify/delete either answer overrules a side, and `git add -A` gives this one unasked.
      return markersIn(context, versions, lost) ?? findTorn(context.db, versions, lost) ??
        (conflicted && isSame(context, result, kept) && !isStub(context, kept, base)
          ? lost("back", deletedBy, "was deleted there and is kept as the other side changed it")
          : null);
    }
    return isSame(context, result, base) || isSame(context, result, kept)
      ? lost("back", deletedBy, "was deleted there and is back in the merge")
      : markersInNew(context, versions, lost);
  }
  if (!conflicted && expected.mode === 0) return markersInNew(context, versions, lost);

  const marked = markersIn(context, versions, lost);
  if (marked) return marked;
  const mode = findModeLoss(versions, lost);
  if (mode) return mode;
  if (base.mode !== 0 && sameVersion(ours, theirs) && sameVersion(base, ours)) {
    return findOverwritten(context, versions, lost) ?? findTorn(context.db, versions, lost);
  }

  const found = (yield* findContentLoss(context, versions, lost)) ??
    findCopied(context, versions, lost);
  if (!found) return findTorn(context.db, versions, lost);
  const isOfBoth = conflicted || new Set([base.oid, ours.oid, theirs.oid]).size === 3;
  const isNobodys = [base, ours, theirs].every(({ oid }) => oid !== result.oid);
  if (isOfBoth && isNobodys && textOf(context.db, result)?.length === 0) {
    return { ...lost("text", 0, "is empty, though both sides changed it"), isTorn: true };
  }
  const isTorn = isOfBoth && isCutShort(context.db, versions, lost);
  return isTorn ? { ...found, isTorn } : found;
}

/** Whether a file that is back is that old one: as it was, laid out anew, or with little changed. */
export function isSame({ db }: Pick<PathContext, "db">, result: Version, old: Version): boolean {
  if (sameVersion(result, old)) return true;
  if (old.mode === 0) return false;
  if (result.oid === old.oid) return true;
  const texts = readTexts(db, [result, old]);
  if (!texts) return false;
  const [now, before] = texts.map(wordCounts) as [KnownCounts, KnownCounts];
  return [shared(before, now), shared(now, before)].every(({ found, total }) =>
    total > 0 && found >= total * MOSTLY
  );
}

/** Whether a file is a short stand-in for the old one, which is gone as the deleting side wanted. */
function isStub({ db }: PathContext, file: Version, old: Version): boolean {
  const [now, before] = readTexts(db, [file, old]) ?? [];
  if (!now || !before || now.length * 2 > before.length) return false;
  const { found, total } = shared(wordCounts(now), wordCounts(before));
  return found * 2 < total;
}

/** The path is in no directory of the result. */
function findRemoval(context: PathContext, versions: PathVersions, lost: Lost): Loss | null {
  const { base, ours, theirs, expected, conflicted } = versions;
  if (expected.mode === 0 && !conflicted) return null;
  const changed = (side: Version): boolean => side.mode !== 0 && !sameVersion(side, base);
  for (const [parent, side, other] of [[2, theirs, ours], [1, ours, theirs]] as const) {
    if (!changed(side)) continue;
    if (base.mode === 0) {
      return lost("missing", parent, "was added there and is missing in the merge");
    }
    if (other.mode === 0 && conflicted) {
      const texts = readTexts(context.db, [base, side]);
      const isFormatted = texts && side.mode === base.mode &&
        unformatted(texts[0]!) === unformatted(texts[1]!);
      if (isFormatted) return null;
      const kept = texts && wordsKept({
        base: texts[0]!,
        side: texts[1]!,
        other: texts[0]!,
        result: texts[0]!,
        elsewhere: context.elsewhere,
        prepared: prepare(texts),
      });
      if (kept !== null && kept >= BARELY) return null;
      return lost("missing", parent, "was changed there and is deleted in the merge");
    }
    return lost("missing", parent, "was changed there and is missing in the merge");
  }
  if (expected.mode === 0) return null;
  // Deleted by one side and only renamed by the other: no content is lost.
  if (conflicted && base.mode !== 0 && (ours.mode === 0) !== (theirs.mode === 0)) return null;
  if (ours.mode === 0 && theirs.mode === 0) {
    // A name that exists only because merging moved a file out of another's way.
    return lost("missing", 0, "was moved aside by merging and is missing in the merge");
  }
  return lost("missing", 0, "was deleted by neither side and is missing in the merge");
}

function markersIn(context: PathContext, versions: PathVersions, lost: Lost): Loss | null {
  const { result, conflicted, base, ours, theirs, markerSize } = versions;
  if (!isRegular(result.mode)) return null;
  // A stray NUL in what was text hides no markers.
  const data = textOf(context.db, result) ??
    (readTexts(context.db, [ours, theirs]) && context.db.read(result.oid).data);
  if (data === null) return null;
  const sources = contents(context, [base, ours, theirs]);
  const lines = withoutUnderlines(
    versions.path,
    data,
    newMarkers(data, sources, markerSize, conflicted),
  );
  lines.push(...newMarkerSets(data, () => sources, markerSize).flat());
  return lines.length > 0 ? marked(lines, lost) : null;
}

/** A file that the merge itself puts in: often a copy of a marked one, left over from settling it. */
function markersInNew(context: PathContext, versions: PathVersions, lost: Lost): Loss | null {
  const data = textOf(context.db, versions.result);
  if (data === null) return null;
  const lines = newMarkerSets(
    data,
    () => contents(context, context.parents()),
    versions.markerSize,
  ).flat();
  return lines.length > 0 ? marked(lines, lost) : null;
}

function contents({ db }: PathContext, versions: readonly Version[]): Uint8Array[] {
  return versions.map((version) => textOf(db, version)).filter((text) => text !== null);
}

function marked(lines: readonly number[], lost: Lost): Loss {
  const [first, last] = lines.reduce(
    ([low, high], line) => [Math.min(low, line), Math.max(high, line)],
    [Infinity, 0],
  );
  return lost("markers", 0, "has conflict markers", { regions: [`${first}-${last}`] });
}

function findModeLoss(versions: PathVersions, lost: Lost): Loss | null {
  const { base, ours, theirs, expected, result, conflicted } = versions;
  const differs = (side: Version): boolean => side.mode !== 0 && side.mode !== base.mode;
  if (base.mode !== 0 && !differs(ours) && !differs(theirs) && result.mode !== base.mode) {
    const parents = ([[1, ours], [2, theirs]] as const).filter(([, { oid }]) => oid !== base.oid);
    const what = isRegular(base.mode) && isRegular(result.mode)
      ? `has the mode ${result.mode.toString(8)} instead of ${base.mode.toString(8)}`
      : "is of another type";
    return lost(
      "mode",
      parents.length === 1 ? parents[0]![0] : 0,
      `${what}, which neither side made`,
    );
  }
  // Added: by one side, or by both alike. Else there is no saying which mode was meant.
  const before = base.mode !== 0 ? base.mode : conflicted ? result.mode : 0;
  for (const [parent, side, other] of [[2, theirs, ours], [1, ours, theirs]] as const) {
    if (side.mode === 0 || side.mode === before || side.mode === result.mode) continue;
    if (other.mode !== base.mode && other.mode !== side.mode) continue;
    // A third mode is someone's answer, unless merging the modes was no question.
    if (base.mode !== 0 && result.mode !== base.mode && expected.mode !== side.mode) continue;
    return isRegular(side.mode) && isRegular(result.mode)
      ? lost(
        "mode",
        parent,
        `has the mode ${result.mode.toString(8)} instead of ${side.mode.toString(8)}`,
      )
      : lost("mode", parent, "is of another type there");
  }
  return null;
}
