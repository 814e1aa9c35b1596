/** A night while it runs: one line for each result, above a block that a terminal redraws. */
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import { formatUsd } from "../../src/platform/format.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/state-words.ts";
import type { Progress } from "./progress.ts";
import {
  costOfNight,
  describeCounts,
  factsOf,
  row,
  timeOfDay,
  titleOf,
  wrapped,
} from "./run-lines.ts";
import { shortAge, truncate } from "./table.ts";
import { escapeLine } from "./escape.ts";

const REDRAW_MS = 1000;
const STATE_WIDTH = STATE_WORDS["needs-person"].length + 2;

/** A job that this process holds. */
export interface Busy {
  readonly job: JobReport;
  /** When its present delivery began. */
  readonly since: number;
  /** The last line of its agent or its check. */
  activity: string;
}

export interface Night {
  /** Those that had not ended when the run began. */
  readonly jobs: readonly JobReport[];
  readonly busy: readonly Busy[];
  readonly beganAt: number;
  readonly budget: number | undefined;
}

export function frame(
  { jobs, busy, beganAt, budget }: Night,
  { columns, rows }: { columns: number; rows: number },
  now: number,
): string[] {
  const lines = busy.map(({ job, since, activity }) => {
    const lead = `       ${STATE_WORDS[job.state].padEnd(STATE_WIDTH)}`;
    const step = activity || job.stage;
    const title = truncate(
      escapeLine(titleOf(job)),
      Math.max(10, Math.floor((columns - lead.length) * 0.5)),
    );
    return row(lead, `${title}: ${step}`, factsOf(job, shortAge(since, now)), columns);
  });
  const cost = costOfNight(jobs) ?? (budget === undefined ? null : 0);
  const spent = cost === null
    ? []
    : [formatUsd(cost) + (budget === undefined ? "" : ` of ${formatUsd(budget)}`)];
  const totals = [describeCounts(jobs), shortAge(beganAt, now), ...spent].join("   ");
  return [...lines, ...wrapped("", totals, columns)].slice(1 - rows);
}

/** The line for a change of a job, or null if that is no result. */
export function resultLine(
  job: JobReport,
  { before, parent, since }: {
    before: JobReport | undefined;
    parent: string | undefined;
    since: number;
  },
  columns: number,
  now: number,
): string | null {
  const line = (why: string | null | undefined, facts = ""): string =>
    row(
      `${timeOfDay(now)}  ${STATE_WORDS[job.state].padEnd(STATE_WIDTH)}`,
      titleOf(job) + (why ? `: ${why.replace(/\s+/g, " ").slice(0, 500)}` : ""),
      facts,
      columns,
    );
  if (job.waitsFor !== null) return line(`after "${parent ?? job.waitsFor}"`);
  if (job.outcome !== "unfinished") {
    if (before?.outcome === job.outcome) return null;
    const why = job.outcome === "approval" ? "it needs approval" : job.blocked ?? job.reason;
    return line(why, factsOf(why ? { ...job, changes: null } : job, shortAge(since, now)));
  }
  if (job.runs === (before?.runs ?? 0)) return null;
  if (job.stage === "repairing") {
    return line(`repair: ${job.failure?.split("\n").at(-1) ?? "its submit was stopped"}`);
  }
  // A terminal has the block for this.
  return columns === Infinity ? line(null) : null;
}

export interface LiveView {
  show(job: JobReport): void;
  /** Takes the output of a job's agent or check. */
  glimpse(id: string, text: string): void;
  /** Prints news of a job that its report does not show. */
  tell(id: string, text: string): void;
  titleOf(id: string): string | undefined;
  close(): void;
}

/** @param heading gets the jobs as they are at the start */
export function openLiveView(
  progress: Progress,
  budget: number | undefined,
  heading: (jobs: readonly JobReport[]) => string,
): LiveView {
  const { stderr } = process;
  const columns = (): number => stderr.isTTY ? (stderr.columns || 80) - 1 : Infinity;
  const keyOf = ({ queue, id }: JobReport): string => `${queue} ${id}`;
  const known = new Map<string, JobReport>();
  const titles = new Map<string, string>();
  const ofRun = new Set<string>();
  const busy = new Map<string, Busy>();
  /** What was last said about each job's wait. */
  const printed = new Map<string, string>();
  const beganAt = Date.now();
  let hasBegun = false;
  let timer: ReturnType<typeof setInterval> | undefined;

  function draw(): void {
    if (timer === undefined) return;
    const jobs = [...ofRun].map((key) => known.get(key)!);
    const size = { columns: columns(), rows: stderr.rows || 24 };
    progress.block(frame({ jobs, busy: [...busy.values()], beganAt, budget }, size, Date.now()));
  }

  function print(line: string): void {
    progress.line(line);
    draw();
  }

  /** The first jobs come in one turn. */
  function begin(): void {
    if (hasBegun) return;
    hasBegun = true;
    if (stderr.isTTY) {
      timer = setInterval(draw, REDRAW_MS).unref();
      stderr.on("resize", draw);
    }
    print(row("", heading([...known.values()]), "", columns()));
  }

  function isNews(id: string, news: string): boolean {
    const isNew = printed.get(id) !== news;
    printed.set(id, news);
    return isNew;
  }

  function show(job: JobReport): void {
    const key = keyOf(job);
    const before = known.get(key);
    if (before?.isSetAside) return;
    if (known.size === 0) queueMicrotask(begin);
    known.set(key, job);
    titles.set(job.id, titleOf(job));
    if (job.outcome === "unfinished" && !job.isSetAside) ofRun.add(key);
    if (!hasBegun || job.isSetAside) return;
    const { since = Date.now(), activity = "" } = busy.get(key) ?? {};
    if (job.state !== "working" && job.state !== "landing") busy.delete(key);
    else busy.set(key, { job, since, activity: job.stage === before?.stage ? activity : "" });
    if (job.waitsFor !== null && !isNews(job.id, job.waitsFor)) return;
    const parent = titles.get(job.waitsFor ?? "");
    const line = resultLine(job, { before, parent, since }, columns(), Date.now());
    if (line !== null) print(line);
  }

  return {
    show,
    titleOf: (id) => titles.get(id),
    glimpse(id, text) {
      const line = stripVTControlCharacters(text.slice(-1000)).split(/[\r\n]/).findLast((one) =>
        one.trim() !== ""
      );
      for (const one of busy.values()) if (line && one.job.id === id) one.activity = line.trim();
    },
    tell(id, text) {
      const job = [...known.values()].findLast((one) => one.id === id);
      const isShown = job &&
        (job.outcome !== "unfinished" || job.waitsFor !== null || job.isSetAside);
      if (isShown || !isNews(id, text)) return;
      const lead = `${timeOfDay(Date.now())}  ${STATE_WORDS.waiting.padEnd(STATE_WIDTH)}`;
      print(`${lead}${titles.get(id) ?? id}: ${text}`);
    },
    close() {
      clearInterval(timer);
      timer = undefined;
      stderr.off("resize", draw);
      progress.clear();
    },
  };
}
