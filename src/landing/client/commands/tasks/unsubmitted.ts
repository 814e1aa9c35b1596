/** The last step of `wait`: all tasks have landed, but the worktree may have work that is in none. */
import { spell } from "../../../../advice/spell.ts";
import { isAgentqError } from "../../../../errors.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import { markedBareError } from "../../../../git/repository/marked-bare.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { pathText } from "../../../../merge/state.ts";
import type { Context } from "../../call/context.ts";
import { openSession } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { requirementAt, requirementOfClone } from "../../../settings/read-requirement.ts";
import { isEnabled } from "../../../settings/requires.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import { cloneHistory } from "../../../integrate/provenance/reflog.ts";
import { queuesBeside } from "../../../reports/worktrees/tasks.ts";
import { createWorkingObjects } from "../../../queue/objects/working-objects.ts";
import { requirementOf } from "../../call/requirement.ts";
import { areFetched, isOnlyRead } from "../../../clone/working-copy/fetched-commits.ts";
import { isMerge, orElse, unlandedCommits } from "../../../clone/tasks/holdings.ts";
import { labelIn, quoteTitle } from "../../../clone/tasks/naming.ts";
import type { Position } from "../../../clone/tasks/position.ts";
import { type Draft, listDrafts } from "../../../clone/working-copy/switch/drafts.ts";
import { currentLine, lastSeenTip, trackedBy } from "../../../clone/working-copy/switch/lines.ts";
import { readNotes } from "../../../clone/working-copy/switch/notes.ts";
import { outsideTasks, unlandedInHead } from "../overview/unsubmitted.ts";
import { describeDraft } from "./carry.ts";
import { nextSubmit } from "./document.ts";
import { ANY_BRANCH, ownTasks, worktreeName } from "./find.ts";
import { openQuestion } from "./open-question.ts";
import type { Verdict } from "./wait/view.ts";
import { openWorkingCopy } from "../../../clone/working-copy/state.ts";
import {
  adviceOnSubmodule,
  describeSubmoduleWork,
  isBlocking,
  uncommittedWork,
} from "../../../clone/working-copy/uncommitted.ts";
import { lazily } from "./worktree.ts";

export const DONE: Verdict = { outcome: "done", hint: null, command: null };
const MAX_LISTED = 100;
const MAX_NAMED = 5;

/** Below `requires` 0.7, it only warns of a commit. */
export async function verdictOnWorktree(context: Context): Promise<Verdict> {
  const clone = context.repository();
  const { oid: head, branch: local } = clone.head();
  const markedBare = markedBareError(clone);
  if (clone.workTree === null && !markedBare) return DONE;
  const { remote } = context;
  const branch = currentLine(clone, remote)?.branch ?? ownTasks(context).at(-1)?.branch ??
    context.branch ?? "HEAD";
  const tip = lastSeenTip(clone, remote, branch) ??
    lastSeenTip(clone, remote, trackedBy(clone, remote, local) ?? "HEAD");
  const question = openQuestion(context);
  const ahead = head === null
    ? []
    : commitsOutsideTasks(context, { head, local }, tip, question !== null);
  if (!question && !await demandsFinishedWork(context, tip ?? head)) {
    if (markedBare) context.progress.warn(`${markedBare.message} ${markedBare.hint}`);
    warnOfUnsubmitted(context, tip ? ahead : []);
    return DONE;
  }

  if (markedBare) {
    return { outcome: "refused", hint: `${markedBare.message}\n${markedBare.hint}`, command: null };
  }

  const commits = ahead.length === 0 ? [] : await askOrigin(context);
  // What a killed command left half done is not the agent's work.
  openWorkingCopy(clone);
  const found = await lazily(context, () => uncommittedWork(clone));
  const submodules = found.submodules.filter((work) => isBlocking(clone, work));
  for (const work of found.submodules.filter((one) => !submodules.includes(one))) {
    context.progress.warn(`no task includes the ${describeSubmoduleWork(work)}.`);
  }
  const files = [...new Set([...found.committable, ...submodules.map(({ path }) => path)])];
  const left = ownDrafts(context).filter((draft) =>
    isEdited(clone, draft) || commitsIn(context, draft).length > 0
  );
  // Fetched commits may be a resumed task, or those of a colleague with the same identity.
  const written = left.filter((draft) =>
    isEdited(clone, draft) || !areFetched(clone, commitsIn(context, draft))
  );
  const drafts = [...new Set([...written, ...left])];
  const leave = spell("wait", { leaveUnsubmitted: true }, ANY_BRANCH);
  if (commits.length + files.length + drafts.length === 0) {
    if (!question?.isOfOtherWork) return DONE;
    const hint = `${question.text}\nIf it should not land, run ${leave}`;
    return { outcome: "refused", hint, command: null };
  }

  const edited = files.filter((path) => !submodules.some((work) => work.path === path));
  const isWrittenHere = files.length > 0 || !areFetched(clone, commits);
  const isHere = isWrittenHere || written.length === 0 && commits.length > 0;
  // A submit without a message would count as a repeat of the repair that brought this work back.
  const { restored } = readNotes(clone);
  const needsMessage = files.length > 0 || restored?.head === head && restored.message === null;
  const submit = isHere
    ? nextSubmit(needsMessage ? "MSG" : undefined)
    : spell("reopen", drafts[0]!.name, ANY_BRANCH);
  const hint = [
    "No task is left to land, but this work has not been submitted:",
    ...commits.slice(0, MAX_NAMED).map((oid) => `  ${describeCommit(clone, oid)}`),
    ...commits.length > MAX_NAMED ? [`  and ${commits.length - MAX_NAMED} more commits`] : [],
    ...edited.length > 0 ? [`  edits to ${listPaths(edited)}`] : [],
    ...submodules.map((work) => `  ${describeSubmoduleWork(work)}`),
    ...drafts.map((draft) => `  ${describeDraft(context, draft)}`),
    ...submodules.map((work) => adviceOnSubmodule(clone, work)),
    ...isWrittenHere || written.length > 0
      ? [
        `If it should land, ${
          files.length > 0 ? "delete any scratch files and " : ""
        }run ${submit}`,
        `If none of it should land, run ${leave}`,
      ]
      : [
        `Only if those commits, which this clone has fetched, are your own task, run ${submit}`,
        `Only if they are not, run ${leave}`,
      ],
  ].join("\n");
  const unsubmitted = {
    commits: commits.slice(0, MAX_LISTED),
    files: files.slice(0, MAX_LISTED).map(pathText),
    submit,
    leave,
  };
  // Only the agent knows which of the two is right, so a script gets no command to obey.
  return { outcome: "refused", hint, command: null, unsubmitted };
}

