/**
 * The page that `agentq report` writes. It is one file without scripts, and its content security
 * policy forbids every request.
 */
import { groupBy } from "../../platform/group-by.ts";
import { wordForReason } from "../clone/tasks/ledger/states.ts";
import { type Attention, attentionSection } from "./attention.ts";
import { summarySection } from "./costs/section.ts";
import { formatTime, Markup, markup, percent } from "./html.ts";
import { sizeOf } from "./fit.ts";
import { shownRate } from "./rate.ts";
import type { Bypassed, StatsDocument } from "./schemas.ts";
import { type Row, timeline } from "./timeline.ts";
import { refusalsWithoutWithdrawn } from "./withdrawals.ts";

const STYLE = new Markup(`
:root { color-scheme: light dark; --page: #f6f7f9; --card: #fff; --text: #1c2128; --dim: #59636e;
  --line: #dfe3e8; --landed: #1a7f64; --refused: #c9372c; --running: #2563c9; --waiting: #c5ccd6;
  --search: #a86a00; }
@media (prefers-color-scheme: dark) {
  :root { --page: #0f1318; --card: #181d24; --text: #e3e8ee; --dim: #98a3b0;
    --line: #2c343e; --landed: #3fb995; --refused: #f47b70; --running: #74a7f5; --waiting: #46505d;
    --search: #e0a63a; }
}
* { box-sizing: border-box; }
body { margin: 0 auto; padding: 20px 24px; max-width: 1320px; background: var(--page);
  color: var(--text); font: 13px/1.45 system-ui, sans-serif; overflow-wrap: anywhere; }
h1 { margin: 0; font-size: 20px; }
h2 { margin: 0 0 8px; font-size: 13px; }
p { margin: 2px 0; }
.dim, dt, .head, .machine { color: var(--dim); }
.cards { display: grid; gap: 12px; margin: 12px 0; grid-template-columns: repeat(auto-fit, minmax(150px, 1fr)); }
dl.cards { display: flex; flex-wrap: wrap; white-space: nowrap; }
dl.cards > * { flex: auto; }
.cards.wide { grid-template-columns: repeat(auto-fit, minmax(280px, 1fr)); }
#summary { margin-top: 12px; }
#summary summary { margin: 4px 0; }
.finding { margin-left: 1.06em; }
#summary .legend { display: flex; flex-wrap: wrap; gap: 0 14px; margin: 0 0 8px; }
#summary .legend i { margin-left: 0; }
.shares { display: flex; gap: 2px; height: 18px; margin: 6px 0; border-radius: 4px; overflow: hidden; }
.cards > *, .section, #summary { padding: 10px 14px; background: var(--card); border: 1px solid var(--line); border-radius: 8px; }
dd { margin: 0; font-size: 22px; font-weight: 600; }
table { width: 100%; border-collapse: collapse; }
td { padding: 2px 0; vertical-align: top; }
td + td { padding-left: 12px; white-space: nowrap; }
.number { text-align: right; font-variant-numeric: tabular-nums; }
.chart { display: flex; gap: 2px; height: 64px; border-bottom: 1px solid var(--line); }
.chart span { display: flex; flex: 1; flex-direction: column-reverse; }
.spread { display: flex; justify-content: space-between; flex-wrap: wrap; gap: 0 12px; }
i.landed { background: var(--landed); }
i.refused { background: var(--refused); }
i.running { background: var(--running); }
i.search { background: var(--search); }
i.waiting, i.withdrawn { background: var(--waiting); }
i.idle { background: repeating-linear-gradient(120deg, var(--dim) 0 1px, transparent 1px 4px); }
.legend i { display: inline-block; width: 14px; height: 9px; margin: 0 5px 0 14px; border-radius: 2px; }
.section { margin-bottom: 8px; overflow-x: auto; }
summary { cursor: pointer; }
.row { display: grid; gap: 10px; min-width: 900px; padding: 1px 0;
  grid-template-columns: 48px minmax(0, 5fr) 100px 160px 62px minmax(0, 7fr); }
.row > span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.task { grid-template-columns: 45px minmax(0, 5fr) minmax(0, 2fr) minmax(0, 4fr) 90px minmax(0, 3fr); }
a { color: var(--running); }
#attention { margin-top: 12px; }
#attention section { border-left: 4px solid var(--search); }
#attention #broken { border-left-color: var(--refused); }
.head { margin: 6px 0 3px; border-bottom: 1px solid var(--line); }
.machine > :first-child { grid-column: 2 / 6; }
.machine + .ticket { margin-top: 3px; padding-top: 3px; border-top: 1px solid var(--line); }
.ticket > summary:hover, .ticket[open] { background: var(--page); }
.ticket p, .ticket pre { margin: 0; padding: 4px 12px 8px 58px; white-space: pre-wrap; }
.result.landed { color: var(--landed); }
.result.refused { color: var(--refused); }
.result.running { color: var(--running); }
.row > .track { position: relative; overflow: visible; margin: -1px 0 -1px 14px; }
.track:not(.axis) { border-right: 1px solid var(--line);
  background: linear-gradient(90deg, var(--line) 1px, transparent 0) 0 0 / 25%; }
.axis span { position: absolute; top: 1px; }
.track i { position: absolute; top: 6px; height: 9px; min-width: 2px; border-radius: 2px; }
.track .run { top: 3px; height: 15px; min-width: 3px; border-right: 1px solid var(--card);
  overflow: hidden; color: var(--card); font: 10px/15px system-ui, sans-serif; text-indent: 4px; }
.axis i { top: auto; bottom: -3px; height: 5px; }
`);

