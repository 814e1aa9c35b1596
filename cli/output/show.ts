/** The text output of `show`. */
import { spell } from "../../src/advice/spell.ts";
import { shownPath } from "../../src/git/paths/path-quote.ts";
import type {
  ResultDocument,
  ShowCommitDocument,
  ShowDocument,
} from "../../src/landing/client/commands/schemas.ts";
import {
  describeDecision,
  describeProcess,
  HOST,
  hostOfMachine,
  REASONS,
  requestsChanges,
  splitReport,
  wordForReason,
} from "../../src/landing/client/commands/presentation.ts";
import { escapeLine } from "./escape.ts";
import { describeResult, flagsNote } from "./landing.ts";
import { describeFate, remarksOn } from "./task-status.ts";

export function describeTicket(shown: ShowDocument): string {
  const time = (ms: number | null) => {
    const date = new Date(ms ?? NaN);
    return Number.isNaN(date.getTime()) ? null : date.toISOString();
  };
  const undone = shown.result?.undone;
  const first = stateOfTicket(shown);
  const later = undone?.how ?? shown.decision?.kind;
  const history = later ? `${first}, then ${later}` : first;
  const state = needsChanges(shown) ? "changes requested" : history;
  const fields: [string, string | null][] = [
    ["built on", shown.parent === undefined ? null : `task ${shown.parent}`],
    ["overrides", shown.overrides?.join(" ") ?? null],
    ["ticket", `${shown.ticket} (${state})${flagsNote(shown)}`],
    ["pull request", shown.pr?.toString() ?? null],
    ["candidate", shown.candidate],
    ["title", shown.title],
    ["subject", shown.subject === shown.title ? null : shown.subject ?? null],
    ["author", shown.author ?? null],

    ["worktree", shown.worktree ?? null],
    ["submitter", describeProcess(shown.submitter)],
    ["submitted", time(shown.submittedAt)],
    ["verify", shown.verifyCmd],
    ["check", shown.check],
    ["dropped", shown.drops.length > 0 ? shown.drops.map(shownPath).join(", ") : null],
    ["approved by", shown.approvedBy ?? null],
    ["decision", shown.decision ? describeDecision(shown.decision) : null],
    ["lander", shown.result?.lander ? describeProcess(shown.result.lander) : null],
    ["checked on", shown.result?.machine ? hostOfMachine(shown.result.machine) : null],
    ["method", shown.result?.method ?? null],
    ["started", time(shown.result?.startedAt ?? null)],
    ["ended", time(shown.result?.endedAt ?? null)],
    ["branch was at", shown.result?.tip ?? null],
    ["reverted by", undone?.ticket != null ? `ticket ${undone.ticket}` : undone?.commit ?? null],
    ["reason", undone?.why ?? null],
    ["to land it again", undone?.how === "reverted" ? undone.command : null],
  ];
  const head = fields.flatMap(([name, value]) =>
    value === null ? [] : [`${name}: ${value.replace(/\n/g, "\n  ")}`]
  );
  return [...describeItsTask(shown), ...head].join("\n") +
    (shown.result ? `\n${describeResult(withoutOutdated(shown, shown.result))}` : "");
}

/** Until the ticket has a result, only its task knows of the request. */
const needsChanges = ({ ticket, decision, taskStatus: task }: ShowDocument): boolean =>
  decision
    ? requestsChanges(decision)
    : task?.ticket === ticket && task.reason === "declined" && task.state !== "cancelled";

function stateOfTicket({ result, state, checking }: ShowDocument): string {
  if (result) return wordForReason(result.reason);
  if (state === "cancelled") return state;
  return checking ? "checking" : "queued";
}

/** What has become of the task, which may have gone on under another ticket. */
function describeItsTask({ taskStatus: task, checking, latest, result }: ShowDocument): string[] {
  if (task === undefined) return [];
  const attempts = task.tickets.length === 1
    ? []
    : task.tickets.map(({ ticket, state, repairedBy }) => {
      // A request for changes takes a ticket out of the queue, and keeps its task.
      const word = state === "cancelled" && task.state !== "cancelled" ? "withdrawn" : state;
      return escapeLine(`  ticket ${ticket}: ${word}${repairedBy ? `, from ${repairedBy}` : ""}`);
    });
  const state = checking ? "checking" : latest?.undone ?? result?.undone?.how;
  return [describeFate(task, state), ...remarksOn(task), ...attempts];
}

/** Leaves out the parts of a refusal that later events have outdated. */
function withoutOutdated(
  { latest, decision }: ShowDocument,
  result: ResultDocument,
): ResultDocument {
  if (result.outcome !== "refused") return result;
  const { body } = splitReport(result);
  if (decision && requestsChanges(decision)) {
    const report = result.reason === REASONS.cancelled ? "" : body;
    return { ...result, decision, report, broken: undefined, command: undefined };
  }
  if (latest || decision) return { ...result, report: body, broken: undefined, command: undefined };
  return result;
}

export function describeCommit(
  { commit, parents, author, ticket, message }: ShowCommitDocument,
): string {
  return [
    `commit: ${commit}`,
    ...parents.map((parent) => `parent: ${parent}`),
    `author: ${escapeLine(author)}`,
    ...ticket === null ? [] : [`ticket: ${ticket}`],
    `message: ${message.trimEnd().replace(/\r?\n/g, "\n  ")}`,
  ].join("\n");
}

/** The output of `show --log`. */
export function describeLog({ ticket, result, log, logSoFar, checking }: ShowDocument): string {
  if (typeof log === "string") return log;
  if (logSoFar !== undefined) {
    return `${logSoFar}agentq: that is the output so far; there is no result yet`;
  }
  if (!result && checking) {
    return `ticket ${ticket} has no result yet, and its output is on the machine that checks it. To see which, run ${
      spell("status")
    }`;
  }
  if (!result) return `ticket ${ticket} has no result yet; run ${spell("wait", ticket)}`;
  if (result.machine === undefined) return `no check log was recorded for ticket ${ticket}`;
  if (result.machine === HOST) {
    return `the host has no log for ticket ${ticket}. Its result has the links to the jobs:\n` +
      result.report.replace(/^/gm, "  ");
  }
  return `the log of ticket ${ticket} is not in this state directory: its checks ran on ` +
    `${escapeLine(hostOfMachine(result.machine))}. Run ${
      spell("show", ticket, { log: true })
    } there; old logs are deleted.` +
    (result.outcome === "refused"
      ? `\nThe result has its last lines:\n${result.report.replace(/^/gm, "  ")}`
      : "");
}
