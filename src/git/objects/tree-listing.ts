/**
 * Searches and compares trees in their stored form. Only the entries that a caller gets are decoded, so a change in a
 * folder of thousands of files costs little more than one pass over the bytes.
 */
import type { Buffer } from "node:buffer";
import { groupBy } from "../../platform/group-by.ts";
import type { Oid } from "../types.ts";
import { formatOf } from "./object-format.ts";
import { asBuffer } from "./oid.ts";
import { compareTreeEntries, isTreeMode, parseTree, type TreeEntry } from "./tree.ts";

export interface TreeListing {
  /** Null unless the tree is as git writes it: in order, and with each name once. */
  readonly layout: Layout | null;
  /** In stored order. */
  entries(): TreeEntry[];
  /** The entries with this name. Only a tree without a layout can have several. */
  named(name: string): readonly TreeEntry[];
}

interface Layout {
  readonly data: Buffer;
  /** Entry `i` is `data[starts[i], starts[i + 1])`. */
  readonly starts: Int32Array;
  readonly count: number;
  readonly idBytes: number;
}

const [SPACE, SLASH, ZERO, SEVEN] = [32, 47, 48, 55];
const MAX_MODE_DIGITS = 8;
/** This many entries are compared in one call. */
const RUN = 64;

/** The object store returns the same bytes for a tree that it has cached. */
const layouts = new WeakMap<Uint8Array, Layout>();

/** @throws what {@link parseTree} throws */
export function listTree(content: Uint8Array, oid?: Oid): TreeListing {
  const layout = layouts.get(content) ?? layoutOf(asBuffer(content), formatOf(oid).bytes);
  if (layout === null) {
    const entries = parseTree(content, oid);
    const byName = groupBy(entries, ({ path }) => path);
    return { layout, entries: () => entries, named: (name) => byName.get(name) ?? [] };
  }
  layouts.set(content, layout);
  return { layout, entries: () => parseTree(content, oid), named: (name) => find(layout, name) };
}

export const EMPTY_LISTING: TreeListing = listTree(new Uint8Array(0));

/**
 * The entries of each tree, in stored order, without those that the other has too. If a tree has no layout, nothing is
 * left out, so callers must still compare what they get.
 */
export function unsharedEntries(left: TreeListing, right: TreeListing): [TreeEntry[], TreeEntry[]] {
  const [a, b] = [left.layout, right.layout];
  if (!a?.count || !b?.count) return [left.entries(), right.entries()];
  const [onlyLeft, onlyRight]: [TreeEntry[], TreeEntry[]] = [[], []];
  let [i, j] = [0, 0];
  while (i < a.count && j < b.count) {
    const run = sharedRun(a, i, b, j);
    i += run;
    j += run;
    if (run > 0) continue;
    const order = compareTreeEntries(entryAt(a, i), entryAt(b, j));
    if (order <= 0) onlyLeft.push(entryAt(a, i++));
    if (order >= 0) onlyRight.push(entryAt(b, j++));
  }
  for (; i < a.count; i++) onlyLeft.push(entryAt(a, i));
  for (; j < b.count; j++) onlyRight.push(entryAt(b, j));
  return [onlyLeft, onlyRight];
}

/** The entries of `tree` whose id none of `before` has under the same name, each with what those have there. */
export function newEntries(
  tree: TreeListing,
  before: readonly TreeListing[],
): { entry: TreeEntry; was: TreeEntry[] }[] {
  const [, candidates] = unsharedEntries(before[0] ?? EMPTY_LISTING, tree);
  return candidates
    .map((entry) => ({ entry, was: before.flatMap((old) => old.named(entry.path)) }))
    .filter(({ entry, was }) => !was.some(({ oid }) => oid === entry.oid));
}

/** How many entries from `i` in `a` and from `j` in `b` can be skipped. It is 0 only if the first ones differ. */
function sharedRun(a: Layout, i: number, b: Layout, j: number): number {
  // Deno's `compare` checks the range of its argument against the wrong buffer.
  const areSame = (count: number): boolean =>
    a.data.subarray(a.starts[i], a.starts[i + count])
      .equals(b.data.subarray(b.starts[j], b.starts[j + count]));
  if (!areSame(1)) return 0;
  let run = Math.min(RUN, a.count - i, b.count - j);
  while (!areSame(run)) run >>= 1;
  return run;
}

function entryAt({ data, starts, idBytes }: Layout, index: number): TreeEntry {
  const end = starts[index + 1]!;
  let at = starts[index]!;
  let mode = 0;
  for (; data[at] !== SPACE; at++) mode = mode * 8 + data[at]! - ZERO;
  const path = data.toString("latin1", at + 1, end - idBytes - 1);
  return { mode, path, oid: data.toString("hex", end - idBytes, end) };
}

/** A directory sorts as if its name ended in a slash, so a name has two possible places. */
function find(layout: Layout, name: string): TreeEntry[] {
  const entry = search(layout, name) ?? search(layout, `${name}/`);
  return entry?.path === name ? [entry] : [];
}

function search(layout: Layout, key: string): TreeEntry | null {
  for (let low = 0, high = layout.count; low < high;) {
    const middle = (low + high) >> 1;
    const order = compareWithKey(layout, middle, key);
    if (order === 0) return entryAt(layout, middle);
    if (order < 0) low = middle + 1;
    else high = middle;
  }
  return null;
}

function compareWithKey({ data, starts }: Layout, index: number, key: string): number {
  let at = starts[index]!;
  let mode = 0;
  for (; data[at] !== SPACE; at++) mode = mode * 8 + data[at]! - ZERO;
  let same = 0;
  for (at++; data[at] !== 0 && data[at] === key.charCodeAt(same); at++) same++;
  const byte = data[at] || (isTreeMode(mode) ? SLASH : 0);
  return byte - (same < key.length ? key.charCodeAt(same) : 0);
}

/** Null if the tree is malformed or out of order, or has a name twice. */
function layoutOf(data: Buffer, idBytes: number): Layout | null {
  // The shortest entry has one digit, a space, one letter, a NUL and an id.
  const starts = new Int32Array(Math.floor(data.length / (idBytes + 4)) + 1);
  /** Directories that follow a name which begins with their own. A file may have the same name. */
  const doubtful: string[] = [];
  let count = 0;
  let lastName = 0;
  let lastEnding = 0;
  for (let at = 0; at < data.length;) {
    const start = at;
    let mode = 0;
    for (; data[at]! >= ZERO && data[at]! <= SEVEN; at++) mode = mode * 8 + data[at]! - ZERO;
    if (at === start || at - start > MAX_MODE_DIGITS || data[at] !== SPACE) return null;
    const name = ++at;
    while (at < data.length && data[at] !== 0 && data[at] !== SLASH) at++;
    if (at === name || data[at] !== 0 || at + idBytes >= data.length) return null;
    const ending = isTreeMode(mode) ? SLASH : 0;
    if (count > 0) {
      let same = 0;
      while (name + same < at && data[lastName + same] === data[name + same]) same++;
      if ((data[lastName + same] || lastEnding) >= (data[name + same] || ending)) return null;
      if (name + same === at) doubtful.push(data.toString("latin1", name, at));
    }
    lastName = name;
    lastEnding = ending;
    at += 1 + idBytes;
    starts[++count] = at;
  }
  const layout = { data, starts, count, idBytes };
  return doubtful.some((name) => search(layout, name) !== null) ? null : layout;
}
