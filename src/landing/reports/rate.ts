/** The rate of landings that people are shown. */
import type { StatsDocument } from "./schemas.ts";

const MIN_SPAN_MS = 10 * 60_000;

/** Landings per hour. Null for a span so short that it says nothing about an hour. */
export function shownRate(
  { from, to, landedPerHour }: Pick<StatsDocument, "from" | "to" | "landedPerHour">,
): number | null {
  return from !== null && to !== null && to - from >= MIN_SPAN_MS ? landedPerHour : null;
}
