/** Whether a worktree has been shown the changes that a reviewer requested, and whether its version differs. */
import { orElse } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { isReadOnly } from "../../../../platform/fs/read-only.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import { ownChange, taskHistory } from "../../../clone/tasks/change.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import type { TaskStore } from "../../../clone/tasks/store.ts";
import { type Attempt, sentBackTicket, type Task } from "../../../clone/tasks/task.ts";
import { readNotes, writeNotes } from "../../../clone/working-copy/switch/notes.ts";
import { editsOf, isSameEdit } from "./edits.ts";

const MAX_NOTED = 50;

const nameOf = ({ ticket, candidate }: Pick<Attempt, "ticket" | "candidate">): string =>
  `${ticket} ${candidate}`;

export async function noteFindingsShown(
  store: TaskStore,
  task: Task,
  worktree: string | null,
): Promise<void> {
  const notice = { of: "findings", worktree } as const;
  await store.record(task.name, { kind: "shown", key: sentBackTicket(task)!, notice });
}

/** The same for `status`, where the clone may have no record of the task. @throws `io-error` */
export function noteFindingsRead(
  clone: Repository,
  sentBack: Pick<Attempt, "ticket" | "candidate">,
): void {
  if (isReadOnly(clone.gitDir)) return;
  const notes = readNotes(clone);
  const findingsRead = union(notes.findingsRead, [nameOf(sentBack)]).slice(-MAX_NOTED);
  writeNotes(clone, { ...notes, findingsRead });
}

export const knowsFindings = (
  clone: Repository,
  sentBack: Attempt,
  worktree: string | null,
): boolean =>
  sentBack.findingsShownIn === worktree ||
  readNotes(clone).findingsRead?.includes(nameOf(sentBack)) === true;

/** Whether two commits make the same change, even if the branch has moved between them. */
export function isSameVersion(
  { objects }: Repository,
  { tasks, upstream }: { readonly tasks: readonly Task[]; readonly upstream: Oid | null },
  one: Oid,
  other: Oid,
): boolean {
  return one === other || orElse(false, () => {
    if (summaryOf(objects, one).tree === summaryOf(objects, other).tree) return true;
    if (upstream === null) return false;
    const history = taskHistory(objects, tasks);
    const editsIn = (head: Oid) =>
      editsOf(history, ownChange(history, { base: null, head }, upstream));
    const [ours, theirs] = [editsIn(one), editsIn(other)];
    return [...ours.keys(), ...theirs.keys()].every((path) =>
      isSameEdit(ours.get(path), theirs.get(path))
    );
  });
}
