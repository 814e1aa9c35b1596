/** Reads where the clone's records say that commits were made. */
import { orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { once } from "../../../platform/on-demand.ts";
import { sortByOrigin } from "../../integrate/provenance/fetched.ts";
import { isMadeBy, type Move, readMoves } from "../../integrate/provenance/moves.ts";
import { lineagesOf } from "../../integrate/provenance/originals.ts";
import { cloneHistory } from "../../integrate/provenance/reflog.ts";
import { holds } from "../tasks/holdings.ts";
import { ticketNumbers } from "../tasks/naming.ts";
import type { Task } from "../tasks/task.ts";
import { lastSeenTip, shortName, trackedBy } from "../working-copy/switch/lines.ts";
import { firstArrival, ownMoves } from "./arrivals.ts";
import type { Merge, Source, View } from "./inventory.ts";

/** The branch that commits are judged for. */
export interface Scope {
  readonly branch: string | null;
  /** The tasks that count as submitted to it. */
  readonly tasks: readonly Task[];
  /** A commit that is submitted by its name says nothing about this worktree. */
  readonly isOfHead: boolean;
}

const HERE: Source = { is: "here" };

export const madeIn = (log: readonly Move[]): Set<Oid> =>
  new Set(log.filter(isMadeBy).map((move) => move.new));

const isReopen = (move: Move | undefined): boolean =>
  (move?.is === "switch" || move?.is === "reset") && /^[dt]\d+$/.test(move.to);

/** For each commit, the one that it is a rebased copy of, or else itself. */
export function originalsOf(clone: Repository, commits: readonly Oid[]): Oid[] {
  const lineages = orElse(
    null,
    () => lineagesOf(clone.objects, commits, cloneHistory(clone, null)),
  );
  return commits.map((oid) => {
    const lineage = lineages?.get(oid);
    const isCopy = lineage?.amends.length === 0 && lineage.parts.size === 0;
    return isCopy ? lineage.versions.at(-1) ?? oid : oid;
  });
}

/** Returns the source of each of these commits. */
export function readSources(
  view: View,
  scope: Scope,
  commits: readonly Oid[],
  mergesOf: (oid: Oid) => readonly Merge[],
): (oid: Oid) => Source {
  const { clone } = view;
  const { made, fetched } = sortByOrigin(clone, commits);
  const elsewhere = view.tasks
    .filter((task) => !scope.tasks.includes(task) && ticketNumbers(task).length > 0);
  const { branch: local } = clone.head();
  const onBranch = madeIn(local === null ? [] : readMoves(clone, local));
  const inWorktree = madeIn(ownMoves(clone));
  const pushed = once(() => otherPushedBranches(view, scope));
  const wasAskedFor = (oid: Oid): boolean =>
    isReopen(firstArrival(clone, oid)) || mergesOf(oid).some(({ by }) => by === "resolution");
  return (oid) => {
    if (fetched.includes(oid)) return { is: "fetched" };
    const task = elsewhere.findLast((one) => one.commits.includes(oid));
    if (task) return { is: "submitted", branch: task.branch };
    if (!scope.isOfHead || onBranch.has(oid) || !made.includes(oid)) return HERE;
    const holder = pushed().find(({ tip }) => tip && holds(clone, tip, oid));
    if (!holder && inWorktree.has(oid) || wasAskedFor(oid)) return HERE;
    return holder ? { is: "pushed", branch: holder.name } : { is: "other-worktree" };
  };
}

/** What the clone's other local branches were published as. */
function otherPushedBranches(
  { clone, remote }: View,
  scope: Scope,
): { name: string; tip: Oid | null }[] {
  const { branch: local } = clone.head();
  const publishedAs = (ref: string): string => trackedBy(clone, remote, ref) ?? shortName(ref);
  const own = [scope.branch, local && publishedAs(local), local && shortName(local)];
  return clone.refs.list("refs/heads/").map(({ name }) => publishedAs(name))
    .filter((name) => !own.includes(name))
    .map((name) => ({ name, tip: lastSeenTip(clone, remote, name) }));
}
