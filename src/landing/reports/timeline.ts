/**
 * The report's timeline. Tickets are shown in sections, each with its own time axis, so that a bar stays
 * readable however long the whole period is. A section has a row for each machine that ran checks, and
 * one for each ticket. Long idle periods are shortened.
 */
import { spell } from "../../advice/spell.ts";
import { formatDuration } from "../../platform/format.ts";
import type { TicketEntry } from "../queue/chain/chain.ts";
import type { PastRun } from "../queue/chain/message-schemas.ts";
import { withoutWaysOut } from "../queue/chain/report-parser.ts";
import type { TaskStatusDocument } from "../clone/tasks/ledger/schema.ts";
import { type StateWord, wordForReason } from "../clone/tasks/ledger/states.ts";
import type { RunInProgress } from "./activity.ts";
import { between, type Finished, type TicketFacts, validTime } from "./history.ts";
import { formatTime, type Markup, markup, percent } from "./html.ts";
import { groupBy } from "../../platform/group-by.ts";
import { hostOfMachine } from "../checks/runs/machine-name.ts";
import type { Withdrawal } from "./withdrawals.ts";
import { describeProcess } from "../queue/chain/process-name.ts";
import { stripColour } from "../../platform/colour.ts";
import { shortOid } from "../../git/objects/oid.ts";

const SECTION_TICKETS = 25;
const OPEN_SECTIONS = 2;
const MAX_LABEL = 200;
const MAX_FILES = 20;
/** Of a longer report the page shows the start and the end. */
const MAX_REPORT = 4000;

export interface Row extends TicketFacts {
  readonly ticket: number;
  readonly candidate: string;
  readonly submitter: string;
  readonly state: "landed" | "refused" | "withdrawn" | "running" | "waiting";
  readonly reason: string;
  /** What `status` calls its state. */
  readonly word?: StateWord | "replaced";
  /** The files and the report of a refusal, and flaky checks. */
  readonly details: string;
  /** The run that decided the ticket, or that covers it now. */
  readonly run: {
    readonly id: string;
    readonly machine: string;
    readonly endedAt?: number | undefined;
  } | null;
  /** Failed batches, retries and control runs that ended with this ticket, and its probes. */
  readonly otherRuns?: readonly (PastRun & { isProbe?: boolean })[] | undefined;
}

/** @param task gives the row its state, if this ticket decides that task */
export function rowOfFinished(
  { result: { message }, ...facts }: Finished,
  task?: TaskStatusDocument,
  { withdrawn, replacedBy }: Withdrawal = {},
): Row {
  const { ticket, candidate, submitter, landed, reason, files = [], agentq } = message;
  // The ways around the task below were for the submitter, at the time.
  const report = withoutWaysOut(message.report ?? "");
  const details = [
    ...(agentq?.flaky ?? []).map((command) => `Failed, then passed: ${command}`),
    ...(agentq?.flakyTests ?? []).map((name) => `Flaky test: ${name}`),
    ...agentq?.approvedBy ? [`Approved by ${agentq.approvedBy}`] : [],
    ...files.slice(0, MAX_FILES),
    ...replacedBy === undefined ? [] : [`Replaced by ticket ${replacedBy}`],
    ...landed || withdrawn ? [] : [stripColour(report).replaceAll("\r\n", "\n")],
  ].join("\n").trim();
  return {
    ...facts,
    ticket,
    candidate,
    submitter,
    state: landed ? "landed" : withdrawn ? "withdrawn" : "refused",
    reason,
    word: replacedBy !== undefined
      ? "replaced"
      : task?.ticket === ticket
      ? task.state
      : task?.tickets.find((one) => one.ticket === ticket)?.state ?? wordForReason(reason),
    details: details.length <= MAX_REPORT ? details : [
      details.slice(0, MAX_REPORT / 2),
      `[… ${spell("show", ticket)} prints the rest …]`,
      details.slice(-MAX_REPORT / 2),
    ].join("\n"),
    run: agentq?.run ?? null,
    otherRuns: [
      ...agentq?.otherRuns ?? [],
      ...(agentq?.probes ?? []).map((probe) => ({ ...probe, isProbe: true })),
    ].filter((run) => validTime(run.startedAt) && validTime(run.endedAt)),
  };
}

export function rowOfWaiting(
  { message, seconds }: TicketEntry,
  runs: readonly RunInProgress[],
  now: number,
): Row {
  const { ticket, candidate, submitter, agentq } = message;
  const run = runs.find(({ first, last, expiresAt }) =>
    first <= ticket && ticket <= last && now <= (expiresAt ?? now)
  );
  const state = run ? "running" : "waiting";
  return {
    ticket,
    candidate,
    submitter,
    worktree: agentq?.worktree,
    subject: (agentq?.title || agentq?.subject) ?? null,
    author: agentq?.author ?? null,
    submittedAt: validTime(agentq?.submittedAt ?? seconds * 1000),
    startedAt: validTime(run?.startedAt),
    endedAt: now,
    state,
    reason: run ? "checking" : "queued",
    details: "",
    run: run ? { id: String(run.last), machine: run.machine } : null,
  };
}

