/** Recognizes the step with which a CI demands that the command before it left the tracked files alone. */
import { posix } from "node:path";
import { inFolder } from "../ecosystems/ecosystem.ts";
import { pathWithin, type Project } from "../project.ts";
import { resolve } from "../shell.ts";
import type { CiCommand } from "./commands.ts";

/** A comparison with another commit asks something else, so before `--` only `HEAD` and files may be named. */
export function isDiffCheck(
  project: Project,
  { words, folder, isLiteral, isCondition }: CiCommand,
): boolean {
  const [program, subcommand, ...rest] = words.filter((word) => word !== "--no-pager");
  if (!isLiteral || program !== "git" || subcommand !== "diff") return false;
  const leading = rest.includes("--") ? rest.slice(0, rest.indexOf("--")) : rest;
  // Both flags set the exit status, but scripts also use the quiet one to choose what they do next.
  return (leading.includes("--exit-code") || leading.includes("--quiet") && !isCondition) &&
    leading.every((word) => /^(-|(HEAD|\.)$)/.test(word) || project.has(resolve(folder, word)));
}

/** The command as the check of the package in `packageFolder` must spell it. */
export const diffFrom = (packageFolder: string, { folder, text }: CiCommand): string =>
  inFolder(posix.relative(`/${packageFolder}`, `/${folder}`), text);

/** The words that do not change which files count as different. */
const PLAIN =
  /^(--|HEAD|--(exit-code|quiet|stat|name-only|name-status|text|(no-)?color|no-ext-diff))$/;
/** People write in these too, and `regenerate` would resolve their conflicts by running the build. */
const SOURCES =
  /(^|\/)([^/]*\.md|action\.ya?ml|package(-lock)?\.json|go\.mod|Cargo\.toml|pyproject\.toml)$/;
/** A folder of another name, such as `lib` or `docs`, may also hold files that people write. */
const OUTPUT_FOLDERS = /(^|\/)_*(dist|build|out|bundles?|compiled|gen|generated)_*(\/|$)/;

/** The paths from the top that these commands compare. Undefined unless they name only a part of the package, and compare it exactly. */
export function pathsComparedBy(
  project: Project,
  packageFolder: string,
  diffs: readonly CiCommand[],
): string[] | undefined {
  const paths = diffs.flatMap(({ words, folder }) => {
    const operands = words.slice(words.indexOf("diff") + 1).filter((word) => !PLAIN.test(word));
    if (operands.length === 0) return [""];
    return operands.map((word) => resolve(folder, word).replace(/\/$/, ""));
  });
  const isOutput = (path: string): boolean =>
    pathWithin(path, packageFolder) === null && project.has(path) &&
    (project.list(path).length > 0 ? OUTPUT_FOLDERS.test(path) : !SOURCES.test(path));
  return paths.every(isOutput) ? [...new Set(paths)] : undefined;
}
