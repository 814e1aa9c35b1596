/**
 * The install scripts of JavaScript dependencies, which may read any file of the project.
 *
 *     a file that the install has read changes    It installs afresh, so that no output of the old file stays.
 *     a file is added or deleted                  The scripts run again, since looking for a file is no read.
 *     the reads are unknown or partial            The scripts run again in every run.
 *
 * An addon may compile for minutes, so it is built again only if the reads are unknown.
 */
import fs from "node:fs";
import { posix } from "node:path";
import { attempt } from "../../../errors.ts";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { type Install, manifestsOf, variablesOf } from "../../settings/install.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { named, type Place, read, type Reads } from "./family.ts";
import { digestOfFile } from "./inputs.ts";
import { environmentOf } from "./node.ts";
import { nodeInputs, programsOf } from "./node-inputs.ts";
import { fieldsOf, isWithin } from "./node-packages.ts";
import type { Seal } from "./seal.ts";

interface Scripted {
  readonly name: string;
  readonly folder: string;
  readonly isAddon: boolean;
}

/** What a seal records about the making of `node_modules`. */
export interface ScriptRecord {
  /** The installed packages that have an install script. */
  readonly scripted: readonly Scripted[];
  /** The digest of each source that the install has read. Null if that is unknown. */
  readonly sources: Readonly<Record<string, string | null>> | null;
  /** See `Reads`. */
  readonly isPartial: boolean;
  /** The tracked paths when the scripts last ran. */
  readonly paths: readonly string[];
}

const INSTALLED_MANIFEST = /(?:^|\/)node_modules\/((?:@[^/]+\/)?[^/.-][^/]*)\/package\.json$/;
const EVENTS = ["preinstall", "install", "postinstall"];
/** Yarn 1 reads these beside each manifest, only to describe the package. */
const YARN_DESCRIPTION = /^(readme|licen[cs]e|unlicense|notice|authors)(\.|$)/i;
/** A rebuild leaves this file in its folder if it fails. */
const FAILED = ".agentq-rebuild-failed";

function runsScripts(place: Place, { manager, words }: Install): boolean {
  if (manager !== "deno") return !words.some((word) => /^--ignore-scripts(=true)?$/.test(word));
  return words.some((word) => word.startsWith("--allow-scripts")) ||
    named(place, /^deno\.jsonc?$/).some((path) => read(place, path).includes("allowScripts"));
}

/** The lock files of Yarn and pnpm do not record install scripts, so this looks at the packages. */
function scriptedIn(place: Place, entries: Seal["entries"]): Scripted[] {
  return entries.flatMap(([path]) => {
    const name = INSTALLED_MANIFEST.exec(path)?.[1];
    if (name === undefined) return [];
    const folder = parentOf(path);
    const scripts = fieldsOf(attempt(() => JSON.parse(read(place, path)).scripts));
    const isAddon = place.files.glance(`${folder}/binding.gyp`) !== null;
    return isAddon || EVENTS.some((event) => scripts[event]) ? [{ name, folder, isAddon }] : [];
  });
}

/** Leaves out the files that the receipt and the conditions cover. */
function sourcesAmong(place: Place, installs: readonly Install[], paths: string[]): string[] {
  const isManifest = pathMatcher(manifestsOf(installs));
  const covered = new Set([...nodeInputs(place, installs), ...programsOf(place, installs)]);
  const isYarn = installs.some(({ manager }) => manager === "yarn");
  return paths.filter((path) =>
    !covered.has(path) && !isManifest(path) &&
    !(isYarn && YARN_DESCRIPTION.test(posix.basename(path)))
  );
}

/** @param watched what each command has read */
export function recordScripts(
  place: Place,
  installs: readonly Install[],
  entries: Seal["entries"],
  watched: readonly (Reads | null)[],
): ScriptRecord {
  // Every manager reads a manifest, so no read at all means that the file system records none.
  const isKnown = watched.every((reads) => reads !== null && reads.paths.length > 0);
  const sources = sourcesAmong(place, installs, watched.flatMap((reads) => reads?.paths ?? []));
  return {
    scripted: installs.some((one) => runsScripts(place, one)) ? scriptedIn(place, entries) : [],
    sources: isKnown
      ? Object.fromEntries(sources.map((path) => [path, digestOfFile(place, path)]))
      : null,
    isPartial: watched.some((reads) => reads?.isPartial),
    paths: place.tracked,
  };
}

const hasSamePaths = ({ tracked }: Place, { paths }: ScriptRecord): boolean =>
  tracked.length === paths.length && tracked.every((path, i) => path === paths[i]);

