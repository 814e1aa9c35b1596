/**
 * Lists the objects that a receiver lacks: those reachable from `wants` but not from `haves`.
 *
 * Commits are walked newest first and marked from both sides, until no queued commit is reachable only from
 * `wants`. The result is exact unless a commit is dated before its parent. That can add commits, but never
 * omits one. The proof that `commitsBetween` gives regardless of dates would cost too much here: it reads the
 * whole history of a have that is unrelated to a want, as a branch is to the queue's commits.
 *
 * Each tree is compared with the same path in the parents, so an unchanged directory is neither read nor sent.
 */
import { AgentqError, orElse } from "../../errors.ts";
import { type CommitLinks, parseCommitLinks } from "../objects/commit.ts";
import { commitQueue } from "./commit-queue.ts";
import { asBuffer, wrongType } from "../objects/oid.ts";
import { isGitlinkMode, isTreeMode } from "../objects/tree.ts";
import { EMPTY_LISTING, listTree, newEntries, type TreeListing } from "../objects/tree-listing.ts";
import type { ObjectReader, ObjectType, Oid, RawObject } from "../types.ts";
import { isEmptyTree, OID_PATTERN } from "../objects/object-format.ts";

const TAG_TARGET = new RegExp(`^object (${OID_PATTERN})\n`);

/** An object to send. `base` is the previous object at the same path, which is a likely delta base. */
export interface Enumerated {
  readonly oid: Oid;
  readonly type: ObjectType;
  readonly base?: Oid;
}

interface Node extends CommitLinks {
  readonly oid: Oid;
  boundary: boolean;
  isWaiting: boolean;
}

/** The repository that receives the objects. A shallow clone has its `haves` but may lack their ancestors. */
export interface Receiver {
  has(oid: Oid): boolean;
}

const EVERYTHING: Receiver = { has: () => true };

export interface NewCommits {
  readonly commits: readonly Node[];
  readonly tags: readonly Oid[];
  /** Trees and blobs among the wants. */
  readonly others: readonly Oid[];
  /** Returns the tree of a commit that the walk has visited. */
  treeOf(commit: Oid): Oid | undefined;
}

/**
 * Returns the commits reachable from `wants` but not from `haves`, parents first, and the annotated tags among the
 * wants. The walk stops at a have even if `objects` lacks it.
 * @param shallow commits that are sent without their parents
 * @throws `object-missing` if a commit to be sent is missing, because the source is shallow or damaged
 */
export function newCommits(
  objects: ObjectReader,
  wants: readonly Oid[],
  haves: readonly Oid[],
  receiver: Receiver = EVERYTHING,
  shallow?: ReadonlySet<Oid>,
): NewCommits {
  const nodes = new Map<Oid, Node>();
  const queue = commitQueue<Node>((oid) => parseCommitLinks(objects.read(oid).data, oid));
  const tags: Oid[] = [];
  const others: Oid[] = [];
  let interesting = 0;

  function add(oid: Oid, boundary: boolean, optional: boolean): void {
    const known = nodes.get(oid);
    if (known) {
      if (boundary && !known.boundary) paint(known);
      return;
    }
    const content = optional ? readOrNull(objects, oid) : objects.read(oid);
    if (content === null) return;
    if (content.type === "tag") {
      if (!boundary) tags.push(oid);
      add(tagTarget(content.data, oid), boundary, optional);
      return;
    }
    if (content.type !== "commit") {
      if (!boundary) others.push(oid);
      return;
    }
    const node: Node = { oid, ...parseCommitLinks(content.data, oid), boundary, isWaiting: true };
    nodes.set(oid, node);
    queue.put(node);
    if (!boundary) interesting++;
  }

  /** Marks a commit and its visited ancestors as present in the receiver. */
  function paint(first: Node): void {
    const stack = [first];
    for (let node = stack.pop(); node; node = stack.pop()) {
      if (node.boundary) continue;
      node.boundary = true;
      if (node.isWaiting) interesting--;
      for (const parent of node.parents) {
        const known = nodes.get(parent);
        if (known && !known.boundary) stack.push(known);
      }
    }
  }

  const given = new Set(haves);
  const lackedParents = ({ parents }: Node): Oid[] =>
    parents.filter((oid) => !nodes.has(oid) && !(given.has(oid) && receiver.has(oid)));
  for (const have of haves) add(have, true, true);
  for (const want of wants) add(want, false, false);
  const order: Node[] = [];
  /** Commits with a missing parent. That is an error only if the receiver turns out not to have them. */
  const cut: Node[] = [];
  const undecided = () => interesting > 0 || cut.some((node) => !node.boundary);
  // Dates do not order the commits of one second, so any of them may still lead from a have to a listed commit.
  const isTied = ({ time }: Node): boolean => time === order.at(-1)?.time;
  for (let next = queue.peek(); next && (undecided() || isTied(next)); next = queue.peek()) {
    const node = queue.take()!;
    node.isWaiting = false;
    if (node.boundary) {
      // For a chain commit, skip the first parent, which leads through the whole queue. The other parents are recent.
      const chain = isEmptyTree(node.tree) && given.has(node.oid);
      if (isEmptyTree(node.tree) && !chain) continue;
      for (const parent of node.parents.slice(chain ? 1 : 0)) {
        if (receiver.has(parent)) add(parent, true, true);
      }
    } else {
      interesting--;
      order.push(node);
      if (!shallow?.has(node.oid)) {
        for (const parent of node.parents) add(parent, false, true);
        if (lackedParents(node).length > 0) cut.push(node);
      }
    }
  }
  for (const node of cut) {
    if (!node.boundary) lackedParents(node).forEach((oid) => objects.read(oid));
  }
  return {
    commits: parentsFirst(order.filter((node) => !node.boundary)),
    tags,
    others,
    treeOf: (commit) => nodes.get(commit)?.tree,
  };
}

