/** Says whether an edit only adapts one change to another. It goes by names, so it serves only to stop and ask. */
import { posix } from "node:path";
import type { ChangedText } from "../../workspace/changed-texts.ts";
import { changedNames, identifiersIn, namesAddedBy } from "./names.ts";

type Change = readonly ChangedText[];

/**
 * Whether the edit only rewrites or deletes lines that use a removed file, or a name whose declaration one side has
 * changed while the other has begun to use it.
 */
export function isExplained({ before, after }: ChangedText, ours: Change, theirs: Change): boolean {
  const [old, now] = [before.split("\n"), after.split("\n")];
  if (now.length > old.length) return false;
  const kept = new Set(now);
  const words = [...new Set(old.filter((line) => !kept.has(line)).flatMap(identifiersIn))];
  const names = new Set([...colliding(words, ours, theirs), ...colliding(words, theirs, ours)]);
  const files = new Set(
    [...ours, ...theirs].filter((text) => text.after === "").map(({ path }) => stemOf(path)),
  );
  const collides = (line: string): boolean =>
    identifiersIn(line).some((word) => names.has(word)) ||
    (line.match(/[\w-]+/g) ?? []).some((word) => files.has(word));
  return isSubsequence(old.filter((line) => !collides(line)), now);
}

const stemOf = (path: string): string => posix.basename(path).split(".")[0]!;

function colliding(words: readonly string[], declaring: Change, using: Change): string[] {
  const changed = declaring.flatMap((text) => changedNames(text, words));
  return namesAddedBy(using, changed.map(({ name }) => name));
}

function isSubsequence(part: readonly string[], whole: readonly string[]): boolean {
  let found = 0;
  for (const line of whole) if (line === part[found]) found++;
  return found === part.length;
}
