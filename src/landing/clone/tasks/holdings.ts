/** Finds which of a candidate's commits belong to which task. Git records no identity, so rewrites come from the reflog. */
import { orElse } from "../../../errors.ts";
import { commitsBetween, isAncestor } from "../../../git/history/history.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { overlay } from "../../../merge/overlay.ts";
import { groupBy } from "../../../platform/group-by.ts";
import {
  marksOf,
  mergeOptionsAt,
  parentsOf,
  summaryOf,
} from "../../integrate/provenance/commits.ts";
import { newCommits } from "../../integrate/provenance/landed.ts";
import { type Lineage, lineagesOf } from "../../integrate/provenance/originals.ts";
import { rebased } from "../../integrate/provenance/own-changes.ts";
import { partsOf } from "../../integrate/provenance/parts.ts";
import {
  type CloneHistory,
  cloneHistory,
  isFirstHand,
  rewrittenCommits,
} from "../../integrate/provenance/reflog.ts";
import type { Form } from "./relate.ts";
import { isOnBranch, lastTicket, type Task, taskState } from "./task.ts";

/** Only this many of a candidate's newest commits are examined. */
const MAX_COMMITS = 1024;
/** The limit for a clone that has no commit of the branch to start from. */
const MAX_WITHOUT_BRANCH = 64;

export interface Holding {
  readonly task: Task;
  readonly form: Form;
  /** The task's commits in the candidate, parents first. For `combined`, the commits that it was made from. */
  readonly commits: readonly Oid[];
}

export const endOf = ({ commits }: Holding): Oid => commits.at(-1)!;

/** A shallow or partial clone may lack objects, which must not stop a submit. */
export const holds = ({ objects }: Repository, commit: Oid, ancestor: Oid): boolean =>
  orElse(false, () => isAncestor(objects, ancestor, commit));

export const isMerge = ({ objects }: Repository, commit: Oid): boolean =>
  orElse(false, () => parentsOf(objects, commit).length > 1);

/** Those that are not a parent of another. */
export function newestOf({ objects }: Repository, commits: readonly Oid[]): Oid[] {
  const parents = new Set(commits.flatMap((oid) => parentsOf(objects, oid)));
  return commits.filter((oid) => !parents.has(oid));
}

/** The task's newest commit, and what that has become on the branch. */
export const currentVersions = (
  task: Task,
): Oid[] => [task.head, lastTicket(task).landed ?? task.head];

/** Whether a commit has the task as it was last submitted, or as it landed. */
export const hasTask = (clone: Repository, commit: Oid | null, task: Task): boolean =>
  commit !== null && currentVersions(task).some((oid) => holds(clone, commit, oid));

const submittedVersions = ({ head, tickets }: Task): Oid[] => [
  head,
  ...tickets.map(({ candidate }) => candidate),
];

/** Whether a commit contains any version of a task that was ever submitted. */
export const holdsTask = ({ objects }: Repository, commit: Oid, task: Task): boolean =>
  submittedVersions(task).some((oid) => objects.has(oid) && isAncestor(objects, oid, commit));

/** The last of these tasks that `head` has beyond `tip`, and the version that it has. */
export function topTask(
  { objects }: Repository,
  tasks: readonly Task[],
  tip: Oid,
  head: Oid,
): { task: Task; base: Oid } | null {
  const owners = new Map(
    tasks.flatMap((task) => submittedVersions(task).map((oid) => [oid, task] as const)),
  );
  const base = newCommits(objects, tip, head).findLast((oid) => owners.has(oid));
  return base === undefined ? null : { task: owners.get(base)!, base };
}

/** Returns how a commit with these parents would have a task's newest commit. Only the first can rewrite it. */
export function formsIn(
  clone: Repository,
  parents: readonly Oid[],
  upstream: Oid | null,
): (task: Task) => "same" | "rewritten" | "absent" {
  const rewritten = orElse(new Set<Oid>(), () => rewrittenCommits(clone, parents[0]!, upstream));
  return ({ head }) => {
    if (rewritten.has(head)) return "rewritten";
    return parents.some((one) => holds(clone, one, head)) ? "same" : "absent";
  };
}

