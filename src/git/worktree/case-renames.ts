/** Finds renames that change only case, on a disk where the old name still opens the file. */
import { spell } from "../../advice/spell.ts";
import type { GitConfig } from "../config/config.ts";
import { compareEntries, type IndexEntry } from "../index/index-format.ts";
import { isGitlinkMode } from "../objects/tree.ts";
import { quotePath } from "../paths/path-quote.ts";
import { foldName } from "../paths/path-safety.ts";
import { childOf, foldingOf, nameOf, precomposed, spellingsOn } from "./spelling.ts";
import { parentOf, type WorkTree } from "./work-tree.ts";

const keepingCase = (path: string): string => foldName(path, true, false);

/**
 * Gives each selected file its name on disk. A directory only gets a warning, because its name proves no rename: an
 * ignored file in it keeps the old name alive when somebody else's rename arrives.
 */
export function withCaseRenames(
  files: WorkTree,
  config: GitConfig,
  entries: readonly IndexEntry[],
  selects: (path: string) => boolean = () => true,
): { entries: readonly IndexEntry[]; warnings: string[] } {
  if (!foldingOf(files.root, config)?.ignoresCase) return { entries, warnings: [] };
  const onDisk = spellingsOn(files);
  const tracked = new Set<string>();
  for (const { path } of entries) {
    for (let up = path; up !== "" && !tracked.has(up); up = parentOf(up)) tracked.add(up);
  }
  const isSpelledAlike = (path: string): boolean =>
    keepingCase(nameOf(path)) === keepingCase(nameOf(onDisk(path)));
  const explained = new Set([...tracked].filter(isSpelledAlike).map(onDisk));
  const renames = new Map<string, string>();
  for (const path of tracked) {
    if (explained.has(onDisk(path))) continue;
    explained.add(onDisk(path));
    const renamed = childOf(parentOf(path), nameOf(precomposed(files, config, onDisk(path))));
    if (selects(path) && selects(renamed)) renames.set(path, renamed);
  }
  const warnings = [...renames].filter(([path]) => files.isDirectory(path)).map(([path, renamed]) =>
    `the directory ${quotePath(path)} is named ${
      quotePath(renamed)
    } on disk, which is not recorded. ` +
    `To record it, move it to a third name, run ${
      spell("commit", { message: "MSG" })
    }, and move it back.`
  );
  const renamed = entries.map((entry) => {
    const path = renames.get(entry.path);
    const isPinned = entry.skipWorktree || entry.assumeValid || isGitlinkMode(entry.mode);
    return path === undefined || isPinned ? entry : { ...entry, path };
  });
  return { entries: renamed.sort(compareEntries), warnings };
}
