/** Reads an inventory from the clone alone. */
import { isRefName } from "../../../git/refs/ref-name.ts";
import type { Oid } from "../../../git/types.ts";
import { onDemand } from "../../../platform/on-demand.ts";
import { sortByOrigin } from "../../integrate/provenance/fetched.ts";
import { holds, unlandedCommits } from "../tasks/holdings.ts";
import type { Position } from "../tasks/position.ts";
import type { Task } from "../tasks/task.ts";
import { lastSeenTip } from "../working-copy/switch/lines.ts";
import { isMergedHere } from "./arrivals.ts";
import { isTaskFor, readClaims } from "./claims.ts";
import { readCommits } from "./commits.ts";
import type { Claims, Gap, Head, Inventory, View, Work } from "./inventory.ts";
import { carriedTasks, homeBranch, possibleBranches, trackedRelease } from "./target.ts";
import { unlessBroken } from "../working-copy/last-seen-default.ts";

type Place = Pick<Position, "head" | "local">;

/** @param view must have a usual branch, which may be `HEAD` */
export function readInventory(view: View, at: Place): Inventory {
  const claims = readClaims(view);
  function gapTo(branch: string): Gap {
    const tasks = tasksFor(view, claims, branch);
    return readGap(view, at.head, { branch, tasks, tip: tipOf(view, claims, branch) });
  }
  const release = trackedRelease(claims);
  return {
    claims,
    head: readHead(view, at),
    gaps: possibleBranches(claims).map(gapTo),
    releaseGap: release !== null && tipOf(view, claims, release) ? gapTo(release) : undefined,
  };
}

/** The work at a position, whose branch is known. Every task counts. */
export function readWork(view: View, at: Place & Pick<Position, "branch">, tip: Oid | null): Work {
  const gap = readGap(view, at.head, { branch: at.branch, tasks: view.tasks, tip });
  return { head: readHead(view, at), gaps: [gap] };
}

/** The tasks that account for commits of HEAD, if it is for this branch. */
export function tasksFor(view: View, claims: Claims, branch: string): Task[] {
  const carried = branch === homeBranch(claims) ? carriedTasks(claims).map(({ name }) => name) : [];
  return view.tasks.filter((task) => isTaskFor(view, task, branch) || carried.includes(task.name));
}

/** A single-branch clone may have only the branch that it tracks. */
export function tipOf({ clone, remote }: View, claims: Claims, branch: string): Oid | null {
  const tip = lastSeenTip(clone, remote, branch);
  if (tip !== null || branch !== homeBranch(claims)) return tip;
  return lastSeenTip(clone, remote, claims.tracked ?? "HEAD");
}

function readGap(
  view: View,
  head: Oid,
  { branch, tasks, tip }: { branch: string; tasks: readonly Task[]; tip: Oid | null },
): Gap {
  const scope = { branch, tasks, isOfHead: head === view.clone.head().oid };
  return onDemand<Gap>({
    branch: () => branch,
    commits: () => readCommits(view, scope, unlandedCommits(view.clone, tasks, head, tip)),
  });
}

function readHead({ clone, remote }: View, at: Place): Head {
  return onDemand<Head>({
    isFetched: () => sortByOrigin(clone, [at.head]).fetched.length > 0,
    isOnOriginHead() {
      // A remote that is given as a URL has no tracking refs.
      const ref = `refs/remotes/${remote}/HEAD`;
      const published = isRefName(ref) ? unlessBroken(() => clone.refs.get(ref)) : null;
      return published !== null && holds(clone, published, at.head);
    },
    isMergedHere: () => isMergedHere(clone, remote, at),
  });
}
