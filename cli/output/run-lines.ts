/** The pieces from which the displays of `run` build their lines. */
import wrapAnsi from "wrap-ansi";
import { counted, formatUsd, widthOf } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { type Mark, MARK_WORDS } from "../../src/run/rules/marks.ts";
import { describeStates } from "../../src/run/rules/state-words.ts";
import { escapeLine } from "./escape.ts";
import { truncate } from "./table.ts";

const MAX_MARKED = 10;
const MIN_TEXT = 20;

export const titleOf = ({ title, id }: JobReport): string => title ?? id;

export const linesChanged = ({ added, removed }: { added: number; removed: number }): string =>
  `+${added} -${removed}`;

export function describeMark({ kind, items }: Mark, limit: number = MAX_MARKED): string {
  const more = items.length > limit ? `, and ${items.length - limit} more` : "";
  return `${MARK_WORDS[kind]}: ${items.slice(0, limit).join(", ")}${more}`;
}

export const describeCounts = (jobs: readonly JobReport[]): string =>
  describeStates(Object.fromEntries(
    [...groupBy(jobs, ({ state }) => state)].map(([state, { length }]) => [state, length]),
  ));

/** Null if no program has reported one. */
export function costOfNight(jobs: readonly JobReport[]): number | null {
  const costs = jobs.flatMap(({ nightCostUsd }) => nightCostUsd ?? []);
  return costs.length === 0 ? null : costs.reduce((sum, usd) => sum + usd);
}

export function factsOf({ changes, costUsd }: JobReport, ...between: string[]): string {
  const files = changes?.fileCount
    ? [counted(changes.fileCount, "file"), linesChanged(changes)]
    : [];
  return [...files, ...between, ...costUsd === null ? [] : [formatUsd(costUsd)]].join("  ");
}

/** One line. The text is escaped and cut, and the facts stand at the right edge if there is room for them. */
export function row(lead: string, text: string, facts: string, columns: number): string {
  const room = columns - lead.length - facts.length - 2;
  if (facts === "" || room < MIN_TEXT) return truncate(lead + escapeLine(text), columns);
  const shown = truncate(escapeLine(text), room);
  return `${lead}${shown}${
    " ".repeat(Number.isFinite(room) ? room - widthOf(shown) : 0)
  }  ${facts}`;
}

/** Escapes and wraps a text. Its further lines are indented too, so that an agent's words cannot pass for a row. */
export function wrapped(lead: string, text: string, columns: number): string[] {
  const width = Math.max(1, columns - lead.length);
  const lines = text.split(/\r?\n/).map((line) => escapeLine(line.replaceAll("\t", " ")))
    .flatMap((line) =>
      widthOf(line) <= width ? line : wrapAnsi(line, width, { hard: true }).split("\n")
    );
  return lines.map((line, index) =>
    ((index === 0 ? lead : " ".repeat(lead.length)) + line).trimEnd()
  );
}

/** Replaces the ids that a list has made with their titles. An id that was chosen by hand may be an ordinary word. */
export const withTitles = (text: string, titleById: (id: string) => string | undefined): string =>
  text.replace(/\bissue-[a-z\d-]+|\b[a-z\d-]+-[\da-f]{10}\b/g, (id) => {
    const title = titleById(id);
    return title === undefined ? id : `"${title}"`;
  });

export const timeOfDay = (time: number): string => new Date(time).toTimeString().slice(0, 5);
