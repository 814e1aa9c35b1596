/** Says what a switch has set aside, and brings that along on request. Agents often type first, and switch second. */
import { spell } from "../../../../../advice/spell.ts";
import { AgentqError, orElse } from "../../../../../errors.ts";
import { readMergeHeads } from "../../../../../git/merge-state/merge-state.ts";
import { storeTree } from "../../../../../git/objects/tree-store.ts";
import { listPaths } from "../../../../../git/paths/path-quote.ts";
import type { Oid } from "../../../../../git/types.ts";
import { headTree } from "../../../../../git/worktree/status.ts";
import { mergeTrees } from "../../../../../merge/merge-trees.ts";
import type { Overlay } from "../../../../../merge/overlay.ts";
import { pathText } from "../../../../../merge/state.ts";
import { treePaths } from "../../../../../merge/tree-paths.ts";
import type { Context } from "../../../call/context.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { mergeOptionsAt } from "../../../../integrate/provenance/commits.ts";
import { repairMessage } from "../../../submission/prepare/repair-commit.ts";
import { reopenedTask } from "../../../call/inventory.ts";
import { ownChange, taskHistory } from "../../../../clone/tasks/change.ts";
import { argumentFor, describeTask } from "../../../../clone/tasks/naming.ts";
import { hasFailedCheck } from "../../../../clone/tasks/task.ts";
import { identityLine } from "../../../../clone/working-copy/identity.ts";
import { leaveConflict } from "../../../../clone/working-copy/rebuild/conflict.ts";
import { lastSeenTip } from "../../../../clone/working-copy/switch/lines.ts";
import { readNotes, writeNotes } from "../../../../clone/working-copy/switch/notes.ts";
import { switchWorktree } from "../../../../clone/working-copy/switch/switch.ts";
import { draftOf, isUntouched } from "./detour.ts";
import { nextSubmit, type Outcome, RESOLVE } from "../shared/document.ts";
import {
  type Draft,
  findDraft,
  reinstateDraft,
  retireDraft,
} from "../../../../clone/working-copy/switch/drafts.ts";
import { lazily } from "../../../call/lazily.ts";
import { ANY_BRANCH } from "../shared/find.ts";
import { openWorktree } from "../shared/worktree.ts";

/** The tree that a draft's commits and edits start from. */
function baseOf(context: Context, history: Overlay, { position }: Draft): Oid {
  const tip = lastSeenTip(context.repository(), context.remote, position.branch);
  return ownChange(history, position, tip ?? position.head).from;
}

/** Such as `draft d1, which changes a.txt`. */
export function describeDraft(context: Context, draft: Draft): string {
  const history = taskHistory(context.repository().objects, tasksOf(context).list());
  const changes = orElse(
    [],
    () => treePaths(history).differences(baseOf(context, history, draft), draft.files),
  );
  const paths = listPaths(changes.map(({ path }) => path));
  return `draft ${draft.name}${changes.length > 0 ? `, which changes ${paths}` : ""}`;
}

const carryCommand = ({ name }: Draft): string =>
  spell("reopen", name, { carry: true }, ANY_BRANCH);

export function offerToCarry(context: Context, draft: Draft | undefined): string[] {
  if (draft === undefined) return [];
  return [
    `This has set aside ${describeDraft(context, draft)}.`,
    `Only if those changes belong to this task, bring them here with ${carryCommand(draft)}`,
  ];
}

