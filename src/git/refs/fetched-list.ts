/**
 * Records the commits fetched into a user's clone, so that the next process can offer them as `have`.
 *
 * It uses a file because refs would show other people's candidates in `git log --all` and protect them from
 * `git gc`. The list is only a hint. It is neither locked nor synced, and may name missing commits.
 */
import fs from "node:fs";
import { join } from "node:path";
import { isOid } from "../objects/oid.ts";
import type { FetchedTips, FetchTarget, Oid } from "../types.ts";
import { ifPossible, readText } from "../files.ts";

const KEPT = 32;

export function fetchedList(objects: FetchTarget): FetchedTips {
  const path = join(objects.packDirectory, "..", "info", "agentq-fetched");
  /** Ref tips and other commits are stored on separate lines, so that many candidates cannot evict the tips. */
  function read(): Oid[][] {
    const text = readText(path, "latin1") ?? "";
    return text.split("\n").map((line) => line.split(" ").filter(isOid));
  }
  const line = (oids: Oid[]) => `${[...new Set(oids)].slice(0, KEPT).join(" ")}\n`;
  return {
    list: () => read().flat(),
    add(commits, current) {
      if (commits.length === 0) return;
      const [tips = [], others = []] = read();
      const held = current.filter((oid) => objects.has(oid));
      // Losing the list only makes a later fetch larger.
      ifPossible(() => {
        // Recreate the file, because it may belong to another user or be a hard link made by `git clone`.
        fs.rmSync(path, { force: true });
        const text = line([...held, ...tips]) + line([...commits, ...others]);
        fs.writeFileSync(path, text, { flag: "wx" });
      });
    },
  };
}
