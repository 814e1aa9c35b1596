/** What the readers of each format share. */
import { stripVTControlCharacters } from "node:util";
import { AgentqError } from "../../errors.ts";
import { afterLines } from "../rules/after-lines.ts";

export interface Item {
  readonly line: number;
  readonly title: string;
  /** The title without any marks. Ids are made from it. */
  readonly plainTitle?: string;
  /** The title with its marks and links, which may be all that tells two items apart. */
  readonly written?: string;
  readonly isTicked?: boolean;
  /** The headings and the list items above it, outermost first. */
  readonly section: readonly string[];
  readonly details: string;
  /** The issue's number or id in its tracker. */
  readonly issue?: string;
  /** The fields of a JSON item, besides its title and details. */
  readonly fields?: object;
}

/** The name of a list that is no file. */
export const STANDARD_INPUT = "standard input";

/** The levels of a Markdown list or of a JSON value. */
export const MAX_DEPTH = 20;

export function invalid(name: string, line: number, problem: string, hint?: string): AgentqError {
  return new AgentqError("list-invalid", `line ${line} of ${name} ${problem}`, {
    hint,
    details: { line },
  });
}

export const tooDeep = (name: string, line: number): AgentqError =>
  invalid(name, line, `is nested more than ${MAX_DEPTH} levels deep`);

export const lineAt = (text: string, offset: number): number =>
  text.slice(0, offset).split("\n").length;

/** One line, with the same characters however an editor spells its spaces and accents. */
export const oneLine = (text: string): string =>
  stripVTControlCharacters(text).replace(/[\s\p{Cc}\u200b]+/gu, " ").trim().normalize("NFC")
    .toWellFormed();

/** Whether the line has the label `After:`. Its ids may follow on the next line. */
export const isAfterLine = (line: string): boolean =>
  afterLines(`${line}\nid`).some(({ form }) => form !== "sentence");
