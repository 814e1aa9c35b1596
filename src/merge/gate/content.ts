/** Whether a path's content, there as a file of the right type, lacks what a side did to it. */
import { Buffer } from "node:buffer";
import { isRegular, isSubmodule } from "../entry.ts";
import { abridge, editedParts } from "./abridged.ts";
import { withAdapted } from "./adapted.ts";
import { compareTokens } from "./by-tokens.ts";
import { isMergedByWords } from "./by-words.ts";
import { isMergedByLetters } from "./contains.ts";
import { cutsOf, type Merged, mergedText } from "./cuts.ts";
import { withoutCommented } from "./commented.ts";
import { inUtf8 } from "./encoding.ts";
import type { Loss, Lost, PathContext, PathVersions } from "./loss.ts";
import { withoutNewRemarks } from "./new-remarks.ts";
import { isNumberedOn } from "./numbers.ts";
import { findOneSided } from "./one-side.ts";
import { type PathTexts, prepare, withoutBlanks } from "./prepared.ts";
import { withoutPutAgain } from "./put-again.ts";
import { isMergedAndFormatted, skeleton } from "./reformatted.ts";
import { rejoined, respelled, withSortedImports } from "./spelling.ts";
import { withoutSubstituted } from "./substituted.ts";
import { BARELY, findAgreedLoss, findTextLoss, ranges, readTexts, textOf } from "./texts.ts";
import { shared, wordCounts } from "./words.ts";
import type { Steps } from "../steps.ts";

export function* findContentLoss(
  context: PathContext,
  versions: PathVersions,
  lost: Lost,
): Steps<Loss | null> {
  const { base, ours, theirs, expected, result } = versions;
  const whole = readTexts(context.db, [base, ours, theirs, result]);
  if (!whole) return findOpaqueLoss(versions, lost);
  const merged = textOf(context.db, expected);
  const abridged = yield* abridge([...whole, merged ?? whole[0]!]);
  if (abridged === null) {
    const isReindented = merged &&
      Buffer.compare(withoutBlanks(merged), withoutBlanks(whole[3]!)) === 0;
    return isReindented ? null : findOpaqueLoss(versions, lost) ??
      {
        ...lost("whole", 0, "differs from what merging gives in too many lines to be judged"),
        isUnjudged: true,
      };
  }
  const { renumber } = abridged;
  const texts = /\.(?:tsv|tab)$/i.test(versions.path)
    ? abridged.texts.map(withBars)
    : abridged.texts;
  const found = yield* findLossOfText(
    context,
    versions,
    texts.slice(0, 4),
    merged && texts[4]!,
    lost,
  );
  if (found && versions.conflicted) {
    const sorted = texts.map(withSortedImports);
    const isOfOrder = sorted.some((text, i) => text !== texts[i]) &&
      !(yield* findLossOfText(context, versions, sorted.slice(0, 4), merged && sorted[4]!, lost));
    if (isOfOrder) return null;
    const undone = versions.isPartial ? null : withoutSubstituted(texts.slice(0, 4));
    if (undone && !(yield* findLossOfText(context, versions, undone, null, lost))) return null;
  }
  return found && renumber(found);
}

/** In a table tabs aren't blanks: they say which column a value is in. */
const withBars = (text: Uint8Array): Uint8Array => text.map((byte) => byte === 9 ? 124 : byte);

/** @param texts base, ours, theirs and the result */
function* findLossOfText(
  context: PathContext,
  versions: PathVersions,
  texts: readonly Uint8Array[],
  merged: Uint8Array | null,
  lost: Lost,
): Steps<Loss | null> {
  const { isPartial } = versions;
  const found = (yield* findLossOfWords(context, versions, texts, merged, lost)) ??
    (isPartial ? null : yield* findOneSided(context, texts, lost));
  const byTokens = isPartial ? null : yield* compareTokens(context, versions.path, texts, lost);
  if (byTokens === "whole") return null;
  if ((found ?? byTokens) && merged && versions.conflicted && !isPartial) {
    const parts = yield* editedParts([...texts, merged]);
    if (parts.length > 0 && parts.every((part) => isMergedByLetters(part.slice(0, 4)))) return null;
  }
  if (byTokens !== null) return found ?? byTokens;
  if (found === null) return null;
  const plain = texts.map((text) => rejoined(versions.path, text));
  return (yield* isMergedAndFormatted(plain)) ? null : found;
}

