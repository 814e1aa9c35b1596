/** An agent says in a file that it cannot finish, or need not. The clone ignores those files, so they never land. */
import fs from "node:fs";
import { basename, join } from "node:path";
import { attempt } from "../../errors.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { readHead } from "../../queuefs/binary.ts";
import { excerpt } from "../../queuefs/worker/reason.ts";
import { BLOCKED_FILE, NOT_NEEDED_FILE } from "../clone/clones.ts";
import { afterLines } from "../rules/after-lines.ts";
import type { Outcome } from "../rules/events.ts";

const MAX_BYTES = 64 * 1024;
const MAX_WORDS = 1900;
const UNSEARCHED: readonly string[] = [".git", "node_modules"];

/** @param text is redacted already */
export const wordsIn = (text: string): string =>
  excerpt(text.replace(/\r\n?/g, "\n").trim(), MAX_WORDS) || "it gave no reason";

export const blockedWith = (text: string): Outcome => ({
  kind: "blocked",
  words: wordsIn(text),
  after: afterLines(text).filter(({ form }) => form !== "sentence").flatMap(({ words }) => words),
});

/** An agent may have changed its directory before it wrote its answer. */
function* answersIn(directory: string): Generator<string> {
  for (const entry of attempt(() => fs.readdirSync(directory, { withFileTypes: true })) ?? []) {
    const path = join(directory, entry.name);
    if (entry.name === BLOCKED_FILE || entry.name === NOT_NEEDED_FILE) yield path;
    else if (entry.isDirectory() && !UNSEARCHED.includes(entry.name)) yield* answersIn(path);
  }
}

/** Removes a file that the agent has written for us, and returns its text. */
export function takeText(path: string): string | null {
  const stat = attempt(() => fs.lstatSync(path));
  if (stat === undefined) return null;
  const bytes = stat.isFile() ? readHead(path, MAX_BYTES)?.head : undefined;
  writingTo(path, () => fs.rmSync(path, { recursive: true }));
  return new TextDecoder().decode(bytes);
}

/** Removes the clone's answers, and returns the text of each kind. It is null if there is no such file. */
export function takeAnswers(clone: string): Record<"blocked" | "notNeeded", string | null> {
  const paths = [...answersIn(clone)];
  function take(name: string): string | null {
    const texts = paths.filter((path) => basename(path) === name).map(takeText);
    return texts.length === 0 ? null : texts.join("\n");
  }
  return { blocked: take(BLOCKED_FILE), notNeeded: take(NOT_NEEDED_FILE) };
}
