/** The text output of `log` and `show`. */
import { spell } from "../../src/advice/spell.ts";
import { shownPath } from "../../src/git/paths/path-quote.ts";
import type {
  ResultDocument,
  ShowCommitDocument,
  ShowDocument,
} from "../../src/landing/client/schemas.ts";
import { describeDecision, HOST, REASONS } from "../../src/landing/client/presentation.ts";
import { formatDuration } from "../../src/platform/format.ts";
import { escapeLine } from "./escape.ts";
import { describeResult, flagsNote, short } from "./landing.ts";
import { table } from "./table.ts";

/** One line of `log`. */
export function describeLine(result: ResultDocument): string {
  const what = result.outcome === "landed"
    ? `landed ${short(result.landed!)}`
    : `refused: ${escapeLine(result.reason)}`;
  const long = result.subject === undefined ? [] : [result.author ?? "-", result.subject ?? "-"];
  return [result.ticket, short(result.candidate), what, ...long.map(escapeLine)].join("\t");
}

/** The lines of `log --long`. */
export function describeResults(
  results: readonly ResultDocument[],
  now: number,
  without: readonly string[] = [],
): string[] {
  const between = (from?: number | null, to?: number | null) =>
    from == null || to == null ? "-" : formatDuration(to - from);
  return table(
    ["TICKET", "COMMIT", "RESULT", "AGE", "WAIT", "DURATION", "AUTHOR", "WORKTREE", "SUBJECT"],
    results.map((result) => [
      String(result.ticket),
      short(result.candidate),
      result.reason,
      between(result.endedAt, now),
      between(result.submittedAt, result.endedAt),
      between(result.startedAt, result.endedAt),
      result.author ?? "-",
      result.worktree ?? "-",
      result.subject ?? "-",
    ]),
    results.some(({ worktree }) => worktree) ? without : [...without, "WORKTREE"],
  );
}

/** The output of `log --open`. */
export function describeOpen(results: readonly ResultDocument[], now: number): string {
  return table(
    ["TICKET", "TASK", "WHERE", "AGE", "RESULT", "SUBJECT"],
    results.map(({ ticket, number, worktree, author, endedAt, reason, subject }) => [
      String(ticket),
      String(number),
      worktree ?? author ?? "-",
      endedAt == null ? "-" : formatDuration(now - endedAt),
      reason,
      subject ?? "-",
    ]),
  ).join("\n");
}

export function describeTicket(shown: ShowDocument): string {
  const time = (ms: number | null) => {
    const date = new Date(ms ?? NaN);
    return Number.isNaN(date.getTime()) ? null : date.toISOString();
  };
  const undone = shown.result?.undone;
  const first = shown.result?.reason === REASONS.cancelled ? REASONS.cancelled : shown.state;
  const later = undone?.how ?? shown.decision?.kind;
  const state = later ? `${first}, then ${later}` : first;
  const fields: [string, string | null][] = [
    ["ticket", `${shown.ticket} (${state})${flagsNote(shown)}`],
    ["pull request", shown.pr?.toString() ?? null],
    ["candidate", shown.candidate],
    ["title", shown.title],
    ["subject", shown.subject ?? null],
    ["author", shown.author ?? null],
    ["task", shown.number?.toString() ?? null],
    ["continues as", shown.continuesAs === undefined ? null : `ticket ${shown.continuesAs}`],
    ["worktree", shown.worktree ?? null],
    ["submitter", shown.submitter],
    ["submitted", time(shown.submittedAt)],
    ["verify", shown.verifyCmd],
    ["check", shown.check],
    ["dropped", shown.drops.length > 0 ? shown.drops.map(shownPath).join(", ") : null],
    ["approved by", shown.approvedBy ?? null],
    ["decision", shown.decision ? describeDecision(shown.decision) : null],
    ["lander", shown.result?.lander ?? null],
    ["checked on", shown.result?.machine ?? null],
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
  return head.join("\n") +
    (shown.result ? `\n${describeResult(shown.result)}` : "");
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
export function describeLog({ ticket, result, log }: ShowDocument): string {
  if (typeof log === "string") return log;
  if (!result) return `ticket ${ticket} has no result yet; run ${spell("wait", ticket)}`;
  if (result.machine === undefined) return `no check log was recorded for ticket ${ticket}`;
  if (result.machine === HOST) {
    return `the host has no log for ticket ${ticket}. Its result has the links to the jobs:\n` +
      result.report.replace(/^/gm, "  ");
  }
  return `the log of ticket ${ticket} is not in this state directory: its checks ran on ` +
    `${escapeLine(result.machine)}. Run ${
      spell("show", ticket, { log: true })
    } there; old logs are deleted.` +
    (result.outcome === "refused"
      ? `\nThe result has its last lines:\n${result.report.replace(/^/gm, "  ")}`
      : "");
}