/** @param texts base, ours, theirs and the result */
function* findLossOfWords(
  context: PathContext,
  versions: PathVersions,
  texts: readonly Uint8Array[],
  merged: Uint8Array | null,
  lost: Lost,
): Steps<Loss | null> {
  const { path, base, ours, theirs, result } = versions;
  const found = yield* findLossIn(context, versions, texts, merged, lost);
  // Only a merge that wrote something itself can have joined both edits of a line, or run a formatter.
  if (!found || [base, ours, theirs].some(({ oid }) => oid === result.oid)) return found;
  if (versions.conflicted && isMergedByWords(texts)) return null;
  const hasAll = merged && skeleton(rejoined(path, merged)) === skeleton(rejoined(path, texts[3]!));
  const spell = hasAll ? rejoined : respelled;
  const plain = texts.map((text) => spell(path, text));
  if (plain.every((text, i) => text === texts[i])) return found;
  return (yield* findLossIn(context, versions, plain, merged && spell(path, merged), lost)) &&
    found;
}

/** @param texts base, ours, theirs and the result */
function* findLossIn(
  context: PathContext,
  versions: PathVersions,
  texts: readonly Uint8Array[],
  expected: Uint8Array | null,
  lost: Lost,
): Steps<Loss | null> {
  const [one, two, three, four] = texts as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const raw = { base: one, ours: two, theirs: three, result: four };
  const decoded = inUtf8(raw);
  const code = yield* withoutCommented(withoutNewRemarks(decoded ?? raw));
  const merged = versions.conflicted || decoded
    ? mergedText(code.base, code.ours, code.theirs)
    : expected;
  if (!merged) return yield* findLineLoss(context, versions, code, null, lost);
  const given = merged instanceof Uint8Array ? { text: merged } : merged;
  yield;
  const all = withoutPutAgain(code, given);
  yield;
  const found = yield* findLineLoss(context, versions, all, given, lost);
  const adapted = found && withAdapted({ ...all, merged: given });
  if (!adapted) return found;
  yield;
  return (yield* findLineLoss(context, versions, adapted, adapted.merged, lost)) && found;
}

/** What has no lines: nothing but the whole of it can be compared. */
function findOpaqueLoss(
  { base, ours, theirs, expected, result, conflicted }: PathVersions,
  lost: Lost,
): Loss | null {
  const kinds = [ours, theirs, result, ...base.mode === 0 ? [] : [base]];
  if (conflicted && kinds.every(({ mode }) => isSubmodule(mode))) {
    if (ours.oid === theirs.oid || [ours.oid, theirs.oid].includes(base.oid)) return null;
    if (result.oid === base.oid) {
      return lost("whole", 0, "has the old commit, which both sides changed");
    }
    // `git add -A` takes whatever is checked out. Only the submodule's history could clear it, and a lander hasn't got that.
    const overruled = result.oid === ours.oid ? 2 : result.oid === theirs.oid ? 1 : 0;
    return overruled === 0 ? null : lost(
      "whole",
      overruled,
      "is a submodule at the other side's commit; if that contains this side's, declare it",
    );
  }
  const isOld = base.mode !== 0 && result.oid === base.oid;
  if (isOld && conflicted && ours.oid !== base.oid && theirs.oid !== base.oid) {
    return lost("whole", 0, "has the old content, which both sides changed");
  }
  for (const [parent, side, other] of [[2, theirs, ours], [1, ours, theirs]] as const) {
    if (side.mode === 0 || side.oid === base.oid || side.oid === result.oid) continue;
    const alone = other.oid === base.oid || other.oid === side.oid;
    const stale = alone ? base : other;
    if (result.oid === stale.oid && (conflicted || result.oid !== expected.oid)) {
      return lost(
        "whole",
        parent,
        alone ? "has the old content" : "has the other side's content whole",
      );
    }
    // What has no lines can't be adapted line by line: without a conflict it is what merging gives.
    if (!conflicted && result.oid !== expected.oid) {
      return lost("whole", parent, "has other content than merging gives");
    }
  }
  return null;
}