/** The columns of the chart of results over time. */
const COLUMNS = 36;
const MAX_PAGE_BYTES = 5_000_000;

/** @param rows newest first */
export function renderPage(
  stats: StatsDocument,
  rows: readonly Row[],
  now: number,
  bypassed?: Bypassed,
  attention: Omit<Attention, "bypassed"> = {},
): string {
  const { url, branch, tickets, landed, waiting, flaky } = stats;
  // A ticket that names no task counts as one.
  const repeats = (stats.tasks?.byTickets ?? []).reduce(
    (sum, one) => sum + (one.tickets - 1) * one.count,
    0,
  );
  const rate = shownRate(stats);
  const figures: [string, string | number | null][] = [
    ["Tasks landed", `${landed} of ${Math.max(landed, tickets - repeats)}`],
    ["Landed per hour", rate && Number(rate.toPrecision(3))],
    ["Runs per ticket", stats.runsPerTicket?.toFixed(2) ?? null],
    ["Queued now", waiting],
  ];
  if (stats.tasks) {
    figures.splice(-1, 0, ["Tickets per task", stats.tasks.ticketsPerTask.toFixed(2)]);
  }
  const unlisted = waiting - (rows.length - tickets);
  const head = markup`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>agentq: ${branch}</title>
<style>${STYLE}</style>
<h1>Landing queue of ${branch}</h1>
<p class="dim">${url} · Written ${
    formatTime(now)
  } · All times are UTC. A ticket's wait lasts from submission to result.</p>
`;
  const queue = markup`${summarySection(stats)}
${attentionSection({ ...attention, bypassed }, now)}
<dl class="cards">${
    figures.map(([name, value]) => markup`<div><dt>${name}</dt><dd>${value ?? "–"}</dd></div>`)
  }</dl>
<div class="cards wide">
<section><h2>Results over time</h2>${chart(stats, rows)}</section>
<section id="refusals"><h2>Refusal reasons</h2>${
    counts(refusalsByState(refusalsWithoutWithdrawn(stats)))
  }</section>
<section id="flaky"><h2>Flaky checks</h2>${
    counts(flaky.map(({ command, count }) => [markup`<code>${command}</code>`, count]))
  }</section>
</div>
<div class="spread"><h2>Timeline</h2><span class="legend dim">Select a ticket for details.<i class="waiting"></i>queued<i class="running"></i>checking<i class="search"></i>failed or extra run<i class="landed"></i>landed<i class="refused"></i>refused<i class="idle"></i>idle, shortened</span></div>
${rows.length === 0 && markup`<p>Nothing has been submitted to this queue yet.</p>`}
${unlisted > 0 && markup`<p class="dim">${unlisted} newer waiting tickets are not shown.</p>`}
${timeline(rows)}</html>
`;
  const night = attention.jobs?.section(MAX_PAGE_BYTES - sizeOf(head) - sizeOf(queue)) ?? null;
  return markup`${head}${night}${queue}`.source;
}

const NONE = markup`<p class="dim">None</p>`;

function counts(entries: readonly [Markup | string, number][]): Markup {
  if (entries.length === 0) return NONE;
  return markup`<table>${
    entries.map(([name, count]) =>
      markup`<tr><td>${name}</td><td class="number">${count}</td></tr>`
    )
  }</table>`;
}

/** The word "refused" stands for many rules, so those keep their reasons. */
function refusalsByState(refusals: StatsDocument["refusals"]): [string, number][] {
  const nameOf = (reason: string): string =>
    wordForReason(reason) === "refused" ? reason : wordForReason(reason);
  return [...groupBy(refusals, ({ reason }) => nameOf(reason))]
    .map(([name, same]) => [name, same.reduce((sum, { count }) => sum + count, 0)]);
}

function chart({ from, to }: StatsDocument, rows: readonly Row[]): Markup {
  if (from === null || to === null) return NONE;
  const step = Math.max(1, to - from) / COLUMNS;
  const columns = Array.from({ length: COLUMNS }, () => ({ landed: 0, refused: 0 }));
  for (const { state, endedAt } of rows) {
    if (state !== "landed" && state !== "refused" || endedAt === null) continue;
    columns[Math.min(COLUMNS - 1, Math.floor((endedAt - from) / step))]![state]++;
  }
  const most = Math.max(1, ...columns.map(({ landed, refused }) => landed + refused));
  const bars = columns.map(({ landed, refused }, i) =>
    markup`<span title="From ${
      formatTime(from + i * step)
    }: ${landed} landed, ${refused} refused"><i class="landed" style="height:${
      percent(landed / most)
    }"></i><i class="refused" style="height:${percent(refused / most)}"></i></span>`
  );
  return markup`<div class="chart">${bars}</div><div class="spread dim"><span>${
    formatTime(from)
  }</span><span>${formatTime(to)}</span></div>`;
}
