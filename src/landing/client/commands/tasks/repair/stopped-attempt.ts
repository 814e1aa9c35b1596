/** A job's retry that was stopped for requested changes, or by a dead agent's claim, is another version of that task, and not work to come back to. */
import { commitInfo } from "../../../../../git/history/history.ts";
import type { Oid } from "../../../../../git/types.ts";
import type { Position } from "../../../../clone/tasks/position.ts";
import { headTree } from "../../../../../git/worktree/status.ts";
import { sentBackTicket, type Task } from "../../../../clone/tasks/task.ts";
import { BACKUP_REFS } from "../../../../clone/working-copy/rebuild/rebuild.ts";
import type { Draft } from "../../../../clone/working-copy/switch/drafts.ts";
import type { Worktree } from "../shared/worktree.ts";

export interface StoppedAttempt {
  readonly backup: { readonly ref: string; readonly commit: Oid };
  /** Where the worktree was before it. */
  readonly below: Position;
}

/** Undefined unless the unfinished work is exactly what `submit --key` has turned down for this task. */
export function stoppedAttempt(
  { repository, position, notes: { refusedKey } }: Worktree,
  task: Task,
  { files }: Draft,
  isTakeOver: boolean,
): StoppedAttempt | undefined {
  const { head } = position;
  const isAttempt = refusedKey && (sentBackTicket(task) || isTakeOver) &&
    refusedKey.key === task.flags.key &&
    refusedKey.commits.at(-1) === head && files === headTree(repository);
  const [start] = isAttempt ? commitInfo(repository.objects, refusedKey.commits[0]!).parents : [];
  return start === undefined ? undefined : {
    backup: { ref: BACKUP_REFS + head.slice(0, 12), commit: head },
    below: { ...position, head: start },
  };
}
