/** Tells a `node_modules` folder that somebody wrote for a test from an installed one. Paths are byte strings. */
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";

/** What npm, pnpm, Yarn, Bun and Deno leave in a folder that they fill. */
const INSTALLER_FILE =
  /^\.(?:package-lock\.json|modules\.yaml|yarn-integrity|yarn-state\.yml|(?:bin|pnpm|bun|deno)\/)/;

/**
 * Returns a test for a new dependency folder with its files. It is a fixture if no package manager has marked it, and the
 * project tracks another one under the same top folder.
 * @param trackedIn the files that a folder had before the change, relative to it
 */
export function fixtureFolders(
  trackedIn: (folder: string) => readonly string[],
): (folder: string, files: readonly TreeLeaf[]) => boolean {
  const hasFixtures = new Map<string, boolean>();
  return (folder, files) => {
    if (!folder.endsWith("/node_modules")) return false;
    if (files.some(({ path }) => INSTALLER_FILE.test(path.slice(folder.length + 1)))) return false;
    const top = folder.slice(0, folder.indexOf("/"));
    if (!hasFixtures.has(top)) {
      hasFixtures.set(top, trackedIn(top).some((path) => `/${path}`.includes("/node_modules/")));
    }
    return hasFixtures.get(top)!;
  };
}
