/** Renames that a merge undid: files that are back under the names which a side had taken from them. */
import type { Oid } from "../../git/types.ts";
import { directoryOf, type Version } from "../entry.ts";
import type { Draft } from "./draft.ts";
import type { JudgedLoss, Scene } from "./merge.ts";
import { moves as findMoves } from "./moved.ts";
import { type Difference, treePaths } from "../tree-paths.ts";

export interface Move {
  readonly from: string;
  readonly to: string;
  readonly parent: 0 | 1 | 2;
}

/** One file's move. */
export interface FileMove extends Move {
  readonly scene: Scene;
}

/** So many files are compared with others (and with eight times as many) by what they have in common; more only if equal. */
const COMPARED = 64;

/**
 * Of files that are back: those to be moved, to where merging has them and the draft has nothing (of a directory all
 * of whose files move, the directory itself); and the names that others have beside the old one.
 */
export function renamesBack(
  draft: Draft,
  losses: readonly JudgedLoss[],
): { moves: Move[]; files: FileMove[]; twins: Map<string, string> } {
  const twins = new Map<string, string>();
  if (losses.length === 0) return { moves: [], files: [], twins };
  const { db, merged, trees } = losses[0]!.scene;
  draft.copyTo(db);
  const lookup = treePaths(db);
  const newIn = (from: Oid, to: Oid): Difference[] =>
    lookup.differences(from, to).filter(({ left, right }) => left.mode === 0 && right.mode !== 0);
  const missing = placesOf(newIn(draft.tree, merged.tree));
  const added = trees.map((tree) => placesOf(newIn(merged.baseTree, tree)));
  const { find } = findMoves(db);
  const taken = new Set<string>();
  const files: FileMove[] = [];
  for (const [i, { path: from, parent, scene }] of losses.entries()) {
    const now = draft.at(from);
    const search = ({ all, byOid }: Places, version: Version): string | undefined => {
      const isFree = (path: string): boolean => all !== missing.all || !taken.has(path);
      const equal = [version.oid, scene.base.oid].flatMap((oid) => byOid.get(oid) ?? []).filter(
        isFree,
      );
      // Of those with equal content the one whose name is most alike.
      equal.sort((a, b) => alike(from, b) - alike(from, a));
      const isCompared = i < COMPARED && all.length < COMPARED * 8;
      return equal[0] ?? (isCompared ? find(version, all, isFree)?.path : undefined);
    };
    // Later merges may have rewritten it under the old name.
    const to = search(missing, now) ??
      (now.mode === 0 || now.oid === scene.base.oid ? undefined : search(missing, scene.base));
    const twin = to === undefined && parent !== 0
      ? search(added[parent - 1]!, scene.base)
      : undefined;
    if (twin !== undefined) twins.set(from, twin);
    if (to === undefined) continue;
    taken.add(to);
    files.push({ from, to, parent, scene });
  }
  return { moves: inOrder(byDirectory(draft, files)), files, twins };
}

/** The other files that stand below the new name, or in place of one of its directories. */
export function obstaclesOf(draft: Draft, { from, to }: Move): string[] {
  const found = draft.below(to);
  for (let above = directoryOf(to); above !== ""; above = directoryOf(above)) {
    if (draft.at(above).mode !== 0 && !draft.hasDirectory(above)) found.push(above);
  }
  return found.filter((path) => path !== from);
}

/** A move comes after those that take away what stands below its new name, or in place of one of its directories. */
function inOrder(moves: readonly Move[]): Move[] {
  const atOrBelow = new Map<string, Move[]>();
  for (const move of moves) {
    for (let path = move.from; path !== ""; path = directoryOf(path)) {
      (atOrBelow.get(path) ?? atOrBelow.set(path, []).get(path)!).push(move);
    }
  }
  const at = new Map(moves.map((move) => [move.from, move]));
  const seen = new Set<Move>();
  const ordered: Move[] = [];
  const add = (move: Move | undefined): void => {
    if (!move || seen.has(move)) return;
    seen.add(move);
    atOrBelow.get(move.to)?.forEach(add);
    for (let path = directoryOf(move.to); path !== ""; path = directoryOf(path)) add(at.get(path));
    ordered.push(move);
  };
  moves.forEach(add);
  return ordered;
}

interface Places {
  readonly all: readonly Difference[];
  readonly byOid: ReadonlyMap<Oid, string[]>;
}

function placesOf(all: readonly Difference[]): Places {
  const byOid = new Map<Oid, string[]>();
  for (const { path, right: { oid } } of all) {
    const known = byOid.get(oid);
    if (known) known.push(path);
    else byOid.set(oid, [path]);
  }
  return { all, byOid };
}

/** Moves of whole directories where all their files move. */
function byDirectory(draft: Draft, files: readonly Move[]): Move[] {
  const target = new Map(files.map((move) => [move.from, move]));
  const done = new Set<string>();
  const moves: Move[] = [];
  for (const file of files) {
    if (done.has(file.from)) continue;
    let best: Move | undefined;
    let [from, to] = [directoryOf(file.from), directoryOf(file.to)];
    let tail = file.from.slice(from.length);
    while (from !== "" && to !== "" && from !== to && file.to === to + tail) {
      const below = draft.below(from);
      const all = below.every((path) => target.get(path)?.to === to + path.slice(from.length));
      const isApart = !`${to}/`.startsWith(`${from}/`) && !`${from}/`.startsWith(`${to}/`);
      if (!all || !isApart || draft.at(to).mode !== 0) break;
      best = { from, to, parent: file.parent };
      [from, to] = [directoryOf(from), directoryOf(to)];
      tail = file.from.slice(from.length);
    }
    const below = best ? draft.below(best.from) : [];
    if (best && below.length > 1) {
      for (const path of below) done.add(path);
      moves.push(best);
    } else {
      moves.push({ from: file.from, to: file.to, parent: file.parent });
    }
  }
  return moves;
}

/** How many characters two names have in common at their ends, and at their beginnings. */
function alike(a: string, b: string): number {
  let tail = 0;
  while (tail < a.length && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  let head = 0;
  while (head < a.length && a[head] === b[head]) head++;
  return tail * 2 + head;
}
