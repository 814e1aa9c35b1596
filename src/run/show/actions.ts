/** The commands with which a job's owner undoes or answers it. Each names the job by its id. */
import { spell } from "../../advice/spell.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import type { JobReport } from "../rules/document.ts";
import { needsAnswer } from "../rules/marks.ts";

export interface Action {
  readonly words: string;
  readonly command: string;
}

/** @param where the flags that name the backend */
function retryCommand({ queue, id, failed }: JobReport, where: string, note = ""): string {
  const names = [queue, failed ?? id].map(shellWord).join(" ");
  const flag = note && ` --note ${note}`;
  return id.startsWith("-")
    ? `agentq queue failed retry${where}${flag} -- ${names}`
    : `agentq queue failed retry${where} ${names}${flag}`;
}

/** The one command that the job's document gives. A script gets none that brings back what a person has removed. */
export function commandOf(job: JobReport, where: string): string | null {
  const { command, outcome, queue, blocked } = job;
  if (command !== null) return command;
  if (job.isDone || job.isSetAside || job.waitsFor !== null || job.state === "removed") return null;
  if (outcome === "unfinished") return `agentq queue messages ${shellWord(queue)}${where}`;
  return job.failed !== null ? retryCommand(job, where, blocked ? "ANSWER" : "") : null;
}

/** The one command that answers a job which needs a person, or brings back one that was removed. */
export function answerOf(job: JobReport, where: string): string | null {
  const { id, outcome, command, failed, blocked, failure } = job;
  if (job.state === "removed" && !job.isSetAside) {
    if (job.canBeSentBack) return retryCommand(job, where, "WHY");
    return failed === null ? command : retryCommand(job, where);
  }
  if (!needsAnswer(job)) return null;
  if (outcome === "approval") return spell("approve", { key: id, branch: job.branch ?? undefined });
  if (blocked !== null) return retryCommand(job, where, "ANSWER");
  return failed !== null && (failure !== null || command === null)
    ? retryCommand(job, where)
    : command;
}

export function actionsOf(job: JobReport, where: string): Action[] {
  const { id, queue, state, outcome, command, failed, blocked, canBeSentBack } = job;
  const key = { key: id, branch: job.branch ?? undefined };
  const actions: Record<string, string | false | null> = {
    "Undo it": state === "landed" && spell("revert", key),
    "Read and approve it": outcome === "approval" && spell("approve", key),
    "Next": state !== "landed" && outcome !== "approval" && !canBeSentBack && command,
    "Answer it": blocked !== null && retryCommand(job, where, "ANSWER"),
    "Try it again": blocked === null && failed !== null && state !== "landed" &&
      job.waitsFor === null &&
      retryCommand(job, where),
    "Send it back": canBeSentBack && retryCommand(job, where, "WHY"),
    "Stop it": outcome === "unfinished" &&
      `agentq queue cancel --running${where} -- ${shellWord(queue)} ${shellWord(id)}`,
  };
  return Object.entries(actions).flatMap(([words, line]) => line ? { words, command: line } : []);
}
