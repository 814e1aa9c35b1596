/** Aligned columns of untrusted text. */
import { isatty } from "node:tty";
import { formatDuration, widthOf } from "../../src/platform/format.ts";
import { escapeLine } from "./escape.ts";

/** Cells are cut to this width, so that one long name does not push the other columns away. */
const MAX_CELL = 32;
const MAX_LAST_CELL = 200;

/** Shortens `text` to `width` terminal columns. */
export function truncate(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  let kept = "";
  for (const char of text.slice(0, 8 * width)) {
    if (widthOf(kept + char) >= width) break;
    kept += char;
  }
  return `${kept}…`;
}

/**
 * The heading and one line for each row; no lines if there are no rows. Every cell is escaped.
 * @param without the headings of columns to leave out
 */
export function table(
  heading: readonly string[],
  rows: readonly (readonly string[])[],
  without?: readonly string[],
): string[] {
  if (rows.length === 0) return [];
  const shown = (row: readonly string[]) => row.filter((_, i) => !without?.includes(heading[i]!));
  const last = shown(heading).length - 1;
  const cells = [heading, ...rows].map((row) =>
    shown(row).map((cell, i) => truncate(escapeLine(cell), i < last ? MAX_CELL : MAX_LAST_CELL))
  );
  const widths = cells[0]!.map((_, i) =>
    cells.reduce((most, row) => Math.max(most, widthOf(row[i]!)), 0)
  );
  return cells.map((row) =>
    row.map((cell, i) => i < last ? cell + " ".repeat(widths[i]! - widthOf(cell)) : cell).join("  ")
  );
}

/** The width of the terminal on standard output. A pipe has no limit. */
export const terminalColumns = (): number => isatty(1) ? process.stdout.columns || 80 : Infinity;

/** A duration in its largest unit, such as `35m`. */
export const shortAge = (since: number | null | undefined, now: number): string =>
  since == null ? "-" : formatDuration(now - since).split(" ")[0]!.replace(/\.\d+/, "");

const GAP = "  ";
const MIN_NAME = 10;
const MIN_TITLE = 8;

/** A text that may be cut, and an ending that stays. */
export type Cell = string | { readonly text: string; readonly ending: string };

/**
 * Aligns the rows within `columns`, by cutting first the names and then the titles. Every cell is escaped.
 * @param flexible the indexes of those two columns
 */
export function fittedTable(
  rows: readonly (readonly Cell[])[],
  columns: number,
  flexible: { readonly name: number; readonly title: number },
): string[] {
  if (rows.length === 0) return [];
  function shown(cell: Cell, width: number): string {
    const { text, ending } = typeof cell === "string" ? { text: cell, ending: "" } : cell;
    return truncate(
      truncate(escapeLine(text), Math.max(MIN_TITLE, width - ending.length)) + ending,
      width,
    );
  }
  const widths = rows[0]!.map((_, index) =>
    rows.reduce((most, row) => Math.max(most, widthOf(shown(row[index]!, Infinity))), 0)
  );
  widths[flexible.name] = Math.min(widths[flexible.name]!, MAX_CELL);
  widths[flexible.title] = Math.min(widths[flexible.title]!, MAX_LAST_CELL);
  for (const [index, least] of [[flexible.name, MIN_NAME], [flexible.title, MIN_TITLE]] as const) {
    const excess = widths.reduce((sum, width) => sum + GAP.length + width) - columns;
    widths[index]! -= Math.max(0, Math.min(excess, widths[index]! - least));
  }
  return rows.map((row) => {
    const cells = row.map((cell, index) => shown(cell, widths[index]!));
    const line = cells.map((text, index) => text + " ".repeat(widths[index]! - widthOf(text))).join(
      GAP,
    );
    return truncate(line.trimEnd(), columns);
  });
}
