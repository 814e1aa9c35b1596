/** Lists conflicts: each file once, with its lines and who changed them. */
import { shortOid } from "../../src/git/objects/oid.ts";
import { shownPath } from "../../src/git/paths/path-quote.ts";
import {
  type ConflictCause,
  type ExplainedConflict,
  quoteTitle,
  splitConflicts,
} from "../../src/landing/client/commands/presentation.ts";
import type { ResultDocument } from "../../src/landing/client/commands/schemas.ts";
import { abridged } from "../../src/platform/format.ts";
import { escapeLine } from "./escape.ts";

const MAX_FILES = 50;
const MAX_LISTED = 5;

const nameOf = ({ task, commit, title }: ConflictCause): string =>
  `${task === null ? `commit ${shortOid(commit)}` : `task ${task}`} ${quoteTitle(title)}`;

/** Such as `README.md:3-7, changed by task 4 "Add search"`. A conflict without lines has its message. */
export function describeConflict(
  { path, message, lines = [], changedBy = [] }: ExplainedConflict,
  reason?: string,
): string {
  const who = changedBy.length > 0
    ? `, changed by ${abridged(changedBy.map(nameOf), MAX_LISTED, " and ")}`
    : "";
  if (lines.length > 0) {
    return `${path}:${abridged(lines, MAX_LISTED)}${who}${reason ? `: ${reason}` : ""}`;
  }
  return `${path}${who}${message && `: ${message}`}`;
}

/** The text of a task's refused merge, in place of its paths, its regions and the list in its report. */
export function conflictReport(
  { number, title, files, regions, report, causes = [] }: ResultDocument,
): string {
  const { details, rest } = splitConflicts(report);
  const causesIn = (file: string) => causes.filter(({ path }) => path === file);
  const hasOneCause = new Set(causes.map(nameOf)).size === 1 &&
    files.every((file) => causesIn(file).length > 0);
  const other = hasOneCause
    ? `${nameOf(causes[0]!)}, which ${causes[0]!.task === null ? "is on the branch" : "has landed"}`
    : "the branch";
  const items = files.slice(0, MAX_FILES).map((file) =>
    describeConflict({
      path: shownPath(file),
      message: details.get(shownPath(file)) ?? "",
      lines: regions.filter((one) => one.slice(0, one.lastIndexOf(":")) === file).map((one) =>
        one.slice(file.length + 1)
      ),
      changedBy: hasOneCause ? [] : causesIn(file),
    }, details.get(shownPath(file)))
  );
  if (files.length > MAX_FILES) items.push("… --json lists more");
  return [
    escapeLine(`Task ${number}${title ? ` ${quoteTitle(title)}` : ""} conflicts with ${other}:`),
    ...items.map((item) => `  ${escapeLine(item)}`),
    rest,
  ].join("\n").trimEnd();
}
