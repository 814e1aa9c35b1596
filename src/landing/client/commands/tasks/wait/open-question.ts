/** Remembers that `submit` has asked where a commit belongs, so that `wait` does not succeed without it. */
import { isAgentqError, orElse } from "../../../../../errors.ts";
import { resolveCommit } from "../../../../../git/refs/revision.ts";
import { isReadOnly } from "../../../../../platform/fs/read-only.ts";
import { holds } from "../../../../clone/tasks/holdings.ts";
import { lastSeenTip } from "../../../../clone/working-copy/switch/lines.ts";
import {
  readNotes,
  type WorktreeNotes,
  writeNotes,
} from "../../../../clone/working-copy/switch/notes.ts";
import type { Context } from "../../../call/context.ts";

const isQuestion = (error: unknown): boolean =>
  isAgentqError(error, "other-branch") ||
  isAgentqError(error, "usage") && error.details?.branches !== undefined ||
  isAgentqError(error, "config-invalid") && error.details?.branch !== undefined;

/** Runs a submit. Any that gets a result settles the question of an earlier one. */
export async function notingQuestion<T>(
  context: Context,
  revision: string | undefined,
  submit: () => Promise<T>,
): Promise<T> {
  const clone = context.repository();
  function note(question: WorktreeNotes["question"]): void {
    if (clone.workTree === null || isReadOnly(clone.gitDir)) return;
    // The caller needs the submit's own result more.
    orElse(undefined, () => writeNotes(clone, { ...readNotes(clone), question }));
  }
  try {
    const result = await submit();
    note(undefined);
    return result;
  } catch (error) {
    const head = isQuestion(error) ? clone.head().oid : null;
    if (head !== null && isAgentqError(error)) {
      const text = `The last submit has stopped: ${error.message}\n${error.hint}`;
      note({
        commit: resolveCommit(clone, revision ?? "HEAD"),
        branch: context.branch,
        head,
        text,
      });
    }
    throw error;
  }
}

/**
 * Null once the worktree has left that work behind.
 * `isOfOtherWork` is set if nothing else shows that the commit waits, as after a submit of a release or a named commit.
 */
export function openQuestion(context: Context): { text: string; isOfOtherWork: boolean } | null {
  const clone = context.repository();
  const { question } = readNotes(clone);
  const head = clone.head().oid;
  if (!question || head === null || !holds(clone, head, question.head)) return null;
  const { commit, text, branch } = question;
  const tip = lastSeenTip(clone, context.remote, branch ?? "HEAD");
  const hasLanded = tip !== null && holds(clone, tip, commit);
  const isNamed = branch !== null || commit !== question.head;
  return { text, isOfOtherWork: isNamed && head === question.head && !hasLanded };
}
