/** Compares the change of a job's repeat with that of the task which has its key. */
import type { Oid } from "../../../../git/types.ts";
import { overlay } from "../../../../merge/overlay.ts";
import { peek } from "../../../../git/history/shallow-fetch.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, ticketEntry } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import { originalOf } from "../../../clone/tasks/alternatives.ts";
import { ownChange, taskHistory } from "../../../clone/tasks/change.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import { parentLink, type SharedTask } from "../../../clone/tasks/ledger/derive.ts";
import type { Task } from "../../../clone/tasks/task.ts";
import { lazily } from "../../call/lazily.ts";
import { editsOf, type FileEdit, isSameEdit } from "./edits.ts";

type Edits = ReadonlyMap<string, FileEdit>;

/**
 * Returns the paths that the repeat changes, and those in which the two differ.
 * @param isRemote the task has landed, and the clone lacks its history
 */
export async function compareWithTask(
  context: Context,
  session: LandingSession,
  change: Pick<Task, "base" | "head">,
  task: SharedTask,
  isRemote: boolean,
): Promise<{ paths: string[]; differing: string[] }> {
  const { signal } = context;
  const { origin, queue, snapshot } = session;
  const tip = snapshot.tip!;
  const { clone, list } = tasksOf(context);
  const editsOn = (onto: Oid, work: typeof change): Promise<Edits> =>
    lazily(context, () => {
      const history = taskHistory(
        clone.objects,
        list().filter(({ id }) => id !== (task.row.task ?? task.id)),
      );
      return editsOf(history, ownChange(history, work, onto));
    });
  const ours = await editsOn(tip, change);
  if (ours.size === 0) return { paths: [], differing: [] };
  function differingFrom(theirs: Edits): string[] {
    // On top of its own landing, a job finds some or all of its edits made.
    const paths = union([...ours.keys()], task.state === "landed" ? [] : [...theirs.keys()]);
    return paths.filter((path) => !isSameEdit(ours.get(path), theirs.get(path)));
  }

  const { message: { candidate, agentq } } = await ticketEntry(
    context,
    session,
    originalOf(task.row)!,
  );
  const [base = null, fork = tip] = [
    parentLink(agentq?.after)?.commit,
    agentq?.base ?? agentq?.tip ?? undefined,
  ];
  if (!isRemote) {
    return {
      paths: [...ours.keys()],
      differing: differingFrom(await editsOn(fork, { base, head: candidate })),
    };
  }

  // The landing may have been merged with other work, and the candidate may hold some, so either may match.
  const result =
    (await findResult(queue, snapshot, task.carrier ?? task.last.ticket, signal))!.message;
  let differing = [...ours.keys()];
  for (const ends of [[result.tip, result.landed ?? result.tip], [base ?? fork, candidate]]) {
    if (differing.length === 0) break;
    const theirs = await peek(origin, clone, (objects) => {
      const [from, to] = ends.map((commit) => summaryOf(objects, commit).tree);
      return editsOf(overlay(objects), { from: from!, to: to! });
    }, signal);
    if (theirs) differing = differingFrom(theirs).filter((path) => differing.includes(path));
  }
  return { paths: [...ours.keys()], differing };
}
