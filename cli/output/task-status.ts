/** The text of a task's document. */
import type { TaskStatusDocument } from "../../src/landing/client/commands/presentation.ts";
import { escapeLine } from "./escape.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

/** Such as `task 4 landed as 1f3c9a7be042: Add search`. */
export function describeFate(task: TaskStatusDocument, state: string = task.state): string {
  const { number, landed, title, removed } = task;
  const later = removed ? "removed" : state;
  const fate = landed === null
    ? state
    : `landed as ${shortOid(landed)}${later === "landed" ? "" : `, then ${later}`}`;
  return escapeLine(`task ${number} ${fate}: ${title || "-"}`);
}

/** What else a reader has to know about its fate. */
export function remarksOn(task: TaskStatusDocument): string[] {
  const { key, ended, state, reason, includedIn, claimedBy, needs, parent } = task;
  return [
    key && `key: ${key}`,
    task.onBranch !== null && `its change is ${task.onBranch ? "on" : "no longer on"} the branch`,
    task.checksIgnored && "weave landed it, so any checks in agentq.json did not run",
    state === "refused" && `reason: ${reason}`,
    includedIn !== null && `part of task ${includedIn}`,
    ended?.by && `${state} by ${ended.by}${ended.reason ? `: ${ended.reason}` : ""}`,
    claimedBy && `${claimedBy} is repairing it`,
    needs === "parent" && `waits for task ${parent}`,
  ].flatMap((line) => line ? `  ${escapeLine(line)}` : []);
}

const PURPOSES: Readonly<Record<NonNullable<TaskStatusDocument["needs"]>, string>> = {
  repair: "To repair it",
  requeue: "To repair it",
  parent: "To go on",
  branch: "The branch needs a repair. For the steps",
  approval: "A person has to decide. For that",
  person: "A person has to decide. For that",
};

export const describeTaskStatus = (task: TaskStatusDocument): string[] => [
  describeFate(task),
  ...remarksOn(task),
  ...task.command && task.needs
    ? [`  ${PURPOSES[task.needs]}, run ${escapeLine(task.command)}`]
    : [],
];

/** One line of `log --tasks` in a pipe. */
export const describeTaskLine = (
  { number, state, landed, key, title }: TaskStatusDocument,
): string =>
  [number, state, landed ? shortOid(landed) : "-", escapeLine(key ?? "-"), escapeLine(title || "-")]
    .join("\t");
