/** Recognizes what editing and trying out leave behind: backups, rejected hunks and compiled programs. Paths are byte strings. */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { MODE } from "../../../git/objects/tree.ts";
import { readPaths, writePaths } from "../../../git/worktree/path-list.ts";
import type { WorkTree } from "../../../git/worktree/work-tree.ts";
import { originalOf } from "../../../secrets/suspect-paths.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { secretSettingsIn } from "../../settings/secret-settings.ts";

const ASKED = "AGENTQ_LEFTOVERS";
/** The first bytes of ELF, of Mach-O with 32 bits, 64 bits or several architectures, and of a program for Windows. */
const NATIVE_PROGRAM = /^(?:7f454c46|c[ef]faedfe|cafebabe0000|4d5a..00)/;

function isLeftover(files: WorkTree, { path, mode }: TreeLeaf): boolean {
  if (originalOf(path) !== null) return true;
  if (mode !== MODE.executable) return false;
  const start = Buffer.alloc(6);
  return NATIVE_PROGRAM.test(start.toString("hex", 0, files.readAt(path, start, 0)));
}

/** Records the leftovers among the untracked files, and returns those that the last call did not find. @throws `io-error` */
export function noteLeftovers(
  gitDir: string,
  files: WorkTree,
  untracked: readonly TreeLeaf[],
): string[] {
  const found = untracked.filter((leaf) => isLeftover(files, leaf)).map(({ path }) => path);
  const asked = readPaths(join(gitDir, ASKED));
  if (isDeepStrictEqual(found, [...asked])) return [];
  writePaths(join(gitDir, ASKED), found);
  const { guard, allow } = secretSettingsIn(files.root);
  const isAllowed = pathMatcher(allow);
  return guard === "refuse" ? found.filter((path) => !asked.has(path) && !isAllowed(path)) : [];
}