/** The commits that the candidate would add, as far as the clone knows, parents first. */
export function unlandedCommits(
  clone: Repository,
  tasks: readonly Task[],
  candidate: Oid,
  upstream: Oid | null,
): Oid[] {
  const { objects } = clone;
  const ahead = orElse(null, () => upstream && newCommits(objects, upstream, candidate)) ||
    firstParents(clone, candidate);
  const squashed = upstream === null || ahead.length < 2 ? [] : orElse([], () => {
    const since = commitsBetween(objects, ahead[0]!, upstream);
    return since.flatMap((oid) => summaryOf(objects, oid).claim ?? []);
  });
  const landed = new Set([
    ...squashed,
    ...tasks.flatMap(({ tickets }) => tickets.filter(isOnBranch).map((one) => one.candidate)),
  ]);
  for (const oid of ahead.toReversed()) {
    if (landed.has(oid)) {
      orElse([], () => parentsOf(objects, oid)).forEach((one) => landed.add(one));
    }
  }
  return ahead.filter((oid) => !landed.has(oid)).slice(-MAX_COMMITS);
}

/** Leaves out the exact copies of landed tasks below the last commit. A pull makes them while the task still waits. */
export function withoutLandedCopies(
  { objects }: Repository,
  tasks: readonly Task[],
  commits: readonly Oid[],
  history: CloneHistory,
): Oid[] {
  const landed = new Set(tasks.filter(hasLanded).flatMap((task) => task.commits));
  if (landed.size === 0 || history.rewrites.length === 0) return [...commits];
  const submitted = new Set(tasks.flatMap((task) => task.commits));
  return orElse([...commits], () => {
    const lineages = lineagesOf(objects, commits, history);
    function isCopy(oid: Oid): boolean {
      const source = lineages.get(oid)!.versions.find((version) => submitted.has(version));
      return source !== undefined && landed.has(source) && !submitted.has(oid) &&
        rebased(overlay(objects), source, oid, mergeOptionsAt(objects, source)).tree ===
          summaryOf(objects, oid).tree;
    }
    return commits.filter((oid) => oid === commits.at(-1) || !isCopy(oid));
  });
}

function firstParents({ objects }: Repository, head: Oid): Oid[] {
  const line = [head];
  for (const oid of line) {
    const [parent] = orElse([], () => parentsOf(objects, oid));
    if (parent && line.length < MAX_WITHOUT_BRANCH) line.push(parent);
  }
  return line.reverse();
}

interface Owned {
  readonly oid: Oid;
  readonly task: Task | undefined;
  /** The recorded commit that it is, or was made from. */
  readonly source?: Oid;
  readonly form?: Form;
}

export interface Search {
  /** See {@link unlandedCommits}. */
  readonly commits: readonly Oid[];
  readonly history: CloneHistory;
  /** The commits that the candidate amends or rebases. */
  readonly rewritten: ReadonlySet<Oid>;
}

/** The tasks that the commits hold, lowest first, and the commits on top that belong to none. */
export function findHoldings(
  clone: Repository,
  tasks: readonly Task[],
  search: Search,
): { holdings: Holding[]; fresh: Oid[] } {
  if (tasks.length === 0) return { holdings: [], fresh: [...search.commits] };
  const owned = withInserted(
    clone,
    withoutLoneMerges(ownersOf(clone, tasks, search), search.history),
  );
  const holdings = [...groupBy(owned.toReversed(), ({ task }) => task)].reverse()
    .flatMap(([task, own]) =>
      task === undefined ? [] : [{
        task,
        form: formOf(clone, task, own, search),
        commits: own.map(({ oid }) => oid).reverse(),
      }]
    );
  return { holdings, fresh: owned.flatMap(({ oid, task }) => task ? [] : oid) };
}

/** The tasks that a commit holds in any form, lowest first. */
export function holdingsAt(
  clone: Repository,
  tasks: readonly Task[],
  head: Oid,
  tip: Oid,
): Holding[] {
  const history = cloneHistory(clone, null);
  const commits = withoutLandedCopies(
    clone,
    tasks,
    unlandedCommits(clone, tasks, head, tip),
    history,
  );
  const search = { commits, history, rewritten: new Set<Oid>() };
  return findHoldings(clone, tasks, search).holdings;
}

