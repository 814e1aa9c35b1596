/** The morning after a night: the end of `run`, and `run --status`. An id appears only in a command. */
import { spell } from "../../src/advice/spell.ts";
import { counted, formatUsd } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { byUrgency, needsAnswer } from "../../src/run/rules/marks.ts";
import { STATE_WORDS } from "../../src/run/rules/state-words.ts";
import { answerOf } from "../../src/run/show/actions.ts";
import { escapeLine } from "./escape.ts";
import {
  costOfNight,
  describeCounts,
  describeMark,
  factsOf,
  row,
  timeOfDay,
  titleOf,
  withTitles,
  wrapped,
} from "./run-lines.ts";
import { paragraphs } from "./status.ts";

export interface Morning {
  /** As the user has named it, such as `high,low`. */
  readonly queue: string;
  readonly jobs: readonly JobReport[];
  /** The flags that name the backend. */
  readonly where: string;
  /** Folds nothing. */
  readonly showsAll?: boolean;
}

interface Layout {
  readonly columns: number;
  /** The width of the states' column. */
  readonly indent: number;
  readonly where: string;
  readonly namesQueues: boolean;
  readonly titles: ReadonlyMap<string, string>;
  /** By the id of the job that they wait for. */
  readonly followers: ReadonlyMap<string | null, readonly JobReport[]>;
}

const MAX_REASON_LINES = 5;
const MAX_WAITING = 20;

/** An item that was removed fails each run of its list, until it is ticked or retried. */
const needsYou = (job: JobReport): boolean =>
  needsAnswer(job) ||
  job.state === "removed" && !job.isSetAside && (job.line !== null || job.failed !== null);

const isAtWork = ({ state }: JobReport): boolean => state === "working" || state === "landing";

/** The question, or the end of the failure. The check's own lines say more than the reason of its refusal. */
function explanationOf(
  { blocked, reason, failure, outcome, changes, activity }: JobReport,
): string {
  if (outcome === "approval") {
    return `it needs approval for ${
      changes?.files.map(({ path }) => path).slice(0, 5).join(", ") ?? "its change"
    }`;
  }
  if (blocked !== null) return blocked;
  const lines = (reason ?? activity ?? "").split("\n").filter((line) => line.trim() !== "");
  const kept = lines.length > MAX_REASON_LINES
    ? [lines[0]!, ...lines.slice(1 - MAX_REASON_LINES)]
    : lines;
  return [...kept, ...failure === null ? [] : [failure]].join("\n");
}

/** Those that wait for the job, directly or through others. */
function followersOf({ id }: JobReport, { followers }: Pick<Layout, "followers">): JobReport[] {
  const found = new Set(followers.get(id));
  for (const one of found) for (const next of followers.get(one.id) ?? []) found.add(next);
  return [...found];
}

function describeJob(job: JobReport, layout: Layout): string[] {
  const { columns, indent, where, titles } = layout;
  const blank = " ".repeat(indent);
  const marks = job.state === "removed" ? [] : job.marks;
  const isMarked = job.state === "landed" && marks.length > 0;
  const lead = (STATE_WORDS[job.state] + (isMarked ? " !" : "")).padEnd(indent);
  const starts = job.runs > 1 && !job.isDone ? [counted(job.runs, "start")] : [];
  const title = titleOf(job) + (layout.namesQueues ? ` (${job.queue})` : "");
  const explanation = withTitles(explanationOf(job), (id) => titles.get(id));
  const command = answerOf(job, where);
  return [
    row(lead, title, factsOf(job, ...starts), columns),
    ...explanation === "" ? [] : wrapped(blank, explanation, columns),
    // A rule is copied, as a command is.
    ...marks.flatMap((mark) =>
      wrapped(blank, describeMark(mark), mark.kind === "rules" ? Infinity : columns)
    ),
    ...command === null ? [] : [blank + escapeLine(command)],
    ...followersOf(job, layout).map((one) =>
      row(`${blank}waiting for it: `, titleOf(one), "", columns)
    ),
  ];
}

const statusCommand = ({ queue, where }: Morning, flags: { all?: boolean } = {}): string =>
  spell("run", queue, { status: true, ...flags }) + where;

