/** The last step of `wait`: all tasks have landed, but the worktree may have work that is in none. */
import { spell } from "../../../../../advice/spell.ts";
import { shortOid } from "../../../../../git/objects/oid.ts";
import { listPaths } from "../../../../../git/paths/path-quote.ts";
import { markedBareError } from "../../../../../git/repository/marked-bare.ts";
import type { Repository } from "../../../../../git/repository/repository.ts";
import type { Oid } from "../../../../../git/types.ts";
import { pathText } from "../../../../../merge/state.ts";
import type { Context } from "../../../call/context.ts";
import { viewOf, viewWithUsual } from "../../../call/inventory.ts";
import { branchesInDoubt } from "../../../call/queue-for.ts";
import { openSession } from "../../../call/session.ts";
import { summaryOf } from "../../../../integrate/provenance/commits.ts";
import { queuesBeside } from "../../../../reports/worktrees/tasks.ts";
import { createWorkingObjects } from "../../../../queue/objects/working-objects.ts";
import { readClaims } from "../../../../clone/inventory/claims.ts";
import type { Commit, View } from "../../../../clone/inventory/inventory.ts";
import { readInventory, readWork, tipOf } from "../../../../clone/inventory/read.ts";
import { homeBranch, latestBranch } from "../../../../clone/inventory/target.ts";
import { gapAtOrigin } from "../../../../clone/inventory/unlanded.ts";
import {
  areFetched,
  leftToSubmit,
  unsubmittedIn,
  wereCheckedOut,
} from "../../../../clone/inventory/unsubmitted.ts";
import { quoteTitle } from "../../../../clone/tasks/naming.ts";
import type { Draft } from "../../../../clone/working-copy/switch/drafts.ts";
import { lastSeenTip } from "../../../../clone/working-copy/switch/lines.ts";
import { readNotes } from "../../../../clone/working-copy/switch/notes.ts";
import { describeDraft } from "../repair/carry.ts";
import { draftsOfWorktree } from "../shared/document.ts";
import { ANY_BRANCH } from "../shared/find.ts";
import { openQuestion } from "./open-question.ts";
import { saveOrphans } from "./orphans.ts";
import { stoppedFlags } from "./stopped-flags.ts";
import type { Verdict } from "./view.ts";
import { openWorkingCopy } from "../../../../clone/working-copy/state.ts";
import {
  adviceOnSubmodule,
  describeSubmoduleWork,
  uncommittedWork,
} from "../../../../clone/working-copy/uncommitted.ts";
import { lazily } from "../../../call/lazily.ts";
import { shellWord } from "../../../../../platform/process/shell-word.ts";

export const DONE: Verdict = { outcome: "done", hint: null, command: null };
const MAX_LISTED = 100;
const MAX_NAMED = 5;