const hasReadSources = ({ sources }: ScriptRecord): boolean =>
  Object.keys(sources ?? {}).length > 0;

const canRebuild = ({ manager }: Install): boolean => manager !== "bun" && manager !== "deno";

/** Such a machine may have no network, which a script that downloads would need. */
const isWarmed = ({ files }: Place): boolean => fs.existsSync(`${files.root}.warmed`);

/** Whether the commit has what the install has read. */
export function hasSameSources(
  place: Place,
  installs: readonly Install[],
  record: ScriptRecord,
): boolean {
  const sources = Object.entries(record.sources ?? {});
  if (sources.some(([path, digest]) => digestOfFile(place, path) !== digest)) return false;
  if (hasSamePaths(place, record)) return true;
  // Without a rebuild, only an install shows a script the new paths. One that has read sources may have listed them.
  const isRebuilt = installs.every(canRebuild);
  return record.scripted.every(({ isAddon }) =>
    !hasReadSources(record) && (isAddon || isWarmed(place)) || isRebuilt && !isAddon
  );
}

/** Why the packages cannot stay. */
export const whyNotRebuilt = (installs: readonly Install[], record: ScriptRecord): string | null =>
  record.sources === null && record.scripted.length > 0 && !installs.every(canRebuild)
    ? `the install script of ${record.scripted[0]!.name} may read any file`
    : null;

/** The names of the packages of one install whose scripts must run again. */
export function dueScripts(
  place: Place,
  install: Install,
  installs: readonly Install[],
  record: ScriptRecord,
): string[] {
  const isKnown = record.sources !== null;
  if (!canRebuild(install) || !runsScripts(place, install)) return [];
  const isSettled = hasSamePaths(place, record) || isWarmed(place) && !hasReadSources(record);
  if (isKnown && !record.isPartial && isSettled) return [];
  const innermostFirst = installs.toSorted((a, b) => b.folder.length - a.folder.length);
  const due = record.scripted.filter(({ folder, isAddon }) => {
    // A workspace has its packages above the folder of the command.
    const owner = innermostFirst.find((one) => isWithin(byteString(one.folder), folder)) ?? install;
    return owner.folder === install.folder && !(isAddon && isKnown);
  });
  return [...new Set(due.map(({ name }) => name))].sort();
}

/** The shell text that runs the scripts of these packages, unless the manager's settings forbid that. */
export function rebuildScript(place: Place, install: Install, names: readonly string[]): string {
  const { manager, folder, words } = install;
  const flags = words.filter((word) => /^--[\w.-]*(scripts$|(script|config)[\w.-]*=)/.test(word));
  const call = (start: string): string =>
    `${variablesOf(install)}${start} ${
      [...flags, ...names].map((one) => shellWord(one)).join(" ")
    }`;
  const isYarn1 = !read(place, posix.join(byteString(folder), "yarn.lock")).includes("__metadata:");
  // These two rebuilds would ignore the setting. Yarn 1 also takes it as a flag in `.yarnrc`.
  const unlessForbidden = (question: string, start: string): string =>
    `${variablesOf(install)}${manager} config ${question} || ${call(start)}`;
  const rebuild = manager === "pnpm"
    ? unlessForbidden("get ignore-scripts | grep -qx true", "pnpm rebuild -r")
    : manager === "yarn" && isYarn1
    ? unlessForbidden(`list | grep -Eq "ignore-scripts'?: '?true"`, "npm rebuild")
    : call(`${manager} rebuild`);
  return `${environmentOf(true)}; ${rebuild} || touch ${FAILED}`;
}

/** The paths that the scripts have not seen yet. */
export function addedPaths({ tracked }: Place, { paths }: ScriptRecord): string[] {
  const known = new Set(paths);
  return tracked.filter((path) => !known.has(path));
}

/**
 * Whether the packages can stay after a rebuild. A script may fail only because it has run before, so a fresh install
 * decides.
 * @param reads which of the added paths the rebuild has read
 * @param isIntact whether the rebuild has left the sealed files as they were
 */
export function acceptRebuild(
  place: Place,
  install: Install,
  record: ScriptRecord,
  reads: Reads | null,
  isIntact: () => boolean,
): boolean {
  const marker = posix.join(byteString(install.folder), FAILED);
  const hasFailed = place.files.glance(marker) !== null;
  if (hasFailed) place.files.remove(marker);
  if (record.sources === null) return !hasFailed;
  if (reads === null || sourcesAmong(place, [install], reads.paths).length > 0) return false;
  return !hasFailed || isWarmed(place) && isIntact();
}