function describeJobs(jobs: readonly JobReport[], morning: Morning, columns: number): string[] {
  const { queue, where, showsAll, jobs: all } = morning;
  const followers = groupBy(jobs, ({ waitsFor }) => waitsFor);
  const heads = jobs.filter(({ waitsFor }) => waitsFor === null);
  const below = new Set(heads.flatMap((job) => followersOf(job, { followers })));
  // The order must not depend on which command has listed the jobs.
  const rows = jobs.filter((job) => !below.has(job))
    .sort((a, b) =>
      byUrgency(a, b) || (a.endedAt ?? Number.MAX_VALUE) - (b.endedAt ?? Number.MAX_VALUE)
    );
  const layout: Layout = {
    columns,
    where,
    namesQueues: queue.includes(","),
    indent: rows.reduce((most, { state }) => Math.max(most, STATE_WORDS[state].length), 8) + 2,
    titles: new Map(all.map((job) => [job.id, titleOf(job)])),
    followers: groupBy([...below], ({ waitsFor }) => waitsFor),
  };
  const waiting = rows.filter(({ state, reason }) => state === "waiting" && reason === null);
  const hidden = new Set(showsAll ? [] : waiting.slice(MAX_WAITING));
  const linesOf = (some: JobReport[]): string[] => some.flatMap((job) => describeJob(job, layout));
  return paragraphs([
    linesOf(rows.filter(needsYou)),
    linesOf(rows.filter((job) => !needsYou(job) && !hidden.has(job))),
    hidden.size > 0
      ? [`To list ${hidden.size} more that wait: ${statusCommand(morning, { all: true })}`]
      : [],
  ]);
}

function headingOf(queue: string, branch: string | undefined, jobs: readonly JobReport[]): string {
  const end = jobs.reduce((latest, { endedAt }) => Math.max(latest, endedAt ?? 0), 0);
  const isOver = end > 0 && !jobs.some(isAtWork);
  const until = isOver
    ? `, until ${new Date(end).toDateString().slice(0, 3)} ${timeOfDay(end)}`
    : "";
  const cost = costOfNight(jobs);
  const counts = jobs.length === 0 ? "no job has run" : describeCounts(jobs);
  return `${queue}${branch ? ` on ${branch}` : ""}${until}: ${counts}${
    cost === null ? "" : `, ${formatUsd(cost)}`
  }`;
}

export function describeMorning(morning: Morning, columns: number): string {
  const { queue, jobs, showsAll } = morning;
  const aside = jobs.filter(({ isSetAside }) => isSetAside);
  const recent = jobs.filter(({ isRecent, isSetAside }) => isRecent && !isSetAside);
  // What still needs a person is never folded, because it may be why the run has failed.
  const left = jobs.filter((job) => !job.isRecent && needsYou(job));
  const past = jobs.filter((job) => !job.isRecent && !job.isSetAside && !needsYou(job));
  // Only a run's list knows of the others, so `--status` cannot list them.
  const earlier = past.filter(({ startedAt, failed }) => startedAt !== null || failed !== null);
  const unrecorded = past.length - earlier.length;
  const branch = [...past, ...left, ...recent].findLast((job) => job.branch !== null)?.branch ??
    undefined;
  const say = (text: string): string[] => wrapped("", text, columns);
  const folded = [
    ...earlier.length > 0
      ? [{ words: `Earlier nights: ${describeCounts(earlier)}.`, some: earlier }]
      : [],
    ...aside.length > 0
      ? [{ words: `Set aside: ${counted(aside.length, "job")}.`, some: aside }]
      : [],
  ];
  const footer = [
    ...showsAll ? [] : folded.flatMap(({ words }) => say(words)),
    ...folded.length > 0 && !showsAll
      ? [`To list them: ${statusCommand(morning, { all: true })}`]
      : [],
    ...unrecorded > 0
      ? say(`Landed earlier, with no record on this machine: ${counted(unrecorded, "job")}.`)
      : [],
    ...recent.some(({ outcome }) => outcome === "unfinished") && !recent.some(isAtWork)
      ? say("The waiting jobs go on with the next run.")
      : [],
    ...jobs.some(needsYou) ? say("To give up a job of a list, tick its box.") : [],
    ...jobs.some(needsAnswer) ? [`For a job's log: ${statusCommand(morning)} TITLE`] : [],
    ...recent.some(({ changes }) => changes?.fileCount)
      ? [`For the diffs: ${spell("report", { branch })} --out ~/night.html`]
      : [],
  ];
  return paragraphs([
    say(headingOf(queue, branch, recent)),
    describeJobs(recent, morning, columns),
    left.length > 0
      ? [...say("Left from earlier nights:"), ...describeJobs(left, morning, columns)]
      : [],
    ...showsAll
      ? folded.map(({ words, some }) => [...say(words), ...describeJobs(some, morning, columns)])
      : [],
    footer,
  ]).join("\n");
}