function ownersOf(clone: Repository, tasks: readonly Task[], search: Search): Owned[] {
  const { objects } = clone;
  const { commits, history } = search;
  const byId = new Map(tasks.flatMap((task) => task.commits.map((oid) => [oid, task])));
  // A commit that only looks like one of a task is no copy while the task's own commits are here.
  const elsewhere = tasks.filter((one) => !hasLanded(one) && !commits.includes(one.head));
  const byMark = new Map(elsewhere.flatMap((task) => task.marks.map((mark) => [mark, task])));
  const [all, byHeaders] = [history, undefined].map((known) =>
    orElse(new Map<Oid, Lineage>(), () => lineagesOf(objects, commits, known))
  );

  function ownerOf(oid: Oid, { versions = [], amends = [], parts }: Partial<Lineage>): Owned {
    if (byId.has(oid)) return { oid, task: byId.get(oid), source: oid, form: "same" };
    const source = versions.find((one) => byId.has(one) && !parts?.has(one));
    if (source !== undefined) {
      const since = versions.slice(0, versions.indexOf(source) + 1);
      const copied = byHeaders!.get(oid)?.versions.includes(source) ? "rebuilt" : "rebased";
      const form = amends.some(({ old }) => since.includes(old)) ? "amended" : copied;
      return { oid, task: unlessLanded(byId.get(source)), source, form };
    }
    const isNew = byMark.size === 0 || isFirstHand(history, versions.at(-1) ?? oid);
    const marks = isNew ? [] : orElse([], () => marksOf(objects, oid));
    return { oid, task: marks.map((mark) => byMark.get(mark)).find(Boolean), form: "resembled" };
  }

  return commits.flatMap((oid): Owned[] => {
    const lineage = all!.get(oid);
    const whole = ownerOf(oid, lineage ?? {});
    if (!lineage?.parts.size) return [whole];
    const parts = partsOf(objects, [oid, ...lineage.versions], (part) => byId.has(part))
      .map((part): Owned => ({ oid: part, task: unlessLanded(byId.get(part)), form: "combined" }));
    const last = parts.at(-1);
    const own: Owned = whole.source || !last
      ? whole
      : { oid, task: last.task, source: last.oid, form: "rebuilt" };
    return [...parts.filter(({ task }) => task && task !== own.task), own];
  });
}

const hasLanded = (task: Task): boolean => taskState(task) === "landed";
const unlessLanded = (task: Task | undefined): Task | undefined =>
  task && !hasLanded(task) ? task : undefined;

/** An unedited merge is none of a task's changes. Within one second, a repair makes the very same merge again. */
function withoutLoneMerges(owned: readonly Owned[], { merged }: CloneHistory): Owned[] {
  const isHeld = ({ oid, task }: Owned): boolean => oid === task?.head || !merged.has(oid);
  const held = new Set(owned.filter(isHeld).map(({ task }) => task));
  return owned.map((one) => held.has(one.task) ? one : { oid: one.oid, task: undefined });
}

/** A new commit that a task was rebased onto amends the task below it, or else that task. */
function withInserted(clone: Repository, owned: readonly Owned[]): Owned[] {
  return owned.flatMap((commit, index): Owned[] => {
    if (commit.task) return [commit];
    const next = owned.slice(index).find(({ task, oid }) => task && holds(clone, oid, commit.oid));
    if (next === undefined || next.form === "resembled") return [commit];
    // It was submitted with that task, or is somebody else's.
    if (next.form === "same") return [];
    const previous = owned.slice(0, index).findLast(({ task }) => task)?.task;
    const isFix = previous && ["refused", "reopened"].includes(taskState(previous));
    return [{ oid: commit.oid, task: isFix ? previous : next.task, form: "amended" }];
  });
}

function formOf(clone: Repository, task: Task, own: readonly Owned[], search: Search): Form {
  const has = (wanted: Form): boolean => own.some(({ form }) => form === wanted);
  const isRewritten = search.rewritten.has(task.head);
  if (has("combined")) return "combined";
  if (!isRewritten && own.every(({ form }) => form === "resembled")) return "resembled";
  // A rebase leaves out the merges that follow a task's last change.
  const lastChange = task.commits.findLast((oid) => !isMerge(clone, oid));
  const hasEnd = own.some(({ source, form }) =>
    source === task.head || form !== "same" && source === lastChange
  );
  if (!hasEnd && !isRewritten) return "part";
  if (has("amended")) return "amended";
  if (has("rebuilt")) return "rebuilt";
  return has("rebased") || isRewritten ? "rebased" : "same";
}