/** Stops the repair of a task that is as it was, while edits lie in the draft. @throws `needs-choice` */
export async function assertFixIsHere(context: Context): Promise<void> {
  const repository = context.repository();
  const { detour } = readNotes(repository);
  const [task, draft] = [reopenedTask(context), detour && draftOf(repository, detour)];
  if (!task || !draft || readMergeHeads(repository.gitDir).length > 0) return;
  const hasFailed = hasFailedCheck(task);
  if (!hasFailed && detour!.was !== "waiting" || !isUntouched(await openWorktree(context))) return;
  const [carry, repair] = [carryCommand(draft), spell("submit", { replace: argumentFor(task) })];
  throw new AgentqError(
    "needs-choice",
    `nothing was queued: ${describeTask(task)} is unchanged, and your edits are in ${
      describeDraft(context, draft)
    }`,
    {
      hint: `If those edits are the fix, run ${carry} && ${spell("submit")}\n` +
        `Otherwise make the fix, and repeat this command. To check the task again as it is, run ${repair}`,
      details: { carry, repair },
    },
  );
}

/** `reopen DRAFT --carry`: applies a draft's changes to the files as they are. A backup ref keeps its commits. */
export async function carryDraft(context: Context, name: string): Promise<Outcome> {
  const { repository, copy, stored, position, tip, notes } = await openWorktree(context);
  const { objects } = repository;
  const { head, branch } = position;
  const draft = findDraft(repository, name);
  if (copy.merging.length > 0) {
    throw new AgentqError("operation-in-progress", "A merge is in progress.", {
      hint: `Resolve its conflicts, and run ${spell("commit")} && ${carryCommand(draft)}`,
    });
  }
  const task = reopenedTask(context);
  const history = taskHistory(objects, tasksOf(context).list());
  const options = { ...mergeOptionsAt(history, tip), labels: { ours: "HEAD", theirs: name } };
  const merged = await lazily(
    context,
    () => mergeTrees(history, baseOf(context, history, draft), stored.files, draft.files, options),
  );
  if (merged.clean) {
    objects.batch(() => storeTree(objects, history, merged.tree));
    await lazily(
      context,
      () => switchWorktree(repository, stored, { head, files: merged.tree, label: name }),
    );
  } else {
    if (stored.files !== headTree(repository)) {
      throw new AgentqError(
        "work-tree-dirty",
        `${name} has conflicts here, and there are uncommitted changes.`,
        {
          hint: `Run ${spell("commit", { message: "wip" })} && ${carryCommand(draft)}`,
        },
      );
    }
    const message = task ? repairMessage(repository, task) : "wip\n";
    const unfinished = {
      head,
      onto: head,
      author: identityLine(repository.config, "author"),
      message,
      sources: [draft.commit],
    };
    const warnings = await lazily(
      context,
      () => leaveConflict(repository, { ...merged, objects: history }, unfinished),
    );
    for (const warning of warnings) context.progress.warn(warning);
  }
  if (notes.detour) {
    const { from, draft: returning, editedInDraft } = notes.detour;
    const before = notes.detour.carried ?? { from, draft: returning, editedInDraft, drafts: [] };
    const below = from.base ?? lastSeenTip(repository, context.remote, from.branch) ?? tip;
    const detour = {
      ...notes.detour,
      carried: { ...before, drafts: [...before.drafts, draft.commit] },
      ...(returning === draft.commit &&
        { from: { ...from, head: below }, draft: null, editedInDraft: undefined }),
    };
    writeNotes(repository, { ...notes, detour });
  }
  retireDraft(repository, draft);
  const conflicts = merged.conflicts.map(({ path, message }) => ({
    path: pathText(path),
    message,
  }));
  const hint = `${conflicts.length > 0 ? `${RESOLVE} ` : ""}When the work is ready, run ${
    nextSubmit(task ? undefined : "MSG")
  }`;
  return { outcome: "restored", branch, conflicts, hint };
}

/** Makes drafts again of what was carried into a repair that has not been submitted. */
export function undoCarrying(context: Context): void {
  const repository = context.repository();
  const notes = readNotes(repository);
  const { detour } = notes;
  if (!detour?.carried || tasksOf(context).get(detour.task)?.mark !== "reopened") return;
  const { drafts, ...before } = detour.carried;
  for (const commit of drafts) reinstateDraft(repository, commit);
  writeNotes(repository, { ...notes, detour: { ...detour, ...before, carried: undefined } });
}
