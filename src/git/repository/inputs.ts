/**
 * Lists the file system inputs that opening a repository and reading its refs depend on, so that a later
 * run can check them for changes (`src/platform/fs/inputs.ts`). An unusual setup gives null, never an
 * incomplete list.
 */
import { lstatSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Input } from "../../platform/fs/inputs.ts";
import type { RefDirectories } from "../refs/refs.ts";
import type { Repository } from "./repository.ts";
import { ifPossible, readText } from "../files.ts";

/** The most refs to track, which is more than a queue has. A longer listing is not cached. */
const MAX_REFS = 32;

/** The inputs that {@link openRepository} reads when it searches upward from `start` with no git variables set. */
export function repositoryInputs(repository: Repository, start: string): Input[] | null {
  const { gitDir, commonDir, workTree } = repository;
  const settings = repository.config.inputs();
  if (settings === null) return null;
  const inputs: Input[] = [];
  for (let at = realpathSync(start);;) {
    const dotGit = join(at, ".git");
    const stat = statSync(dotGit, { throwIfNoEntry: false });
    inputs.push([stat?.isFile() ? "text" : "kind", dotGit]);
    if (stat?.isFile() || dotGit === gitDir) break;
    inputs.push(["there", join(at, "HEAD")]);
    if (at === gitDir) break;
    const up = dirname(at);
    if (stat || up === at || lstatSync(join(at, "HEAD"), { throwIfNoEntry: false })) return null;
    at = up;
  }
  return [
    ...inputs,
    ["there", join(gitDir, "HEAD")],
    ["text", join(gitDir, "commondir")],
    ["text", join(gitDir, "gitdir")],
    ["kind", join(commonDir, "objects")],
    ["kind", join(commonDir, "refs")],
    ["place", gitDir],
    ...(workTree === null ? [] : [["place", workTree] as const]),
    ...settings,
  ];
}

/** The inputs that determine the refs below `prefixes` and the name of HEAD's branch. */
export function refInputs(
  { gitDir, commonDir, refStorage }: Repository,
  prefixes: readonly string[],
): Input[] | null {
  if (refStorage === "reftable") return stackInputs({ gitDir, commonDir });
  const inputs: Input[] = [["text", join(commonDir, "packed-refs")]];
  const head = symbolic(join(gitDir, "HEAD"));
  if (head === null) return null;
  const refs = new Set([head]);
  for (const prefix of prefixes) {
    const slash = prefix.lastIndexOf("/") + 1;
    if (!list(commonDir, prefix.slice(0, slash), prefix.slice(slash), inputs, refs)) return null;
  }
  inputs.push(["text", join(gitDir, "HEAD")]);
  for (const ref of refs) {
    const path = join(commonDir, ref);
    // A symbolic ref depends on other refs, which are not tracked here.
    if (symbolic(path) !== null) return null;
    inputs.push(["text", path]);
  }
  return inputs;
}

/** The inputs that determine all refs in the reftable format. Each change gives a list a new table's name. */
export const stackInputs = ({ gitDir, commonDir }: RefDirectories): Input[] =>
  [gitDir, commonDir].map((directory) => ["text", join(directory, "reftable", "tables.list")]);

/** Collects the loose refs in `directory` whose names start with `prefix`. Returns false if there are too many. */
function list(
  commonDir: string,
  directory: string,
  prefix: string,
  inputs: Input[],
  refs: Set<string>,
): boolean {
  const path = `${commonDir}/${directory}`;
  inputs.push(["names", path, prefix]);
  for (const entry of ifPossible(() => readdirSync(path, { withFileTypes: true })) ?? []) {
    if (!entry.name.startsWith(prefix)) continue;
    if (!entry.isDirectory()) refs.add(directory + entry.name);
    else if (!list(commonDir, `${directory}${entry.name}/`, "", inputs, refs)) return false;
    if (refs.size + inputs.length > MAX_REFS) return false;
  }
  return true;
}

/** Returns the target of a symbolic ref, or null if the ref is missing or not symbolic. */
function symbolic(path: string): string | null {
  return /^ref:\s*(refs\/\S*)/.exec(readText(path, "latin1") ?? "")?.[1] ?? null;
}