/** A clone that has settings asks the origin about an upgrade, but `wait` must also work without that. */
async function demandsFinishedWork(context: Context, seen: Oid | null): Promise<boolean> {
  const clone = context.repository();
  const known = orElse(null, () => requirementAt(clone.objects, seen));
  if (known && isEnabled(known, "finishedWork")) return true;
  if (known && !known.requires) {
    // Until the set-up has landed, only the working copy or a draft has settings.
    const drafted = ownDrafts(context).map(({ commit }) =>
      orElse(known, () => requirementAt(clone.objects, commit))
    );
    return [requirementOfClone(clone), ...drafted].some((one) => isEnabled(one, "finishedWork"));
  }
  try {
    const session = await openSession(context, { cached: true });
    return isEnabled(await requirementOf(context, session), "finishedWork");
  } catch (error) {
    if (!isAgentqError(error) || context.signal.aborted) throw error;
    return false;
  }
}

const ownDrafts = (context: Context): Draft[] =>
  listDrafts(context.repository()).filter(({ worktree }) => worktree === worktreeName(context));

const isEdited = ({ objects }: Repository, { files, position }: Draft): boolean =>
  files !== summaryOf(objects, position.head).tree;

/** A draft may be only a task's copy whose conflict was resolved in a rebase. */
function commitsIn(context: Context, { position }: Draft): Oid[] {
  const tip = lastSeenTip(context.repository(), context.remote, position.branch);
  return commitsOutsideTasks(context, position, tip);
}

/** @param wasSubmitted a submit of them has stopped, so the agent has not only read them */
function commitsOutsideTasks(
  context: Context,
  at: Pick<Position, "head" | "local">,
  tip: Oid | null,
  wasSubmitted = false,
): Oid[] {
  const [clone, tasks] = [context.repository(), tasksOf(context).list()];
  const commits = outsideTasks(clone, unlandedCommits(clone, tasks, at.head, tip), tasks);
  if (commits.length === 0 || wasSubmitted) return commits;
  if (!isOnlyRead(clone, context.remote, at, commits)) return commits;
  context.progress.warn(`no task includes the fetched ${describeCommit(clone, commits.at(-1)!)}.`);
  return [];
}

/** The clone may not know that its commits have landed, as through a pull request or on another branch. */
async function askOrigin(context: Context): Promise<Oid[]> {
  const clone = context.repository();
  const session = await openSession(context, { cached: true });
  const objects = createWorkingObjects(session.origin, clone.objects);
  const view = { context, objects, queues: queuesBeside(session, context.signal) };
  const { commits } = await unlandedInHead(view, clone, ownTasks(context));
  return outsideTasks(clone, commits, tasksOf(context).list());
}

const describeCommit = ({ objects }: Repository, oid: Oid): string =>
  `commit ${oid.slice(0, 12)} ${quoteTitle(summaryOf(objects, oid).subject)}`;

function warnOfUnsubmitted(context: Context, commits: readonly Oid[]): void {
  const clone = context.repository();
  const { restored } = readNotes(clone);
  const warn = (work: string, command: string): void =>
    context.progress.warn(`${work} has not been submitted. When it is ready, run ${command}`);
  if (restored?.head === clone.head().oid) {
    const task = labelIn(tasksOf(context), restored.task);
    return warn(`the work that came back after the repair of ${task}`, nextSubmit("MSG"));
  }
  const { committed } = cloneHistory(clone, null);
  const commit = commits.findLast((oid) => committed.has(oid) && !isMerge(clone, oid));
  if (commit) warn(describeCommit(clone, commit), nextSubmit());
}
