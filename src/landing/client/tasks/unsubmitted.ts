/** A `submit` that stops to ask makes no task. When `wait` has no task left, the agent may take that work for landed. */
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { tasksOf } from "../../call/tasks.ts";
import { summaryOf } from "../../integrate/provenance/commits.ts";
import { cloneHistory } from "../../integrate/provenance/reflog.ts";
import { findHoldings, isMerge, unlandedCommits } from "../../tasks/holdings.ts";
import { labelIn } from "../../tasks/naming.ts";
import { currentLine, lastSeenTip, trackedBy } from "../../working-copy/switch/lines.ts";
import { readNotes } from "../../working-copy/switch/notes.ts";
import { nextSubmit } from "./document.ts";
import { ownTasks } from "./find.ts";

const MAX_SUBJECT = 80;

export function warnOfUnsubmitted(context: Context): void {
  const clone = context.repository();
  const { restored } = readNotes(clone);
  const warn = (work: string, command: string): void =>
    context.progress.warn(`${work} has not been submitted. When it is ready, run ${command}`);
  if (restored?.head === clone.head().oid) {
    return warn(
      `the work that came back after the repair of ${labelIn(tasksOf(context), restored.task)}`,
      nextSubmit("MSG"),
    );
  }
  const commit = lastUnsubmitted(context);
  if (commit === undefined) return;
  const subject = summaryOf(clone.objects, commit).subject.slice(0, MAX_SUBJECT);
  warn(`commit ${commit.slice(0, 12)} ${JSON.stringify(subject)}`, nextSubmit());
}

/** The newest commit of HEAD that was made in this clone and belongs to no task. The origin is not asked. */
function lastUnsubmitted(context: Context): Oid | undefined {
  const { remote } = context;
  const clone = context.repository();
  const { oid: head, branch: local } = clone.head();
  const branch = currentLine(clone, remote)?.branch ?? trackedBy(clone, remote, local) ??
    ownTasks(context).at(-1)?.branch ?? "HEAD";
  const tip = lastSeenTip(clone, remote, branch);
  if (!head || !tip) return undefined;
  const tasks = tasksOf(context).list();
  const commits = unlandedCommits(clone, tasks, head, tip);
  const history = cloneHistory(clone, null);
  const { fresh } = findHoldings(clone, tasks, { commits, history, rewritten: new Set() });
  return fresh.findLast((oid) => history.committed.has(oid) && !isMerge(clone, oid));
}
