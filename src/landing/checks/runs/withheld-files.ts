/** Explains a failure for the lack of an ignored file, which a search path would have found in the clone. */
import fs from "node:fs";
import { isAbsolute, join, relative } from "node:path";
import { openRepository } from "../../../git/repository/repository.ts";
import { ignoredPaths } from "../checkouts/ignored-paths.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Replaced } from "../checkouts/search-paths.ts";

const MISSING = /not found|no such file|cannot find/i;
const MAX_WORDS = 200;

function isIgnoredFile(top: string, path: string): boolean {
  let isIgnored = false;
  quietly(() => {
    if (!fs.statSync(join(top, path)).isFile()) return;
    const clone = openRepository(top);
    isIgnored = ignoredPaths(clone, top)(path);
    clone.close();
  });
  return isIgnored;
}

export interface Withheld {
  readonly note: string;
  /** The task may have forgotten to commit the file. */
  readonly isOfPackage: boolean;
}

/** The path from the top of the checkout that a word may stand for. */
function pathOf(word: string, { variable, real, moved, top }: Replaced): string | null {
  const folder = relative(top, real);
  const inFolder = isAbsolute(word) ? relative(moved, word) : word;
  if (word.startsWith(`${moved}/`)) return join(folder, inFolder);
  // A script on the PATH may start a program from the top of its project.
  if (variable === "PATH" && word.includes("/bin/")) {
    return join(isAbsolute(word) ? folder : "", inFolder);
  }
  return variable === null || isAbsolute(word) ? null : join(folder, word);
}

function remedyFor(word: string, path: string, variable: string | null): string {
  if (variable === null) {
    return 'If it belongs in the commit, add it with "git add -f". Otherwise list it in "localFiles", or first land a "setup" that makes it.';
  }
  return isAbsolute(word) || word.includes("/bin/")
    ? `To use the clone's, let the check or its script name "$AGENTQ_REPO/${path}".`
    : `Install ${word} in a folder outside the clone, and add that to ${variable}.`;
}

/** Null unless `output` misses such a file. */
export function findWithheld(output: string, replaced: readonly Replaced[] = []): Withheld | null {
  const lines = output.split("\n").filter((line) => MISSING.test(line));
  const words = [...new Set(lines.join(" ").split(/[\s:'"`]+/))].slice(-MAX_WORDS);
  for (const one of replaced) {
    const { variable, real, moved, top } = one;
    for (const word of words) {
      const path = pathOf(word, one);
      if (path === null || path.startsWith("../")) continue;
      const isThere = fs.existsSync(join(moved, relative(real, join(top, path))));
      if (isThere || !isIgnoredFile(top, path)) continue;
      const folder = relative(top, real) || "top";
      const note =
        `${
          variable ?? "Python's search path"
        } leads to the checkout's ${folder} instead of the clone's, ` +
        `and the checkout lacks the ignored ${path}, as a fresh clone does. ${
          remedyFor(word, path, variable)
        }`;
      return { note, isOfPackage: variable === null };
    }
  }
  return null;
}
