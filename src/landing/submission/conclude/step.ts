/** Puts the next step into a refusal. */
import type { Flags } from "../../../advice/command.ts";
import { spell } from "../../../advice/spell.ts";
import { isMergeRefusal, REASONS } from "../../chain/reasons.ts";
import { hasMergeSteps, withoutLocalSteps } from "../../chain/report-parser.ts";
import type { ResultDocument } from "../../schemas.ts";

export interface NextStep {
  readonly sentence: string;
  readonly command: string;
}

/** Makes a command the one way forward from a refusal. */
export function withStep(
  document: ResultDocument,
  { sentence, command }: NextStep,
): ResultDocument {
  const line = `${sentence}, run: ${command}`;
  const report = document.reason === REASONS.blocked
    ? line
    : `${line}\n${withoutLocalSteps(document)}`;
  return { ...document, command, report };
}

/**
 * For `land` and `log`, which report everybody's tasks: the step that `wait` gives to the task's own agent.
 * @param flags those that a command needs for the queue
 */
export function withRepairStep(document: ResultDocument, flags: () => Flags): ResultDocument {
  const { number, reason, blame, command, report } = document;
  if (number === undefined || command !== undefined) return document;
  if (reason === REASONS.blocked) {
    // The stored steps would land or drop the task below, whose repair may be on its way.
    return withStep(document, {
      sentence: `Task ${number} is built on a task that has not landed. To see what it needs`,
      command: spell("status", number, flags()),
    });
  }
  const needsEdit = reason === REASONS.merge
    ? hasMergeSteps(report)
    : isMergeRefusal(reason) || reason === "protected path changed" || blame === "ticket";
  if (!needsEdit) return document;
  return withStep(document, {
    sentence: `Before you repair task ${number}`,
    command: spell("reopen", number, flags()),
  });
}
