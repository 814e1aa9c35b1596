/** Tells the latest night from earlier ones. */
import { DAY_MS } from "../rules/run-end.ts";
import type { Entry } from "./listing.ts";

const eventsOf = ({ earlier = [], record }: Entry) =>
  [...earlier, record].flatMap((one) => one?.events ?? []);

/** When the latest night of these jobs began, as far as this machine's records show. */
export function startOfNight(entries: readonly Entry[]): number {
  const times = entries.flatMap(eventsOf)
    .filter(({ type }) => type === "started" || type === "closed").map(({ at }) => at)
    .sort((a, b) => b - a);
  return times.find((time, index) => time - (times[index + 1] ?? -Infinity) > DAY_MS) ?? 0;
}

export function costSince(entry: Entry, since: number): number | null {
  const costs = eventsOf(entry)
    .flatMap((event) =>
      event.type === "ended" && event.at >= since ? event.report.costUsd ?? [] : []
    );
  return costs.length === 0 ? null : costs.reduce((sum, usd) => sum + usd);
}
