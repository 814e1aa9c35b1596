/** An agent says that it cannot finish by writing a file. The clone ignores that file, so it never lands. */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../errors.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { readHead } from "../../queuefs/binary.ts";
import { excerpt } from "../../queuefs/worker/reason.ts";
import { BLOCKED_FILE } from "../clone/clones.ts";
import type { Outcome } from "../rules/events.ts";

const MAX_BYTES = 64 * 1024;
const MAX_WORDS = 1900;
const UNSEARCHED: readonly string[] = [".git", "node_modules"];

/** @param text is redacted already */
export const blockedWith = (text: string): Outcome => ({
  kind: "blocked",
  words: excerpt(text.replace(/\r\n?/g, "\n").trim(), MAX_WORDS) || "it gave no reason",
});

/** An agent may have changed its directory before it wrote the file. */
function* blockedFilesIn(directory: string): Generator<string> {
  for (const entry of attempt(() => fs.readdirSync(directory, { withFileTypes: true })) ?? []) {
    const path = join(directory, entry.name);
    if (entry.name === BLOCKED_FILE) yield path;
    else if (entry.isDirectory() && !UNSEARCHED.includes(entry.name)) yield* blockedFilesIn(path);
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

/** Removes the clone's files of that name, and returns their text. Null if there is none. */
export function takeBlockedText(clone: string): string | null {
  const texts = [...blockedFilesIn(clone)].map(takeText);
  return texts.length === 0 ? null : texts.join("\n");
}
