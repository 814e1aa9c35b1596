/** A CI job may make folders for its runner's output. No check makes them, so no option of a check may name them. */
import { takesValue } from "../ecosystems/ecosystem.ts";
import { pathWithin, type Project } from "../project.ts";
import { reach } from "../reach.ts";
import { resolve, type ShellCommand } from "../shell.ts";
import type { ShellStep } from "./types.ts";

/** A bare word, as in `-tags=integration`, may only share the name of a folder. */
const LOOKS_LIKE_PATH = /=.*\/|(?:dir|directory|path|out|output)=/i;

/** The folders that a step makes and the project lacks. */
export function foldersMadeBy(project: Project, { script, folder }: ShellStep): string[] {
  return reach(project, script, folder).flatMap(({ words, folder }) => {
    const operands = words.includes("mkdir") ? words.slice(words.indexOf("mkdir") + 1) : [];
    return operands.filter((word) => !word.startsWith("-"))
      .flatMap((word) => withParents(resolve(folder, word)));
  }).filter((path) => path !== "" && !project.has(path));
}

/** Outside the project, a parent such as `/tmp` may well exist. */
function withParents(path: string): string[] {
  if (/^(\.\.)?\//.test(path)) return [path];
  return path.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"));
}

/** The words of a command, without the options whose values lie in these folders. */
export function withoutOptionsIn(
  folders: readonly string[],
  { words, folder }: ShellCommand,
): string[] {
  // Every word would be a path in the folder in which the command runs.
  const others = folders.filter((made) => pathWithin(made, folder) === null);
  const isInside = (word: string): boolean =>
    LOOKS_LIKE_PATH.test(word) &&
    others.some((made) => pathWithin(made, resolve(folder, word.replace(/.*=/, ""))) !== null);
  const isValue = (index: number): boolean =>
    takesValue(words[index - 1], words[index]) && isInside(`${words[index - 1]}=${words[index]}`);
  return words.filter((word, index) =>
    !(/^-.*=/.test(word) && isInside(word)) && !isValue(index) && !isValue(index + 1)
  );
}
