/** The text and Prometheus output of `stats`. */
import {
  hostOfMachine,
  machineAmong,
  refusalsWithoutWithdrawn,
  shownRate,
  statesCheckTime,
  summarize,
} from "../../src/landing/client/commands/presentation.ts";
import {
  PROBLEM_CODES,
  type StatsDocument,
  type StatusDocument,
} from "../../src/landing/client/commands/schemas.ts";
import { counted, formatDuration } from "../../src/platform/format.ts";
import { label } from "../../src/queuefs/metrics.ts";
import { escapeLine } from "./escape.ts";
import { STAGE_WORDS } from "./states.ts";

/** Each paragraph is followed by an empty line. */
function summaryLines(stats: StatsDocument): string[] {
  const { headlines, shares, findings } = summarize(stats);
  return [
    [
      ...headlines,
      ...shares.map(({ percent, label }) => `${String(percent).padStart(4)}%  ${label}`),
    ],
    findings.flatMap(({ fact, notes }) => [fact, ...notes.map((note) => `  ${note}`)]),
  ].flatMap((lines) => lines.length > 0 ? [...lines.map(escapeLine), ""] : []);
}

export function describeStats(stats: StatsDocument, isOfPeriod = false): string {
  const { tickets, first, last, from, to, runsPerTicket } = stats;
  const landedPerHour = shownRate(stats);
  const queue = escapeLine(`${stats.url} ${stats.branch}`);
  const current = describeCurrent(stats);
  if (tickets === 0) {
    return [
      `${queue}: no ticket has a result ${
        isOfPeriod ? "in this period" : "yet"
      } (${stats.waiting} queued)`,
      ...current,
    ].join(
      "\n",
    );
  }
  const { waitMs, durationMs, timeToLand } = stats;
  // The summary has the usual wait and the usual check. It measures tasks, so a figure for tickets would differ.
  const check = statesCheckTime(timeToLand?.checkMs) ? null : durationMs;
  const figures: [string, string | null][] = [
    ["Results", describeOutcomes(stats)],
    ["Throughput", landedPerHour === null ? null : `${landedPerHour} landed per hour`],
    ["Wait", waitMs && `95th percentile ${formatDuration(waitMs.p95)}`],
    ["Check duration", check && `median ${formatDuration(check.median)}`],
    ["Runs per ticket", runsPerTicket?.toFixed(2) ?? null],
    ...taskFigures(stats),
  ];
  const counts = (title: string, entries: readonly [string, number][]) => [
    "",
    `${title}:${entries.length === 0 ? " none" : ""}`,
    ...entries.map(([name, count]) => `${String(count).padStart(6)}  ${escapeLine(name)}`),
  ];
  const period = from === null || to === null ? "" : `, over ${formatDuration(to - from)}`;
  return [
    ...summaryLines(stats),
    `${queue}: ${first === last ? `ticket ${last}` : `tickets ${first} to ${last}`}${period}`,
    "",
    ...figures.flatMap(([name, value]) =>
      value === null ? [] : [`${`${name}:`.padEnd(18)}${value}`]
    ),
    ...counts(
      "Refusal reasons",
      refusalsWithoutWithdrawn(stats).map(({ reason, count }) => [reason, count]),
    ),
    ...counts("Flaky checks", stats.flaky.map(({ command, count }) => [command, count])),
    ...stats.unfitMachines
      ? counts(
        "Unfit machines",
        stats.unfitMachines.map(({ machine, count }) => [unfitName(stats, machine), count]),
      )
      : [],
    ...current,
  ].join("\n");
}

function describeOutcomes(
  { landed, refused, waiting, withdrawn = 0, replaced = 0 }: StatsDocument,
): string {
  return [
    `${landed} landed`,
    `${refused - withdrawn} refused`,
    ...replaced > 0 ? [`${replaced} replaced`] : [],
    ...withdrawn > replaced ? [`${withdrawn - replaced} withdrawn`] : [],
    `${waiting} still queued`,
  ].join(", ");
}

function taskFigures({ tasks }: StatsDocument): [string, string][] {
  if (tasks === undefined) return [];
  const spread = tasks.byTickets.map(({ tickets, count }) =>
    `${counted(count, "task")} needed ${counted(tickets, "ticket")}`
  ).join(", ");
  return [
    ["Tasks", `${tasks.landed} of ${tasks.count} landed`],
    ["Tickets per task", `${tasks.ticketsPerTask.toFixed(2)} (${spread})`],
  ];
}