/** @param rows newest first */
export function timeline(rows: readonly Row[]): Markup[] {
  return Array.from({ length: Math.ceil(rows.length / SECTION_TICKETS) }, (_, i) => {
    const own = rows.slice(i * SECTION_TICKETS, (i + 1) * SECTION_TICKETS);
    const axis = axisOf(own);
    const refused = own.filter(({ state }) => state === "refused").length;
    return markup`<details class="section"${i < OPEN_SECTIONS && markup` open`}>
<summary><b>${range(own.at(-1)!.ticket, own[0]!.ticket)}</b> <span class="dim">${
      axis && `${formatTime(axis.timeAt(0))} to ${formatTime(axis.timeAt(1))}`
    }${refused > 0 && ` · ${refused} refused`}</span></summary>
${axis && [axisRow(axis), machineRows(own, axis)]}${
      own.map((row) => ticketRow(row, own, axis))
    }</details>
`;
  });
}

const range = (first: number, last: number): string =>
  first === last ? `Ticket ${last}` : `Tickets ${first}–${last}`;

type Period = [from: number, to: number];

interface Axis {
  /** The place of a time, from 0 to 1. */
  placeOf(time: number): number;
  timeAt(place: number): number;
  /** The idle periods that were shortened. */
  readonly gaps: readonly Period[];
}

/** Null if no time is known. */
function axisOf(rows: readonly Row[]): Axis | null {
  const periods = rows.flatMap(({ submittedAt, startedAt, endedAt, otherRuns = [] }): Period[] => {
    const times = [submittedAt, startedAt, endedAt].filter((time) => time !== null);
    times.push(...otherRuns.flatMap((run) => [run.startedAt, run.endedAt]));
    return times.length > 0 ? [[Math.min(...times), Math.max(...times)]] : [];
  }).sort(([a], [b]) => a - b);
  if (periods.length === 0) return null;
  const start = periods[0]![0];
  const idle: Period[] = [];
  let end = start;
  for (const [from, to] of periods) {
    if (from > end) idle.push([end, from]);
    end = Math.max(end, to);
  }
  const busy = idle.reduce((ms, [from, to]) => ms - (to - from), end - start);
  const longest = Math.max(1000, busy / 20);
  const gaps = idle.filter(([from, to]) => to - from > longest);
  const offset = (time: number) =>
    gaps.reduce(
      (ms, [from, to]) => ms - Math.max(0, Math.min(time, to) - from) * (1 - longest / (to - from)),
      time - start,
    );
  const length = Math.max(1, offset(end));
  return {
    gaps,
    placeOf: (time) => offset(time) / length,
    timeAt(place) {
      let [low, high] = [start, end];
      while (high - low > 1) {
        const middle = (low + high) / 2;
        if (offset(middle) < place * length) low = middle;
        else high = middle;
      }
      return high;
    },
  };
}

function bar(
  axis: Axis,
  kind: string,
  from: number | null,
  to: number | null,
  title = "",
  text = "",
) {
  if (from === null || to === null) return null;
  const left = axis.placeOf(Math.min(from, to));
  return markup`<i class="${kind}" style="left:${percent(left)};width:${
    percent(axis.placeOf(to) - left)
  }"${title !== "" && markup` title="${title}"`}>${text}</i>`;
}

function axisRow(axis: Axis): Markup {
  const span = axis.timeAt(1) - axis.timeAt(0);
  const [start, end] = span > 86_400_000 ? [5, 16] : span > 600_000 ? [11, 16] : [11, 19];
  const ticks = (end - start > 5 ? [0, 0.5, 1] : [0, 0.25, 0.5, 0.75, 1]).map((place) =>
    markup`<span style="left:${percent(place)};translate:-${percent(place % 1 ? 0.5 : place)}">${
      new Date(axis.timeAt(place)).toISOString().slice(start, end).replace("T", " ")
    }</span>`
  );
  const gaps = axis.gaps.map(([from, to]) =>
    bar(axis, "idle", from, to, `Idle for ${formatDuration(to - from)}`)
  );
  return markup`<div class="row head"><span>#</span><span>Subject</span><span>Author</span><span>Result</span><span class="number">Wait</span><span class="track axis">${ticks}${gaps}</span></div>\n`;
}

interface DrawnRun {
  readonly machine: string;
  readonly from: number;
  readonly to: number;
  readonly state: Row["state"] | "search";
  readonly name: string;
}