function* findLineLoss(
  context: PathContext,
  { base, ours, theirs, result, conflicted, isPartial }: PathVersions,
  texts: PathTexts,
  merged: Merged | null,
  lost: Lost,
): Steps<Loss | null> {
  const prepared = prepare([texts.base, texts.ours, texts.theirs, texts.result]);
  for (const [parent, side, other] of [[2, theirs, ours], [1, ours, theirs]] as const) {
    if (side.mode === 0 || side.oid === base.oid || side.oid === result.oid) continue;
    const alone = other.oid === base.oid || other.oid === side.oid;
    if (ours.oid === theirs.oid && isNumberedOn(texts.base, texts.ours, texts.result)) continue;
    const found = yield* findTextLoss(
      {
        base: texts.base,
        side: parent === 1 ? texts.ours : texts.theirs,
        other: alone ? texts.base : parent === 1 ? texts.theirs : texts.ours,
        result: texts.result,
        // Where the file is as it was, its lines belong here, whatever other file has them too.
        elsewhere: alone && !conflicted && result.oid === base.oid
          ? () => new Map()
          : context.elsewhere,
        ...context.written && { written: () => context.written!() },
        prepared,
      },
      conflicted,
      result.oid === (alone ? base : other).oid,
    );
    if (found) return lost("text", parent, found.what, found);
  }
  if (isPartial) return null;
  const undone = ours.oid === theirs.oid ? null : yield* findAgreedLoss({
    base: texts.base,
    side: texts.theirs,
    other: texts.ours,
    result: texts.result,
    elsewhere: context.elsewhere,
    prepared,
  });
  if (undone) return lost("text", 2, undone.what, undone);
  if (!merged) return null;
  const cuts = yield* cutsOf(
    { ...merged, sides: [texts.base, texts.ours, texts.theirs] },
    texts.result,
    () => context.elsewhere(),
  );
  if (cuts.length === 0) return null;
  const what = conflicted
    ? "lacks lines that merging gives beside what was in conflict"
    : `lacks ${ranges(cuts)} of what merging gives`;
  const places = cuts.map(({ place }) => place);
  return lost("text", 0, what, { places, text: cuts.flatMap(({ text }) => text) });
}

/** Neither side touched it: adapting it to the rest is part of merging, replacing it is not. */
export function findOverwritten(
  context: PathContext,
  versions: PathVersions,
  lost: Lost,
): Loss | null {
  const { expected, result } = versions;
  if (isRegular(expected.mode) !== isRegular(result.mode)) {
    return lost("whole", 0, "is of another type, though neither side changed it");
  }
  const texts = readTexts(context.db, [expected, result]);
  if (!texts) {
    return result.oid === expected.oid
      ? null
      : lost("whole", 0, "was changed by neither side and has other content");
  }
  const old = wordCounts(texts[0]!);
  const now = wordCounts(texts[1]!);
  const { found, total } = shared(old, now);
  const gone = total - found;
  const more = shared(now, old);
  const isCut = gone * 2 > total && more.total - more.found < gone * BARELY;
  if (found >= total * BARELY && !isCut) return null;
  const moved = shared(old, context.elsewhere()).found;
  if (moved >= total * BARELY) return null;
  if (isCut) {
    return lost("whole", 0, "was changed by neither side and has less than half of its words");
  }
  return lost("whole", 0, "was changed by neither side and is replaced by something else");
}