/**
 * Yields the objects to send, each after everything that it refers to. A receiver that stores them in order never has a
 * commit without its history and content.
 */
export function* enumerate(
  objects: ObjectReader,
  wants: readonly Oid[],
  haves: readonly Oid[],
  receiver: Receiver = EVERYTHING,
  shallow?: ReadonlySet<Oid>,
): Generator<Enumerated, void, undefined> {
  const { commits, tags, others, treeOf } = newCommits(objects, wants, haves, receiver, shallow);
  const sent = new Set<Oid>();
  for (const commit of commits) {
    const before: Oid[] = [];
    for (const parent of commit.parents) {
      const tree = treeOf(parent);
      if (tree !== undefined) before.push(tree);
    }
    yield* newInTree(objects, commit.tree, before, sent);
    sent.add(commit.oid);
    yield { oid: commit.oid, type: "commit" };
  }
  for (const oid of others) {
    const { type } = objects.stat(oid);
    if (type === "tree") yield* newInTree(objects, oid, [], sent);
    else if (!sent.has(oid)) yield { oid, type };
    sent.add(oid);
  }
  for (const oid of tags.toReversed()) yield { oid, type: "tag" };
}

/** Yields the objects in `tree` that no tree in `before` has at the same path, deepest first. */
function* newInTree(
  objects: ObjectReader,
  tree: Oid,
  before: readonly Oid[],
  sent: Set<Oid>,
): Generator<Enumerated, void, undefined> {
  if (sent.has(tree) || before.includes(tree)) return;
  sent.add(tree);
  const old = before.map((oid) => readTree(objects, oid, true));
  for (const { entry, was } of newEntries(readTree(objects, tree, false), old)) {
    if (isGitlinkMode(entry.mode)) continue;
    if (isTreeMode(entry.mode)) {
      const trees = was.filter((one) => isTreeMode(one.mode)).map((one) => one.oid);
      yield* newInTree(objects, entry.oid, trees, sent);
    } else if (!sent.has(entry.oid)) {
      sent.add(entry.oid);
      const base = was.find((one) => !isTreeMode(one.mode) && !isGitlinkMode(one.mode))?.oid;
      yield { oid: entry.oid, type: "blob", ...(base ? { base } : {}) };
    }
  }
  yield { oid: tree, type: "tree", ...(before[0] ? { base: before[0] } : {}) };
}

/** @param optional true for a tree that the receiver already has, which a partial or shallow source may lack */
function readTree(objects: ObjectReader, oid: Oid, optional: boolean): TreeListing {
  if (isEmptyTree(oid)) return EMPTY_LISTING;
  const content = optional ? readOrNull(objects, oid) : objects.read(oid);
  if (content === null) return EMPTY_LISTING;
  if (content.type !== "tree") throw wrongType(oid, content.type, "tree");
  return listTree(content.data, oid);
}

const readOrNull = (objects: ObjectReader, oid: Oid): RawObject | null =>
  orElse(null, () => objects.read(oid), "object-missing");

function tagTarget(data: Uint8Array, oid: Oid): Oid {
  const target = TAG_TARGET.exec(asBuffer(data).toString("latin1"))?.[1];
  if (target) return target;
  throw new AgentqError("repository-corrupt", `Tag ${oid} names no object.`, { details: { oid } });
}

/** Parents before children, otherwise oldest first. */
function parentsFirst(newestFirst: readonly Node[]): Node[] {
  const left = new Map(newestFirst.map((node) => [node.oid, node]));
  const sorted: Node[] = [];
  for (const start of [...newestFirst].reverse()) {
    const stack = left.has(start.oid) ? [start] : [];
    while (stack.length > 0) {
      const node = stack.at(-1)!;
      const waiting = node.parents.map((parent) => left.get(parent)).filter((one) =>
        one && one !== node
      );
      if (!left.has(node.oid)) stack.pop();
      else if (waiting.length === 0) {
        left.delete(node.oid);
        sorted.push(node);
        stack.pop();
      } else stack.push(...waiting as Node[]);
    }
  }
  return sorted;
}