/** The runs that decided nothing by themselves, with the tickets that they covered. */
function otherRunsOf(rows: readonly Row[]): (DrawnRun & { first: number; last: number })[] {
  return rows.flatMap(({ ticket: last, otherRuns = [] }) =>
    otherRuns.map(({ machine, first, control, isProbe, passed, startedAt: from, endedAt: to }) => {
      const name = `${range(first, last)}${control ? " left out" : ""}, ${isProbe ? "probe " : ""}${
        passed ? "passed" : "failed"
      }`;
      return {
        machine: hostOfMachine(machine),
        from,
        to,
        state: "search" as const,
        name,
        first,
        last,
      };
    })
  );
}

const endOfChecks = ({ startedAt, durationMs, endedAt }: Row): number | null =>
  startedAt === null || durationMs === undefined ? endedAt : startedAt + durationMs;

/** When the runs began that followed the deciding one on its machine. */
const startsAfter = ({ run, startedAt, otherRuns = [] }: Row): number[] =>
  otherRuns.filter((other) => other.machine === run!.machine && other.startedAt > startedAt!)
    .map((other) => other.startedAt);

/** The runs of these tickets. Runs that overlap on one machine get rows of their own. */
function machineRows(rows: readonly Row[], axis: Axis): Markup[] {
  const timed = rows.filter((row) => row.run && row.startedAt !== null && row.endedAt !== null);
  const deciding = [...groupBy(timed, ({ run }) => `${run!.id} ${run!.machine}`).values()]
    .map((tickets): DrawnRun => {
      const oldest = tickets.at(-1)!;
      return {
        machine: hostOfMachine(oldest.run!.machine),
        from: oldest.startedAt!,
        // A control run may follow it, before the result is recorded.
        to: Math.min(endOfChecks(oldest)!, ...startsAfter(oldest)),
        state: tickets[0]!.state,
        name: range(oldest.ticket, tickets[0]!.ticket),
      };
    });
  const runs = [...deciding, ...otherRunsOf(rows)].sort((a, b) => a.from - b.from);
  const lanes: (typeof runs)[] = [];
  for (const run of runs) {
    // A run is drawn until its result, which may be recorded a little after the next run has started.
    const free = lanes.find((lane) => {
      const { machine, from, to } = lane.at(-1)!;
      return machine === run.machine && to - run.from <= (to - from) / 10;
    });
    if (free) free.push(run);
    else lanes.push([run]);
  }
  return lanes.sort(([a], [b]) => a!.machine.localeCompare(b!.machine)).map((lane) =>
    markup`<div class="row machine"><span>Runs on ${
      lane[0]!.machine.slice(0, MAX_LABEL)
    }</span><span class="track">${
      lane.map(({ state, from, to, name }) =>
        bar(
          axis,
          `run ${state}`,
          from,
          to,
          `${name}: ${formatDuration(to - from)}`,
          axis.placeOf(to) - axis.placeOf(from) > 0.12 ? name.split(/[ ,]/)[1] : "",
        )
      )
    }</span></div>\n`
  );
}

function ticketRow(row: Row, section: readonly Row[], axis: Axis | null): Markup {
  const { ticket, state, submittedAt, startedAt, endedAt, run, details } = row;
  const who = row.author ?? describeProcess(row.submitter);
  const [subject, author, reason] = [
    row.subject ?? shortOid(row.candidate),
    // The worktrees of one clone have the same author, and the column shows only the start.
    row.worktree ? `${row.worktree} (${who})` : who,
    row.word === "refused" ? `refused: ${row.reason}` : row.word ?? row.reason,
  ].map((text) => text.slice(0, MAX_LABEL)) as [string, string, string];
  const [wait, duration] = [between(submittedAt, endedAt), between(startedAt, endOfChecks(row))];
  const facts = [
    subject,
    `Commit ${shortOid(row.candidate)} by ${author}`,
    submittedAt !== null && `Submitted ${formatTime(submittedAt)}`,
    duration !== null &&
    `${state === "running" ? "Checking for" : "Took"} ${formatDuration(duration)}`,
    run && `Checked on ${hostOfMachine(run.machine).slice(0, MAX_LABEL)}`,
  ].filter(Boolean).join(" · ");
  const bars = axis && [
    bar(axis, "waiting", submittedAt, endedAt),
    state !== "waiting" && bar(axis, state, startedAt ?? endedAt, endOfChecks(row)),
    otherRunsOf(section).filter(({ first, last }) => first <= ticket && ticket <= last)
      .map(({ state, from, to, name }) => bar(axis, state, from, to, name)),
  ];
  return markup`<details class="ticket" id="ticket-${ticket}"><summary class="row"><span class="dim">${ticket}</span><span class="subject">${subject}</span><span class="author">${author}</span><span class="result ${state}">${reason}</span><span class="number">${
    wait !== null && formatDuration(wait)
  }</span><span class="track">${bars}</span></summary><p>${facts}</p>${
    details !== "" && markup`<pre>${details}</pre>`
  }</details>\n`;
}
