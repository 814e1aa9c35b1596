/** Passes the events of `run` to its live view. The agents' output stays in their logs, unless `--verbose` is given. */
import process from "node:process";
import { formatUsd } from "../../src/platform/format.ts";
import type { WorkerEvent } from "../../src/queuefs/worker/types.ts";
import type { JobReport, RunEvent } from "../../src/run/mod.ts";
import { needsAnswer } from "../../src/run/rules/marks.ts";
import type { Context } from "../context.ts";
import { escapeLine } from "../output/escape.ts";
import type { LiveView } from "../output/run-live.ts";
import { isRoutine } from "../output/states.ts";
import { shortReason } from "./queue/common.ts";

export function headingOf(
  queue: string,
  budget: number | undefined,
  jobs: readonly JobReport[],
): string {
  const count = (words: string, test: (job: JobReport) => boolean): string[] => {
    const { length } = jobs.filter(test);
    return length === 0 ? [] : [`${length} ${words}`];
  };
  const parts = [
    ...count("to run", ({ outcome, isSetAside }) => outcome === "unfinished" && !isSetAside),
    ...count("done earlier", ({ isDone }) => isDone),
    ...count("left for you", needsAnswer),
    ...count("removed", ({ state }) => state === "removed"),
    ...count("set aside", ({ isSetAside }) => isSetAside),
    ...budget === undefined ? [] : [`a budget of ${formatUsd(budget)}`],
  ];
  return `${queue}: ${parts.join(", ")}`;
}

export function progressTo(
  { progress, verbose }: Context,
  view: LiveView,
): (event: RunEvent) => void {
  const warned = new Set<string>();
  return ({ kind, id = "", text, label }) => {
    const name = view.titleOf(id) ?? id;
    if (kind === "output" || kind === "stream" || kind === "update") view.glimpse(id, text);
    if (kind === "list") {
      // A log keeps the ids, which a script needs for its commands.
      if (verbose || !process.stderr.isTTY) progress.line(`${id}: ${text}`);
    } else if (kind === "end") {
      if (text !== "") view.tell(id, shortReason(text));
    } else if (kind === "warn" && !isRoutine(text) && !warned.has(text)) {
      warned.add(text);
      progress.warn(id === "" ? text : `${name}: ${text}`);
    } else if (!verbose || kind === "update") return;
    else if (kind === "output") {
      progress.stream(text.replace(/(?<=^|\n)(?!$)/g, () => `[${escapeLine(name)}] `));
    } else if (kind === "stream") progress.stream(text, label ? `${name}: ${label}` : name);
    else progress.line(`${name}: ${text}`);
  };
}

/** Names each job by its title. The view has a line for each that has ended. */
export function workerEventsTo(
  view: LiveView,
  report: (event: WorkerEvent) => void,
): (event: WorkerEvent) => void {
  const named = (id: string): string => view.titleOf(id) ?? id;
  return (given) => {
    const event = { ...given, queue: undefined! };
    if (event.type === "failed") return;
    if (event.type === "recovered") {
      return report({ ...event, recovered: { ...event.recovered, id: named(event.recovered.id) } });
    }
    report("id" in event ? { ...event, id: named(event.id) } : event);
  };
}
