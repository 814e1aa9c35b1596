/**
 * Entries of a list that are one name each. By its words `.env` is within `.env.local`, and `pytest` within
 * `pytest-cov`; but one name doesn't stand for another.
 */
import { asBuffer } from "../../git/oid.ts";
import type { Hunk } from "../text/hunks.ts";
import { isFresh, type Layout, lineOf, type LostHunk, lostLine, placeOf } from "./layout.ts";

const NAME = /[\w./@-]+/g;
/** A name, perhaps after a bullet, in quotes, as a pattern, with a version or a comma. */
const ENTRY = /^(?:- )?["']?!?\*?([\w./@-]+)["']?(?: ?[:=<>~][ "'=<>~^]*\d[\w.]*["']?)?,?$/;

/** Other numbers are another answer to one question, and `dist/` is `dist`. */
const plain = (name: string): string => name.replace(/\d+/g, "0").replace(/^\/|\/$/g, "");

const known = new WeakMap<Layout, ReadonlySet<string>>();

function namesOfResult(layout: Layout): ReadonlySet<string> {
  let names = known.get(layout);
  if (!names) {
    names = new Set(asBuffer(layout.texts.result).toString("latin1").match(NAME)?.map(plain));
    known.set(layout, names);
  }
  return names;
}

/** Names that the side added in a conflict, that are nowhere, and that have a longer or shorter one in their place. */
export function shadowedEntries(layout: Layout, hunk: Hunk): LostHunk[] {
  const { side, result, keys } = layout;
  const place = placeOf(layout, hunk);
  const nameIn = (line: string): string => plain(ENTRY.exec(line.trim())?.[1] ?? "");
  const there: string[] = [];
  for (let i = place.from; i < place.to; i++) {
    const name = nameIn(lineOf(result, i));
    if (name !== "" && !isFresh(layout, i) && !layout.known.keys.base.has(keys.result[i]!)) {
      there.push(name);
    }
  }
  // Where the side has no more lines than the base, it edited entries: the other's edit may contain that.
  if (there.length === 0 || hunk.theirsCount <= hunk.baseCount) return [];
  const lost: LostHunk[] = [];
  for (let i = hunk.theirs; i < hunk.theirs + hunk.theirsCount; i++) {
    const name = nameIn(lineOf(side, i));
    if (!/[a-z]/i.test(name) || layout.known.keys.base.has(keys.side[i]!)) continue;
    if (namesOfResult(layout).has(name)) continue;
    if (there.some((one) => one.includes(name) || name.includes(one))) {
      lost.push(lostLine(side, i, place));
    }
  }
  return lost;
}
