/** Remembers the check and the key of a submit that has queued nothing, for the hint of `wait`. */
import { orElse } from "../../../../../errors.ts";
import { resolveCommit } from "../../../../../git/refs/revision.ts";
import type { Repository } from "../../../../../git/repository/repository.ts";
import { pathText } from "../../../../../merge/state.ts";
import { isReadOnly } from "../../../../../platform/fs/read-only.ts";
import type { Commit } from "../../../../clone/inventory/inventory.ts";
import { readInventory } from "../../../../clone/inventory/read.ts";
import { leftToSubmit } from "../../../../clone/inventory/unsubmitted.ts";
import { pathsOf } from "../../../../clone/tasks/new-work.ts";
import {
  readNotes,
  type WorktreeNotes,
  writeNotes,
} from "../../../../clone/working-copy/switch/notes.ts";
import { uncommittedWork } from "../../../../clone/working-copy/uncommitted.ts";
import type { Context } from "../../../call/context.ts";
import { viewWithUsual } from "../../../call/inventory.ts";
import type { Call } from "../../../call/options.ts";
import { tasksOf } from "../../../call/tasks.ts";

type Stopped = NonNullable<WorktreeNotes["stopped"]>;
type Recorded = Stopped["flags"];

/** Runs a submit. The flags of an earlier one lapse if this one is about the same worktree's HEAD. */
export async function notingFlags<T>(
  context: Call<T>,
  { candidate, verifyCmd, verifyTimeout, key }: Recorded & {
    readonly candidate?: string | undefined;
  },
  submit: () => Promise<T>,
): Promise<T> {
  const clone = context.repository();
  const isRecorded = clone.workTree !== null && !isReadOnly(clone.gitDir) &&
    orElse(false, () => isOfOwnWork(clone, candidate));
  if (!isRecorded) return await submit();

  const flags = verifyCmd === undefined && key === undefined
    ? null
    : { verifyCmd, verifyTimeout, key };
  const earlier = flags && ticketedCommits(context);
  let stopped: Stopped | undefined;
  try {
    return await submit();
  } catch (error) {
    // A task keeps its own flags, and what it has left in the worktree is other work.
    const hasQueued = (): boolean =>
      ticketedCommits(context).some((oid) => oid === clone.head().oid && !earlier!.includes(oid));
    if (flags && !orElse(false, hasQueued)) {
      stopped = { flags, paths: orElse(null, () => unsubmittedPaths(context)) };
    }
    throw error;
  } finally {
    // The caller needs the submit's own result more.
    orElse(undefined, () => writeNotes(clone, { ...readNotes(clone), stopped }));
  }
}

/**
 * Empty once none of its paths has work. Other work may have taken its place, which a check cannot harm, but a key can.
 * @param files the paths with uncommitted work, as byte strings
 */
export function stoppedFlags(
  clone: Repository,
  commits: readonly Commit[],
  files: readonly string[],
): Recorded {
  const { stopped } = readNotes(clone);
  if (!stopped) return {};
  const current = new Set(pathsIn(clone, commits, files));
  const isThere = stopped.paths?.some((path) => current.has(path)) ?? true;
  return isThere ? stopped.flags : {};
}

/** A named commit is other work, and so is a repair, after which the worktree gets its own work back. */
function isOfOwnWork(clone: Repository, candidate: string | undefined): boolean {
  if (readNotes(clone).detour) return false;
  return candidate === undefined || resolveCommit(clone, candidate) === clone.head().oid;
}

const ticketedCommits = (context: Context): string[] =>
  tasksOf(context).list().flatMap(({ tickets }) => tickets)
    .flatMap(({ ticket, candidate }) => ticket === null ? [] : candidate);

function unsubmittedPaths(context: Context): string[] {
  const clone = context.repository();
  const { oid: head, branch: local } = clone.head();
  const commits = head === null
    ? []
    : leftToSubmit(readInventory(viewWithUsual(context), { head, local }), true);
  return [...new Set(pathsIn(clone, commits, uncommittedWork(clone).paths))];
}

function pathsIn(
  clone: Repository,
  commits: readonly Commit[],
  files: readonly string[],
): string[] {
  return [...pathsOf(clone, commits.map(({ oid }) => oid)), ...files.map((path) => pathText(path))];
}
