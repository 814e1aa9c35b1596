/** Remembers the flags of a submit that has queued nothing, so that `wait` suggests the same submit for that work. */
import { DEFAULTS, type Flags } from "../../../../../advice/command.ts";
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
import { queueFlagsOf } from "../../../call/caller.ts";
import type { Context } from "../../../call/context.ts";
import { viewWithUsual } from "../../../call/inventory.ts";
import type { Call } from "../../../call/options.ts";
import { tasksOf } from "../../../call/tasks.ts";

type Stopped = NonNullable<WorktreeNotes["stopped"]>;

/** What lands, where, and after which check. `--include` may name another commit by then, and `submit` asks for it again. */
const RECORDED = [
  "verifyCmd",
  "verifyTimeout",
  "key",
  "title",
  "drop",
  "accept",
  "urgent",
  "allowProtected",
  "restore",
  "merge",
  "flatten",
  "createBranch",
  "replace",
  "after",
] as const;

/** Runs a submit. The flags of an earlier one lapse if this one is about the same worktree's HEAD. */
export async function notingFlags<T>(
  context: Call<T>,
  options: Flags & { readonly candidate?: string | undefined },
  submit: () => Promise<T>,
): Promise<T> {
  const clone = context.repository();
  const isRecorded = clone.workTree !== null && !isReadOnly(clone.gitDir) &&
    orElse(false, () => isOfOwnWork(clone, options.candidate));
  if (!isRecorded) return await submit();

  const flags = givenFlags(context, options);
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
 * Empty once that work is gone. Its paths identify it, because they outlast a commit, an amend and a rebase.
 * @param files the paths with uncommitted work, as byte strings
 */
export function stoppedFlags(
  clone: Repository,
  commits: readonly Commit[],
  files: readonly string[],
): Flags {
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

/** Null if all have their defaults. */
function givenFlags<T>(context: Call<T>, options: Flags): Stopped["flags"] | null {
  const all: Flags = {
    ...Object.fromEntries(RECORDED.map((name) => [name, options[name]])),
    ...queueFlagsOf(context),
    ...(!context.namesBranch && { branch: null }),
  };
  const flags: Stopped["flags"] = {};
  for (const [name, value] of Object.entries(all)) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "object") {
      if (value.length > 0) flags[name] = [...value];
    } else if (value !== DEFAULTS[name]) flags[name] = value;
  }
  return Object.keys(flags).length > 0 ? flags : null;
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
