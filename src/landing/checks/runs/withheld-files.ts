/** Explains a failure for the lack of an ignored file, which a search path would have found in the clone. */
import fs from "node:fs";
import { isAbsolute, join, relative } from "node:path";
import { namesIn } from "../../../git/files.ts";
import { openRepository } from "../../../git/repository/repository.ts";
import { ignoredPaths } from "../checkouts/ignored-paths.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Replaced } from "../checkouts/search-paths.ts";

const MISSING = /not found|no such file|cannot find/i;
const MISSING_MODULE =
  /No module named '?([\w.]+)|cannot import name '(\w+)' from (?:partially initialized module )?'([\w.]+)'/g;
const MAX_WORDS = 200;

/** @param path a folder's ends with a slash */
function isIgnored(top: string, path: string): boolean {
  let answer = false;
  quietly(() => {
    const isDirectory = fs.statSync(join(top, path)).isDirectory();
    if (isDirectory !== path.endsWith("/")) return;
    const clone = openRepository(top);
    answer = ignoredPaths(clone, top)(path.replace(/\/$/, ""), isDirectory);
    clone.close();
  });
  return answer;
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

/** The paths that a Python module may have. The folder is on the search path, or is the module's top package. */
function pathsOfModule(module: string, { real, top }: Replaced): string[] {
  const parents = module.split(".");
  const name = parents.pop()!;
  return [parents, parents.slice(1)].flatMap((parts) => {
    const folder = join(relative(top, real), ...parts);
    const files = namesIn(join(top, folder))
      .filter((file) => file.startsWith(`${name}.`) && /\.(py|so)$/.test(file));
    return [...files, `${name}/`].map((file) => join(folder, file));
  });
}

function remedyFor(word: string, path: string, variable: string | null): string {
  if (variable === null) {
    return 'If it belongs in the commit, add it with "git add -f". If installing the project makes it, ' +
      'first land a task that only sets "install" in agentq.json. Otherwise list it in "localFiles".';
  }
  return isAbsolute(word) || word.includes("/bin/")
    ? `To use the clone's, let the check or its script name "$AGENTQ_REPO/${path}".`
    : `Install ${word} in a folder outside the clone, and add that to ${variable}.`;
}

/** Null unless `output` misses such a file. */
export function findWithheld(output: string, replaced: readonly Replaced[] = []): Withheld | null {
  const lines = output.split("\n").filter((line) => MISSING.test(line));
  const words = [...new Set(lines.join(" ").split(/[\s:'"`]+/))].slice(-MAX_WORDS);
  const modules = new Set(
    [...output.matchAll(MISSING_MODULE)].map(([, whole, name, parent]) =>
      whole ?? `${parent}.${name}`
    ).slice(-MAX_WORDS),
  );
  for (const one of replaced) {
    const { variable, real, moved, top } = one;
    const candidates = [
      ...words.map((word) => ({ word, path: pathOf(word, one) })),
      ...[...variable === null ? modules : []].flatMap((word) =>
        pathsOfModule(word, one).map((path) => ({ word, path }))
      ),
    ];
    for (const { word, path } of candidates) {
      if (path === null || path.startsWith("../")) continue;
      const isThere = fs.existsSync(join(moved, relative(real, join(top, path))));
      if (isThere || !isIgnored(top, path)) continue;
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
