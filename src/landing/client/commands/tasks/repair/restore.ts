/** Takes a worktree back to earlier work. If the task below has been repaired or given up since, the work moves along. */
import { parseIdentity } from "../../../../../git/objects/identity.ts";
import type { Oid } from "../../../../../git/types.ts";
import { pathText } from "../../../../../merge/state.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { emailOf, summaryOf } from "../../../../integrate/provenance/commits.ts";
import { labelOf } from "../../../../clone/tasks/naming.ts";
import { isOutdated, type Position, successorOf } from "../../../../clone/tasks/position.ts";
import type { Task } from "../../../../clone/tasks/task.ts";
import { identityLine } from "../../../../clone/working-copy/identity.ts";
import { leaveConflict } from "../../../../clone/working-copy/rebuild/conflict.ts";
import { messageOf, wholeSources } from "../../../../clone/working-copy/rebuild/rebuild.ts";
import { emptyCommit } from "../../../../clone/working-copy/rebuild/restack.ts";
import { type Carried, carry } from "../../../../clone/working-copy/switch/carry.ts";
import { lastSeenTip } from "../../../../clone/working-copy/switch/lines.ts";
import { lazily } from "../../../call/lazily.ts";
import { unlessFailed } from "../../../call/optional.ts";
import type { TaskDocument } from "../shared/schemas.ts";
import { fetchTip, type Move, moveTo, type Worktree } from "../shared/worktree.ts";

export interface EarlierWork {
  readonly position: Position;
  /** The tree with its uncommitted changes, if there are any. */
  readonly files?: Oid;
  /** It leaves the commits of the task below even if that is unchanged. */
  readonly mustReplay?: boolean;
}

export interface Restoration {
  readonly position: Position;
  readonly tip: Oid;
  readonly carried: Carried;
  /** The task below, if that has still to be moved itself. The work then stays on its old commit. */
  readonly waitsFor: Task | null;
}

/** Changes no file. */
export async function planRestore(
  { context, repository, tip: currentTip }: Worktree,
  { position, files, mustReplay }: EarlierWork,
  fetchBranch: () => ReturnType<typeof fetchTip> = () => fetchTip(context, position.branch),
): Promise<Restoration> {
  const { head, base, task, branch } = position;
  const tasks = tasksOf(context).list();
  // Work must come back even if the origin is unreachable, or its branch has been deleted.
  const fetched = await unlessFailed(context, null, fetchBranch);
  const tip = fetched?.tip ?? lastSeenTip(repository, context.remote, branch) ?? currentTip;
  const below = successorOf(tasks, task);
  const waitsFor = below && isOutdated(tasks, below.parent, below.base) ? below : null;
  const restacking = { clone: repository, tasks, tip, signal: context.signal };
  // A repair brings the branch in, so the other side of a conflict may be anybody's lines.
  const label = below ? `${branch} with ${labelOf(below)}` : branch;
  const carried = waitsFor === null && (mustReplay || isOutdated(tasks, task, base))
    ? await lazily(
      context,
      () => carry(restacking, { base, head, files }, below?.head ?? tip, label),
    )
    : { head, files: files ?? summaryOf(repository.objects, head).tree };
  return { position, tip, carried, waitsFor };
}

/** A task whose change the one below contains gets an empty commit, because a submit would otherwise repeat that one. */
export async function withOwnCommit(
  { context, repository }: Worktree,
  task: Task,
  plan: Restoration,
): Promise<Restoration> {
  const { carried } = plan;
  const isOnOther = tasksOf(context).list().some(({ name, head }) =>
    name !== task.name && head === carried.head
  );
  if (!isOnOther || carried.conflict || carried.head === task.head) return plan;
  const restacking = { clone: repository, signal: context.signal };
  const head = await emptyCommit(restacking, task.head, carried.head);
  return { ...plan, carried: { ...carried, head } };
}

/** A conflict is left as a merge in progress. */
export async function restore(
  worktree: Worktree,
  { position, tip, carried }: Restoration,
  extra: Pick<Move, "label" | "keep" | "release" | "detour" | "restored">,
): Promise<TaskDocument["conflicts"]> {
  const { context, repository } = worktree;
  const move = { ...extra, branch: position.branch, tip, continues: position };
  if (carried.conflict === undefined) {
    await moveTo(worktree, { ...move, ...carried });
    return [];
  }
  const { conflict, onto, head } = carried;
  const step = conflict.steps.at(-1)!;
  const sources = wholeSources(step);
  let [author, message] = [
    identityLine(repository.config, "author"),
    messageOf(conflict.objects, step),
  ];
  // This commit takes the place of the task's own, whose author may be somebody else.
  const original = summaryOf(conflict.objects, step.sources[0]!.oid);
  const { name, email } = parseIdentity(author);
  if (emailOf(original) !== email.toLowerCase()) {
    author = original.author.replace(/>[^>]*$/, author.slice(author.lastIndexOf(">")));
    message = `${message.trimEnd()}\n\nCo-authored-by: ${name} <${email}>\n`;
  }
  await moveTo(worktree, { ...move, head });
  const unfinished = { head, onto, author, message, sources };
  const warnings = await lazily(context, () => leaveConflict(repository, conflict, unfinished));
  for (const warning of warnings) context.progress.warn(warning);
  return conflict.conflicts.map(({ path, message, regions }) => ({
    path: pathText(path),
    message,
    lines: [...regions],
  }));
}
