/** Measures and formats text for people. */

const bun = (globalThis as { Bun?: { stringWidth(text: string): number } }).Bun;

/** The terminal columns that `text` takes. Only Bun knows which characters are wide. */
export const widthOf = (text: string): number => bun?.stringWidth(text) ?? [...text].length;

/** Formats milliseconds for people: `0.4s`, `42s`, `3m 05s`, `2h 10m`, `3d 4h`. Negative values count as 0. */
export function formatDuration(ms: number): string {
  if (ms < 950) return `${Math.round(Math.max(0, ms) / 100) / 10}s`;
  const seconds = Math.round(ms / 1000);
  const [minutes, hours, days] = [60, 3600, 86400].map((unit) => Math.floor(seconds / unit));
  const twoDigits = (value: number) => String(value % 60).padStart(2, "0");
  if (days! > 0) return `${days}d ${hours! % 24}h`;
  if (hours! > 0) return `${hours}h ${twoDigits(minutes!)}m`;
  return minutes! > 0 ? `${minutes}m ${twoDigits(seconds)}s` : `${seconds}s`;
}

/** A number with a noun whose plural ends in "s": `1 file`, `2 files`. */
export const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? "" : "s"}`;

/** The first `limit` items, and the number of the others: `a, b and 3 more`. */
export function abridged(
  items: readonly (string | number)[],
  limit: number,
  separator = ", ",
): string {
  const more = items.length > limit ? ` and ${items.length - limit} more` : "";
  return items.slice(0, limit).join(separator) + more;
}

/** Formats a size for people: `512 B`, `4.0 KiB`, `1.5 GiB`. */
export function formatBytes(bytes: number): string {
  const units = ["KiB", "MiB", "GiB", "TiB"];
  const index = units.findLastIndex((_, i) => bytes >= 1024 ** (i + 1));
  return index < 0 ? `${bytes} B` : `${(bytes / 1024 ** (index + 1)).toFixed(1)} ${units[index]}`;
}

export const formatUsd = (usd: number): string => `$${usd.toFixed(2)}`;

/** A time to the minute, such as `2026-03-01 at 14:05 UTC`. */
export const formatDate = (time: number): string =>
  `${new Date(time).toISOString().slice(0, 16).replace("T", " at ")} UTC`;