/** An unfit clone keeps its id beside another clone of its host. */
function unfitName({ unfitMachines = [], current }: StatsDocument, id: string): string {
  const named = [...unfitMachines, ...current?.unfit ?? [], ...current?.finishedRuns ?? []];
  return machineAmong(id, named.map(({ machine }) => machine));
}

function describeCurrent(stats: StatsDocument): string[] {
  const { current } = stats;
  if (current === undefined) return [];
  const { stages, branchFailure, unfit = [], finishedRuns = [], withdrawn = 0 } = current;
  const counts = new Map<string, number>();
  for (const { stage, count } of stages) {
    counts.set(STAGE_WORDS[stage], (counts.get(STAGE_WORDS[stage]) ?? 0) + count);
  }
  counts.set("cancelled", (counts.get("cancelled") ?? 0) - withdrawn).set("withdrawn", withdrawn);
  const states = [...counts].filter(([, count]) => count > 0).map(([word, count]) =>
    `${count} ${word}`
  ).join(", ");
  const lines = [
    ...stages.some(({ stage }) => stage !== "waiting") ? [`Tickets now: ${states}`] : [],
    ...branchFailure
      ? [`The branch fails its own checks; see ticket ${branchFailure.ticket}.`]
      : [],
    ...unfit.map(({ machine, why }) => `${unfitName(stats, machine)} is unfit: ${why}`),
    ...finishedRuns.map(({ last, machine }) =>
      `A run for ticket ${last} has finished on ${hostOfMachine(machine)} and waits for a caller.`
    ),
  ];
  return lines.length > 0 ? ["", ...lines.map(escapeLine)] : [];
}

type Sample = [value: number | null, labels?: Readonly<Record<string, string>>];

/** Every metric is a gauge, because it covers a sliding window of tickets. Unknown values are left out. */
export function prometheusText(stats: StatsDocument, { problems }: StatusDocument): string {
  const quantiles = (ms: StatsDocument["waitMs"]): Sample[] =>
    ms ? [[ms.median / 1000, { percentile: "50" }], [ms.p95 / 1000, { percentile: "95" }]] : [];
  const byCode = (some: StatusDocument["problems"]): Sample[] =>
    PROBLEM_CODES.map((code) => [some.filter((one) => one.code === code).length, { code }]);
  const metrics: [name: string, help: string, samples: Sample[]][] = [
    ["problems", "What keeps work from landing, by kind.", byCode(problems)],
    [
      "problems_needing_person",
      "The problems that no agent is repairing or may still repair, by kind.",
      byCode(problems.filter(({ needsPerson }) => needsPerson)),
    ],
    ["waiting_tickets", "Tickets without a result.", [[stats.waiting]]],
    [
      "tickets",
      "The oldest tickets without a result, by state.",
      (stats.current?.stages ?? []).map(({ stage, count }) => [count, { stage }]),
    ],
    ["results", "Results among the last tickets.", [
      [stats.landed, { outcome: "landed" }],
      [stats.refused, { outcome: "refused" }],
    ]],
    ["last_result_timestamp_seconds", "When the newest result was recorded.", [
      [stats.to && stats.to / 1000],
    ]],
    ["throughput_per_second", "Landings per second among the last tickets.", [
      [stats.landedPerHour && Number((stats.landedPerHour / 3600).toPrecision(4))],
    ]],
    ["wait_seconds", "Time from submission to result.", quantiles(stats.waitMs)],
    [
      "duration_seconds",
      "Length of the run that decided a ticket.",
      quantiles(stats.durationMs),
    ],
    ["runs_per_ticket", "Finished runs divided by tickets.", [[stats.runsPerTicket]]],
    ["tickets_per_task", "Finished tickets divided by their tasks.", [[
      stats.tasks?.ticketsPerTask ?? null,
    ]]],
    [
      "refusals",
      "Refusals among the last tickets.",
      stats.refusals.map(({ reason, count }) => [count, { reason }]),
    ],
    [
      "flaky_runs",
      "Runs in which a check failed and then passed.",
      stats.flaky.map(({ command, count }) => [count, { command }]),
    ],
  ];
  const common = { origin: stats.url, refs: stats.namespace, branch: stats.branch };
  return metrics.flatMap(([name, help, samples]) => [
    `# HELP agentq_landing_${name} ${help}\n`,
    `# TYPE agentq_landing_${name} gauge\n`,
    ...samples.filter(([value]) => value !== null).map(([value, own]) => {
      const labels = Object.entries({ ...common, ...own }).map(([key, text]) =>
        `${key}="${label(text)}"`
      );
      return `agentq_landing_${name}{${labels.join(",")}} ${value}\n`;
    }),
  ]).join("");
}
