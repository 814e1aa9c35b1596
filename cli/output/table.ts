/** Aligned columns of untrusted text. */
import { widthOf } from "../../src/platform/format.ts";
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
