/** Reads a job's text. Only its title is published. */
import { attempt } from "../../errors.ts";
import { withoutSkipMarkers } from "../../landing/integrate/skip-ci.ts";
import { hash } from "../../platform/hash.ts";
import { withoutNotes } from "../../queuefs/note.ts";
import { PermanentFailure } from "../../queuefs/worker/reason.ts";
import { withoutSecrets } from "../../secrets/redactor.ts";
import { afterLines, linesOf } from "../rules/after-lines.ts";

export interface JobText {
  readonly text: string;
  /** The commit's title. */
  readonly title: string;
}

const MAX_TITLE = 200;
/** The default keywords with which GitHub, GitLab and Gitea close or reopen an issue. */
const VERB =
  "clos(?:e[sd]?|ing)|fix(?:e[sd]|ing)?|resolv(?:e[sd]?|ing)|implement(?:s|ed|ing)?|reopen(?:s|ed)?";
const ISSUE = String
  .raw`(?:(?:[^\s(]\S*)?[#!]\d|g[hl]-\d|\[[a-z_]+:|https?://)(?:\S*[a-z\d/])?`;
const ORDER = new RegExp(String.raw`((?:${VERB})[:\s]+(?:issues?\s+)?)(${ISSUE})`, "i");

/** Adds or changes parentheses, so that a commit message with this text skips no CI and closes no issue. */
export function withoutOrders(text: string): string {
  let plain = withoutSkipMarkers(text);
  while (ORDER.test(plain)) plain = plain.replace(ORDER, "$1($2)");
  return plain;
}

/** Stands in for the token of a message that has none. */
export const digestOf = (data: Uint8Array | null): string =>
  hash("sha256", withoutNotes(new TextDecoder().decode(data ?? undefined)).trim()).slice(0, 12);

/**
 * The line that becomes the job's title. That of a job in JSON is its `title`, or else its id.
 * @param skipped the lines that only name other jobs
 */
function titleLineOf(id: string, text: string, skipped: readonly string[]): string | null {
  const json = /^\s*[[{]/.test(text) ? attempt(() => JSON.parse(text)) : undefined;
  const title = typeof json?.title === "string" ? `${json.title}\n${id}` : id;
  const lines = linesOf(json === undefined ? text : title);
  return lines.find((line) => line.trim() !== "" && !skipped.includes(line)) ?? null;
}

const asTitle = (line: string): string =>
  withoutOrders(line.replace(/\p{Cc}/gu, " ").trim().slice(0, MAX_TITLE).toWellFormed());

/** The title of a job that no worker has read. `ids` are those that an `After:` line may name. */
export function titleOfText(
  id: string,
  data: Uint8Array,
  ids?: Pick<ReadonlySet<string>, "has">,
): string | null {
  const text = new TextDecoder().decode(data);
  const skipped = afterLines(text)
    .filter(({ form, words }) => form === "exact" || words.every((word) => ids?.has(word)));
  const line = titleLineOf(id, text, skipped.flatMap(({ lines }) => lines));
  return line === null ? null : asTitle(withoutSecrets(line));
}

/** @throws {PermanentFailure} if the text has no title that can be published */
export function readJob(id: string, text: string, skipped: readonly string[]): JobText {
  const first = titleLineOf(id, text, skipped);
  if (first === null) throw new PermanentFailure("the job has no text");
  if (withoutSecrets(first) !== first) {
    throw new PermanentFailure(
      "the job's first line has a secret, and would be published as the commit's title",
    );
  }
  return { text, title: asTitle(first) };
}
