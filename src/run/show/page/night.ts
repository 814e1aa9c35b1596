/** The top of the report's page: the jobs of `agentq run`, for their owner's review. */
import { abridged, counted, formatUsd } from "../../../platform/format.ts";
import { groupBy } from "../../../platform/group-by.ts";
import { clip, sizeOf } from "../../../landing/reports/fit.ts";
import { formatTime, Markup, markup } from "../../../landing/reports/html.ts";
import { byUrgency, MARK_WORDS } from "../../rules/marks.ts";
import { describeStates, STATE_WORDS } from "../../rules/state-words.ts";
import { actionsOf } from "../actions.ts";
import { needsPerson, type ShownJob } from "../shown-job.ts";
import { type Diff, diffsOf, type File, fileList, lineCounts, listedFiles } from "./job-files.ts";

const STYLE = new Markup(`
#night { margin: 16px 0 24px; --added: #dcf7e3; --removed: #ffe7e4; --marked: #fff4d6; --flag: #7d4e00; }
@media (prefers-color-scheme: dark) {
  #night { --added: #14352a; --removed: #42211f; --marked: #352a12; --flag: #f0c064; }
}
#night h2 { font-size: 16px; }
#night h3 { margin: 0; font-size: 14px; }
#night ins, #night del { text-decoration: none; }
#older > summary { margin: 8px 0; font-weight: 600; }
.job > div { margin-top: 6px; }
.fact { display: inline-block; }
.job.person { border-left: 4px solid var(--refused); }
.job.marked { border-left: 4px solid var(--search); }
.words { max-width: 110ch; white-space: pre-wrap; }
.reason { font-weight: 600; }
.failure { margin: 4px 0; padding: 4px 8px; background: var(--page); white-space: pre-wrap; }
.mark { width: fit-content; }
.mark, .flag { padding: 1px 6px; border-radius: 4px; background: var(--marked); color: var(--flag); }
.job code, .job pre { font: 12px/1.5 ui-monospace, monospace; }
.command { padding: 1px 4px; border-radius: 4px; background: var(--page); color: var(--text);
  -webkit-user-select: all; user-select: all; }
p.file { margin: 0 0 0 1.06em; }
.counts, .flag, .added, .deleted { white-space: nowrap; }
.counts ins, .added { color: var(--landed); }
.counts del, .deleted { color: var(--refused); }
.file pre { margin: 4px 0 8px; border: 1px solid var(--line); white-space: pre-wrap; tab-size: 4; }
.file pre > * { display: block; padding: 0 8px 0 calc(8px + 1ch); text-indent: -1ch; }
.file pre ins { background: var(--added); }
.file pre del { background: var(--removed); }
.file pre i { background: var(--page); color: var(--dim); font-style: normal; }
@media (max-width: 760px) { body { padding: 12px; } }
`);

const MAX_JOBS = 200;
const MAX_JOB_BYTES = 100_000;
/** The jobs get this much even beside a very long timeline. */
const MIN_BYTES = 1_000_000;
/** A summary folds after six lines, or at a space after 600 characters. */
const SUMMARY_START = /^(?:.*\n){6}(?<![^]{600})|^[^]{600}\S{0,80}/;

const isOfNight = (job: ShownJob): boolean => job.isRecent && !job.isSetAside;
const isUnfolded = (job: ShownJob): boolean => isOfNight(job) || needsPerson(job);

/**
 * Half of the room is for the jobs' words and file names. The diffs get what those leave.
 * @param room the bytes that the rest of the page leaves
 */
export function nightSection(all: readonly ShownJob[], room: number): Markup | null {
  if (all.length === 0) return null;
  const bytes = Math.max(MIN_BYTES, room);
  const jobs = all.toSorted((a, b) =>
    Number(isUnfolded(b)) - Number(isUnfolded(a)) || byUrgency(a, b)
  ).slice(0, MAX_JOBS);
  const share = Math.min(MAX_JOB_BYTES, bytes / 2 / jobs.length);
  const listed = new Map(jobs.map((job) => [job, listedFiles(job, share * 0.4)]));
  const older = jobs.filter((job) => !isUnfolded(job));
  const render = (diffs: Map<File, Diff>): Markup => {
    const card = (job: ShownJob): Markup =>
      jobCard(job, newsOf(job, all), fileList(job, listed.get(job)!, diffs), share);
    const folded = older.length > 0 &&
      markup`<details id="older"><summary>${counted(older.length, "older job")}</summary>${
        older.map(card)
      }</details>`;
    const hidden = all.length > jobs.length &&
      markup`<p class="dim">Not shown: ${counted(all.length - jobs.length, "job")}.</p>`;
    return markup`<style>${STYLE}</style><section id="night">${heading(all)}${hidden}${
      jobs.filter(isUnfolded).map(card)
    }${folded}</section>\n`;
  };
  return render(diffsOf(listed, bytes - sizeOf(render(new Map()))));
}

