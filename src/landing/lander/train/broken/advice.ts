/** Tells the submitter of a ticket that a broken branch refused what to do: repair it, or carry on. */
import { spell } from "../../../../advice/spell.ts";
import type { Breakage } from "../../../queue/chain/message-schemas.ts";
import { taskOrTicketName } from "../../../queue/chain/task-names.ts";
import { machineAmong } from "../../../checks/runs/machine-name.ts";
import { shortOid } from "../../../../git/objects/oid.ts";

export interface BrokenAdvice {
  readonly broken: Breakage & { advice: string[] };
  /** The first command of the advice. */
  readonly command: string;
}

/** The fields that the ticket's result document gains. */
export function adviseOnBreakage(ticket: number, broken: Breakage): BrokenAdvice {
  if (broken.asked.ticket === ticket) return askToRepair(broken, "Please repair the branch.");
  const command = spell("wait");
  const advice = [
    ...doubtAbout(broken),
    `${whoWasAsked(broken)} was asked to repair the branch, so carry on with your work.`,
    `To queue this task again once the branch has moved, run ${command}`,
  ];
  return { broken: { ...broken, advice }, command };
}

/** The same fields, once `dueAt` has passed without a repair. */
export function askInTurn(broken: Breakage): BrokenAdvice {
  return askToRepair(
    broken,
    `${
      whoWasAsked(broken)
    } was asked to repair the branch, but no repair has come. Please repair it.`,
  );
}

const whoWasAsked = ({ asked }: Breakage): string =>
  `The submitter of ticket ${asked.ticket} (${asked.who})`;

function askToRepair(broken: Breakage, request: string): BrokenAdvice {
  const command = spell("start");
  // The refused task's own check and key say nothing about a repair.
  const flags = { urgent: true, verifyCmd: null, verifyTimeout: null, key: null };
  const untried = broken.commits.filter(({ commit }) => !broken.failedReverts?.includes(commit));
  const [only] = broken.count === 1 ? untried.filter(({ isMerge }) => !isMerge) : [];
  const doubt = doubtAbout(broken);
  const advice = [
    ...doubt.length > 0
      ? [...doubt, "Repair the branch only if that machine is not the cause."]
      : [request, ...causesOf(broken)],
    `To begin the repair, run ${command}`,
    `Fix the failure, then run ${spell("submit", { message: "Repair the branch" }, flags)}`,
  ];
  if (only) {
    advice.push(
      `To undo that commit instead, run ${spell("revert", shortOid(only.commit), flags)}`,
    );
  } else if (broken.count > (broken.failedReverts?.length ?? 0)) {
    advice.push(`To undo one of those commits instead, run ${spell("revert", "COMMIT", flags)}`);
  }
  const otherwise = doubt.length > 0
    ? "once that machine is in order"
    : "if the cause was an outage that has ended";
  advice.push(`Afterwards, or ${otherwise}, run ${spell("wait")}`);
  return { broken: { ...broken, advice }, command };
}

/** Empty unless no commit explains the failure, and it has shown on one machine or where the check passed before. */
function doubtAbout(
  { failedOn, passedOn, lastPass, count, refusedSince = [] }: Breakage,
): string[] {
  if (!passedOn || !lastPass || count > 0) return [];
  const hasPassedThere = failedOn.includes(passedOn);
  if (!hasPassedThere && failedOn.length !== 1) return [];
  const nameOf = (machine: string): string =>
    machineAmong(machine, hasPassedThere ? [] : [passedOn, ...failedOn]);
  const passed = `Commit ${shortOid(lastPass)} passed this check on ${nameOf(passedOn)}`;
  const tasks = listTasks(refusedSince);
  return [
    hasPassedThere
      ? `${passed}, and the branch now fails it there, although no commit has bypassed the queue.`
      : `${passed}, and the branch has failed it only on ${nameOf(failedOn[0]!)}.`,
    "Look at that machine first: its variables, tools and services.",
    ...tasks.length > 0
      ? [
        "Since that pass, this refused work has run there, and may have left something behind:",
        ...tasks,
      ]
      : [],
  ];
}

const listTasks = (tasks: Breakage["refusedSince"] = []): string[] =>
  tasks.map(({ ticket, number, title }) =>
    `  ${taskOrTicketName(number, ticket)} ${JSON.stringify(title)}`
  );

function causesOf({ lastPass, count, commits, failedReverts, skippedSince }: Breakage): string[] {
  if (lastPass === null) return ["No recent landing has passed this check."];
  const passed = `The check last passed at ${shortOid(lastPass)}.`;
  if (count === 0 && skippedSince) {
    return [`${passed} Since then, this work has landed without it:`, ...listTasks(skippedSince)];
  }
  if (count === 0) {
    return [
      `${passed} No commit has bypassed the queue since, so a tool or a service may have changed.`,
    ];
  }
  return [
    `${passed} Since then, ${
      count === 1 ? "this commit has" : "these commits have"
    } bypassed the queue:`,
    ...commits.map(({ commit, subject, author }) => {
      const note = failedReverts?.includes(commit) ? " (reverting it did not help)" : "";
      return `  ${shortOid(commit)} "${subject}" by ${author}${note}`;
    }),
    ...count > commits.length ? [`  and ${count - commits.length} more`] : [],
  ];
}
