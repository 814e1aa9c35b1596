/** Finds the test files of a commit in the output of a check, whichever runner printed them. */
import { posix } from "node:path";
import { hasTestName, isTestFile } from "../../settings/test-files.ts";
import type { Check } from "../../settings/types.ts";
import { failedTests, testFileOf } from "./failure-names.ts";
import { failedFilesIn, tracedFiles } from "./reported-files.ts";

export interface FailedCheckout {
  /** The absolute path of the checkout. */
  readonly top: string;
  /** The check that failed. */
  readonly command: string;
  /** The tracked files. */
  readonly paths: readonly string[];
  read(path: string): string;
}

/** A check that only asks whether the variable is empty, and has no `else`, skips itself in a probe, which then says nothing about its failure. */
export const takesFailedFiles = (command: string): boolean =>
  /\bAGENTQ_FAILED\b.*\belse\b/s.test(command) || passesFailedFiles(command);

export const canProbe = ({ command, rerun }: Pick<Check, "command" | "rerun">): boolean =>
  rerun !== undefined || takesFailedFiles(command);

/** The check with the command that a probe runs. */
export const asProbed = <T extends Check>(check: T): T => ({
  ...check,
  command: check.rerun ?? check.command,
});

/** Whether the command does more with the variable than ask whether it is empty. */
export const passesFailedFiles = (command: string): boolean =>
  /\bAGENTQ_FAILED\b/.test(command.replace(/ -[nz] "\$\{?AGENTQ_FAILED(:?-)?\}?"/g, ""));

/** The files as the check's runner would take them: those that it reports as failed or, without any, those of its stack traces. */
export function failedFiles(lines: readonly string[], checkout: FailedCheckout): string[] {
  const packages = goPackages(lines, checkout);
  if (packages.length > 0) return packages;
  // A runner names files from its own folder, which may be any.
  const known = new Set(
    checkout.paths.filter((path) => isTestFile(path) && !path.endsWith(".go")).flatMap(endsOf),
  );
  const relative = lines.map((line) => withRelativePaths(line, checkout));
  const named = failedTests(relative).flatMap((name) => testFileOf(name) ?? []);
  const failed = [...relative.flatMap(failedFilesIn), ...named].filter((file) => known.has(file));
  const traced = tracedFiles(relative, known);
  const best = [failed, traced.filter(hasTestName)].find(({ length }) => length > 0) ?? traced;
  return [...new Set(best)];
}

const endsOf = (path: string): string[] =>
  path.split("/").map((_, index, parts) => parts.slice(index).join("/"));

function withRelativePaths(line: string, { top, command }: FailedCheckout): string {
  return line.replaceAll(posix.join(top, folderOf(command), "/"), " ");
}

const folderOf = (command: string): string => /^\(?cd ([\w./@-]+) &&/.exec(command)?.[1] ?? "";

/** Go cannot run one file of a package. Each package is named from the folder of its module, as in `./store/`. */
function goPackages(
  lines: readonly string[],
  { paths, read }: FailedCheckout,
): string[] {
  const names = new Set(lines.flatMap((line) => /^FAIL\t(\S+)/.exec(line)?.[1] ?? []));
  if (names.size === 0) return [];
  const innermostFirst = paths.filter((path) => posix.basename(path) === "go.mod")
    .flatMap((path) => /^module\s+"?([^\s"]+)/m.exec(read(path))?.[1] ?? [])
    .sort((a, b) => b.length - a.length);
  return [...names].flatMap((name) => {
    const module = innermostFirst.find((one) => `${name}/`.startsWith(`${one}/`));
    return module === undefined ? [] : testFileOf(`.${name.slice(module.length)}/`) ?? [];
  });
}

/** Whether one of the tracked `paths` is the file with this name, or belongs to the Go package. */
export function isTracked(name: string, paths: readonly string[]): boolean {
  if (!name.endsWith("/")) return paths.some((path) => `/${path}`.endsWith(`/${name}`));
  return paths.some((path) =>
    path.endsWith(".go") && `/${posix.dirname(path)}/`.endsWith(name.slice(1))
  );
}
