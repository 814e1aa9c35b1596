/**
 * A landing base is a merge that agentq has made of the branch and waiting tickets, for a task to be repaired on. Once
 * both sides have its parents, it is their merge base. So what lands is the difference between it and the repair.
 *
 * Anybody can write its header, which therefore chooses a merge base and nothing else.
 */
import { Exploration } from "../git/history/ancestry.ts";
import { type ExtraHeader, readCommit } from "../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../git/types.ts";
import { type CommitGraph, isAncestor, isVirtual } from "./graph.ts";

const HEADER = "agentq-landing-base";

/** The header names the tree, because `git commit --amend` keeps headers. */
export const landingBaseHeader = (tree: Oid): ExtraHeader => ({ name: HEADER, value: tree });

export function isLandingBase(db: ObjectReader, commit: Oid): boolean {
  if (isVirtual(commit)) return false;
  const { tree, headers } = readCommit(db, commit);
  return headers.some(({ name, value }) => name === HEADER && value === tree);
}

/** Replaces merge bases with a landing base that one of the sides has made of them. */
export function withLandingBases(
  db: ObjectReader,
  graph: CommitGraph,
  sides: readonly Oid[],
  bases: Oid[],
): Oid[] {
  if (bases.length < 2) return bases;
  const history = new Exploration(graph.get, bases, sides);
  const merges: Oid[] = [];
  while (history.frontier.right > 0) {
    const { oid, parents, reachedBy } = history.step();
    if (reachedBy === "right" && parents.length === 2) merges.unshift(oid);
  }
  const isCommon = (oid: Oid): boolean => bases.some((base) => isAncestor(graph, oid, base));
  function joinsBases(oid: Oid): boolean {
    const { parents } = graph.get(oid);
    return parents.some((one) => bases.includes(one)) && parents.every(isCommon) &&
      isLandingBase(db, oid);
  }
  while (bases.length > 1) {
    const found = merges.find(joinsBases);
    if (found === undefined) break;
    bases = [found, ...bases.filter((base) => !isAncestor(graph, base, found))];
    merges.splice(merges.indexOf(found), 1);
  }
  return bases;
}