export async function verdictOnWorktree(context: Context): Promise<Verdict> {
  const clone = context.repository();
  const { oid: head, branch: local } = clone.head();
  const markedBare = markedBareError(clone);
  if (clone.workTree === null && !markedBare) return DONE;
  const view = viewWithUsual(context);
  const question = openQuestion(context);
  const hasWork = head !== null &&
    leftToSubmit(readInventory(view, { head, local }), question !== null).length > 0;
  if (markedBare) {
    return { outcome: "refused", hint: `${markedBare.message}\n${markedBare.hint}`, command: null };
  }

  const commits = hasWork ? await askOrigin(context) : [];
  // What a killed command left half done is not the agent's work.
  openWorkingCopy(clone);
  const claims = readClaims(view);
  const latest = latestBranch(claims);
  const tip = tipOf(view, claims, latest) ?? tipOf(view, claims, homeBranch(claims));
  const orphans = await saveOrphans(context, latest, tip);
  const found = await lazily(context, () => uncommittedWork(clone));
  const { submodules } = found;
  const files = [...new Set([...found.committable, ...submodules.map(({ path }) => path)])];
  const left = draftsOfWorktree(context).filter((draft) =>
    isEdited(clone, draft) || commitsIn(view, draft).length > 0
  );
  // Fetched commits may be a resumed task, or those of a colleague with the same identity.
  const written = left.filter((draft) =>
    isEdited(clone, draft) || !areFetched(commitsIn(view, draft))
  );
  const drafts = [...new Set([...written, ...left])];
  const leave = spell("wait", { leaveUnsubmitted: true }, ANY_BRANCH);
  if (commits.length + files.length + drafts.length === 0) {
    if (!question?.isOfOtherWork) return DONE;
    const hint = `${question.text}\nIf it should not land, run ${leave}`;
    return { outcome: "refused", hint, command: null };
  }

  const edited = files.filter((path) => !submodules.some((work) => work.path === path));
  const isWrittenHere = files.length > 0 || !areFetched(commits);
  const isHere = isWrittenHere || written.length === 0 && commits.length > 0;
  // A submit without a message would count as a repeat of the repair that brought this work back.
  const { restored } = readNotes(clone);
  const needsMessage = files.length > 0 || restored?.head === head && restored.message === null;
  const message = needsMessage ? "MSG" : undefined;
  const { key, ...check } = await lazily(context, () => stoppedFlags(clone, commits, files));
  const flags = { message, background: true, ...ANY_BRANCH, ...check };
  const submit = isHere ? spell("submit", flags) : spell("reopen", drafts[0]!.name, ANY_BRANCH);
  const branches = isHere ? await branchesInDoubt(context) : [];
  const isWritten = isWrittenHere || written.length > 0;
  const tidy = files.length > 0 ? "delete any scratch files and " : "";
  const condition = isWritten
    ? "it should land"
    : "those commits, which this clone has fetched, are your own task";
  // A question recommends none of its answers.
  const opening = isWritten && branches.length === 0 ? "If" : "Only if";
  const answers = branches.length === 0
    ? [`${opening} ${condition}, ${tidy}run ${submit}`]
    : branches.map((branch) =>
      `${opening} ${condition} ${isWritten ? "on" : "for"} ${branch}, ${tidy}run ${
        spell("submit", flags, { branch })
      }`
    );
  const choices = !isWritten && wereCheckedOut(commits.toReversed())
    ? [
      `Only if those commits, which this clone has fetched, are somebody else's work, run ${leave}`,
      ...answers,
    ]
    : [
      ...answers,
      `${opening} ${isWritten ? "none of it should land" : "they are not"}, run ${leave}`,
    ];
  const hint = [
    "No task is left to land, but this work has not been submitted:",
    ...commits.slice(0, MAX_NAMED).map(({ oid }) => `  ${describeCommit(clone, oid)}`),
    ...commits.length > MAX_NAMED ? [`  and ${commits.length - MAX_NAMED} more commits`] : [],
    ...edited.length > 0 ? [`  edits to ${listPaths(edited)}`] : [],
    ...submodules.map((work) => `  ${describeSubmoduleWork(work)}`),
    ...drafts.map((draft) => `  ${describeDraft(context, draft)}`),
    ...submodules.map((work) => adviceOnSubmodule(clone, work)),
    ...choices,
    ...isHere && key !== undefined
      ? [`If this is the work of the submit that stopped, add its --key ${shellWord(key)}`]
      : [],
    ...drafts.filter((draft) => orphans.includes(draft.position.head) && !isEdited(clone, draft))
      .map(({ name }) =>
        `Only if ${name} has landed in another form, run ${spell("abandon", name, ANY_BRANCH)}`
      ),
  ].join("\n");
  const unsubmitted = {
    commits: commits.slice(0, MAX_LISTED).map(({ oid }) => oid),
    files: files.slice(0, MAX_LISTED).map(pathText),
    submit,
    leave,
  };
  // Only the agent knows which of the two is right, so a script gets no command to obey.
  return { outcome: "refused", hint, command: null, unsubmitted };
}

const isEdited = ({ objects }: Repository, { files, position }: Draft): boolean =>
  files !== summaryOf(objects, position.head).tree;

/** A draft may be only a task's copy whose conflict was resolved in a rebase. */
function commitsIn(view: View, { position }: Draft): Commit[] {
  const tip = lastSeenTip(view.clone, view.remote, position.branch);
  return leftToSubmit(readWork(view, position, tip));
}

/** Newest first. */
async function askOrigin(context: Context): Promise<Commit[]> {
  const { signal } = context;
  const session = await openSession(context, { cached: true });
  const objects = createWorkingObjects(session.origin, context.repository().objects);
  const queues = queuesBeside(session, signal);
  const view = { ...viewOf(context, session.queue.names.branchName), isOfOrigin: queues.has };
  return unsubmittedIn(await gapAtOrigin(view, { objects, queueOf: queues.of, signal })).reverse();
}

const describeCommit = ({ objects }: Repository, oid: Oid): string =>
  `commit ${shortOid(oid)} ${quoteTitle(summaryOf(objects, oid).subject)}`;