function heading(all: readonly ShownJob[]): Markup | null {
  const jobs = all.filter(isOfNight);
  if (jobs.length === 0) return null;
  const counts = [...groupBy(jobs, ({ state }) => state)].map((
    [state, { length }],
  ) => [state, length]);
  const marked = jobs.filter(({ marks }) => marks.length > 0).length;
  // What a job has spent stays spent when it is set aside.
  const costs = all.flatMap(({ nightCostUsd }) => nightCostUsd ?? []);
  const facts = [
    describeStates(Object.fromEntries(counts)),
    marked > 0 && `${marked} marked`,
    costs.length > 0 && formatUsd(costs.reduce((sum, cost) => sum + cost)),
  ];
  return markup`<h2>The night: ${facts.filter(Boolean).join(" · ")}</h2>`;
}

function newsOf(job: ShownJob, all: readonly ShownJob[]): string | null {
  const { queue, waitsFor, blocked, reason, activity } = job;
  if (waitsFor === null) return blocked ?? reason ?? activity;
  const parent = all.findLast((one) => one.queue === queue && one.id === waitsFor);
  return `It waits for: ${parent?.title ?? waitsFor}`;
}

/** @param share the bytes for its words and file names */
function jobCard(job: ShownJob, news: string | null, files: Markup, share: number): Markup {
  const { id, queue, title, state, changes, costUsd, startedAt, runs, failure } = job;
  const kind = needsPerson(job) ? "person" : job.marks.length > 0 ? "marked" : "";
  const colour = needsPerson(job) ? "refused" : state === "landed" ? "landed" : "running";
  const facts = [
    changes !== null && changes.fileCount > 0 &&
    markup`${counted(changes.fileCount, "file")} ${lineCounts(changes)}`,
    costUsd !== null && formatUsd(costUsd),
    runs > 1 && counted(runs, "start"),
    !job.isRecent && "an earlier night",
    job.isSetAside && "set aside",
    `queue ${queue}`,
    startedAt !== null && formatTime(startedAt),
  ].map((fact) => fact && markup` <span class="fact">· ${fact}</span>`);
  const marks = job.marks.map(({ kind, items }) =>
    markup`<p class="mark"><b>${MARK_WORDS[kind]}:</b> ${
      clip(abridged(items, 10), share * 0.03)
    }</p>`
  );
  const output = failure !== null && state === "failed" &&
    markup`<pre class="failure">${clip(failure, share * 0.1)}</pre>`;
  const actions = (job.waitsFor === null ? actionsOf(job, job.where) : []).map((
    { words, command },
  ) => markup`<p class="action dim">${words}: <code class="command">${command}</code></p>`);
  return markup`<article class="section job ${kind}"><header><h3>${
    clip(title ?? id, share * 0.04)
  }</h3><p class="dim"><b class="result ${colour}">${
    STATE_WORDS[state]
  }</b> <code class="command">${id}</code>${facts}</p>${marks}</header><div>${
    news && markup`<p class="words reason">${clip(news, share * 0.14)}</p>`
  }${output}${
    summaryOf(job, share * (output ? 0.2 : 0.3))
  }</div><div>${files}</div><div>${actions}</div></article>\n`;
}

function summaryOf(job: ShownJob, bytes: number): Markup | null {
  const { summary, blocked, state, statusCommand } = job;
  if (summary === null || summary === blocked) return null;
  const text = clip(summary, bytes);
  const start = SUMMARY_START.exec(text)?.[0] ?? text;
  const rest = text.slice(start.length).trim();
  const notice = text !== summary &&
    markup`<p class="dim">For the whole summary, run <code class="command">${statusCommand}</code></p>`;
  if (blocked !== null || state === "failed" && job.failure !== null) {
    return markup`<details><summary class="dim">The agent's summary</summary><p class="words">${text}</p>${notice}</details>`;
  }
  const more = rest &&
    markup`<details><summary class="dim">More</summary><p class="words">${rest}</p></details>`;
  return markup`<p class="words">${start.trimEnd()}</p>${more}${notice}`;
}
