/**
 * Makes a checkout look as if the commands of `install` had just run in a fresh clone. There is one rule:
 *
 *     The packages from outside stay while the receipt holds and no check has changed them. All else is removed, and
 *     the commands run in every run, as the settings have them, unless they provably have nothing to do.
 *
 * None of this is part of a check's id, so any release may change it. If a kept installation would then differ, raise
 * `RECIPE` in runs/setup-receipt.ts.
 */
import fs from "node:fs";
import { shownPath } from "../../../git/paths/path-quote.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { pathText } from "../../../merge/state.ts";
import { byteString, fsPath } from "../../../platform/fs/path-bytes.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { type Install, locksOf, manifestsOf } from "../../settings/install.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { isRuntimeFile } from "../../settings/runtime-files.ts";
import { quietly } from "../../../platform/quietly.ts";
import { digestOf } from "../checkouts/traits.ts";
import { runtimesOf } from "./runtimes.ts";
import {
  acceptRebuild,
  addedPaths,
  dueScripts,
  hasSameSources,
  rebuildScript,
  recordScripts,
  type ScriptRecord,
  whyNotRebuilt,
} from "./dependency-scripts.ts";
import { type Family, named, type Place, type Reads, type Watch } from "./family.ts";
import { digestOfFile, storedIds } from "./inputs.ts";
import { node, programsFor } from "./node.ts";
import { type Split, splitOf } from "./npm-scripts.ts";
import { others } from "./others.ts";
import { activationFor, BUILD_FILE, python } from "./python.ts";
import {
  entriesOf,
  isIntact,
  readSeals,
  removeUntracked,
  restore,
  type Seal,
  writeSeals,
} from "./seal.ts";
import { copyHardLinks, storeVariables } from "./shared-stores.ts";

const FAMILIES = [others, node, python];
export const familyOf = ({ manager }: Install): Family =>
  FAMILIES.find(({ managers }) => managers.includes(manager))!;

type Group = Pick<Part, "family" | "own">;

const groupsOf = (
  installs: readonly Install[],
  split?: Split | null,
): Group[] =>
  [...new Set(installs.map(familyOf))].map((family) => (
    {
      family: family === node && split ? split.family : family,
      own: installs.filter((one) => familyOf(one) === family),
    }
  ));

/** The name of the seal for uncommitted lock files and downloads. A family's seal has the name of its first manager. */
const RESOLVED = "resolved";

/** A seal, with what its packages were made from. */
export interface FamilySeal extends Seal {
  /** See {@link recipeOf}. Absent if the seal does not list the whole installation. */
  readonly recipe?: string | undefined;
  readonly scripts?: ScriptRecord | undefined;
  readonly requirements?: string | undefined;
}

/** The tracked files that an install may read, besides its manifests. */
export const inputsOf = (install: Install, place: Place): string[] =>
  familyOf(install).inputs?.(place, [install]) ?? [];

function conditionsOf(place: Place, { family, own }: Group): string | undefined {
  const inputs = family.inputs?.(place, own).map((path) => [path, digestOfFile(place, path)]);
  return inputs && digestOf(inputs, family.conditions?.(place, own));
}

/** Equal for two work trees in which these installs of one family get the same packages. It reads the files themselves. */
export function recipeOf(place: Place, own: readonly Install[]): string {
  const isManifest = pathMatcher(manifestsOf(own));
  const manifests = place.tracked.filter((path) => isManifest(path) || isRuntimeFile(path));
  const paths = new Set([...manifests, ...own.flatMap(locksOf).map(byteString)]);
  return digestOf(
    own.map(({ text }) => text),
    [...paths].sort().map((path) => [path, digestOfFile(place, path)]),
    runtimesOf(manifests),
    conditionsOf(place, { family: familyOf(own[0]!), own }) ?? storedIds(place),
  );
}

const isMadeFrom = (place: Place, own: readonly Install[], seal?: FamilySeal): boolean =>
  seal?.scripts === undefined || hasSameSources(place, own, seal.scripts);

/** What a check's shell runs first, so that it finds the installed programs. */
export const preludeOf = (command: string, installs: readonly Install[]): string =>
  storeVariables(installs) + programsFor(command, installs) + activationFor(command, installs);

export const inFolder = ({ folder }: Install, script: string): string =>
  folder === "" ? script : `cd ${shellWord(`./${folder}`)} || exit; ${script}`;

/** What {@link prepareInstalls} would run for one of the installs. It changes nothing. */
export function describeInstall(
  install: Install,
  installs: readonly Install[],
  place: Place,
): { first: string; later: string | null; why: string | null } {
  const split = install === installs.at(-1) ? splitOf(place, installs) : null;
  const family = split?.family ?? familyOf(install);
  const scriptOf = (isKept: boolean) => inFolder(install, family.script(install, place, isKept));
  if (split) {
    const later = inFolder(install, split.scripts(true));
    return {
      first: `(${scriptOf(false)}) && (${later})`,
      later,
      why: "the package's own scripts may read any file",
    };
  }
  const why = family.whyAgain(place, installs.filter((one) => familyOf(one) === family));
  return { first: scriptOf(false), later: why === null ? null : scriptOf(true), why };
}

export interface InstallStep {
  readonly install: Install;
  /** Call it once the steps before it have run. */
  script(written: Written): string;
  /** Only the checkout's own packages are missing. */
  readonly isRepeat: boolean;
  /** Call it as soon as the script has passed. Returns false if the kept packages do not suit this commit after all. */
  finish?(): boolean;
}

/** For each command, the paths that it has written and that the next checkout will remove or restore. */
export type Written = ReadonlyMap<Install, readonly string[]>;

export interface InstallPlan {
  readonly steps: readonly InstallStep[];
  /** What happens and why, for the log. */
  readonly notes: readonly string[];
  seal(written: Written): void;
}

/** The installs of one family, and what a run does with them. */
interface Part {
  readonly family: Family;
  readonly own: readonly Install[];
  /** Its packages stay. */
  readonly isKept: boolean;
  readonly isRepeat: boolean;
  /** Null if the commands have nothing to do. */
  readonly why: string | null;
  readonly conditions: string | undefined;
  /** Set if the new packages may be copied into a worktree. */
  readonly recipe: string | undefined;
}

/** Whether the kept packages were chosen by the same files, apart from those that the receipt covers. */
export function hasSameConditions(place: Place, installs: readonly Install[]): boolean {
  const { byName } = readSeals(place.files.root);
  return groupsOf(installs).every(({ family, own }) => {
    const seal = byName[family.managers[0]!];
    return seal?.conditions === undefined ||
      seal.conditions === conditionsOf(place, { family, own }) && isMadeFrom(place, own, seal);
  });
}

/** Removes what the commands must make again, and returns them. @param holds whether the receipt does */
export function prepareInstalls(
  place: Place,
  installs: readonly Install[],
  holds: boolean,
): InstallPlan {
  const { root } = place.files;
  const reopened = (): Place => ({ ...place, files: openWorkTree(root) });
  const split = splitOf(place, installs);
  const groups = groupsOf(installs, split);
  const { byName, writtenMs } = readSeals(root);
  const seals: Record<string, FamilySeal | undefined> = holds ? { ...byName } : {};

  /** Restores what the seal lists, or else removes all of it. */
  function keep(name: string, roots: readonly string[], isWanted: boolean): boolean {
    const seal = isWanted ? seals[name] : undefined;
    seals[name] = seal && !seal.whyAgain ? restore(place, roots, seal, writtenMs) : undefined;
    if (seals[name] === undefined) removeUntracked(place, roots);
    return seals[name] !== undefined;
  }

  const resolved = [
    ...installs.flatMap(locksOf).map(byteString),
    ...groups.flatMap(({ family, own }) => family.downloads?.(place, own) ?? []),
  ];
  // Restoring a family may rewrite a manifest that is an input of another.
  const allConditions = groups.map((group) => conditionsOf(place, group));
  const isResolved = keep(RESOLVED, resolved, true);
  const parts = groups.map(({ family, own }, index): Part => {
    const [name, folders] = [family.managers[0]!, family.folders(place, own)];
    const always = family.whyAgain(place, own);
    const conditions = allConditions[index];
    const last = seals[name];
    const canKeep = always === null || family.ownFiles !== undefined;
    const isCurrent = last?.conditions === conditions && isMadeFrom(place, own, last);
    const isKept = keep(name, folders, isResolved && canKeep && isCurrent);
    const why = isKept || !canKeep
      ? always
      : last?.whyAgain ?? "the installation has changed since the last run";
    const isRepeat = isKept || holds && !canKeep && folders.length === 0;
    const recipe = !isKept && always === null ? recipeOf(place, own) : undefined;
    return { family, own, isKept, isRepeat, why, conditions, recipe };
  });
  // What a failed command leaves must have no seal.
  if (parts.some(({ isKept }) => !isKept)) writeSeals(root, seals);
  if (installs.some(({ manager }) => manager === "uv")) renewBuildFiles(place);

  const watched: (Reads | null)[] = [];

  function commandStep(install: Install, { family, own, isKept, isRepeat }: Part): InstallStep {
    const isWatched = family.managers === node.managers && family.whyAgain(place, own) === null;
    let watch: Watch | undefined;
    function script(): string {
      const text = family.script(install, reopened(), family.ownFiles ? isKept : holds);
      if (isWatched) watch = place.watch?.(place.tracked);
      return inFolder(install, text);
    }
    function finish(): boolean {
      if (isWatched) watched.push(watch?.() ?? null);
      if (!isKept || install !== own.at(-1)) return true;
      const required = family.requirements?.(reopened(), family.folders(place, own));
      return required === seals[family.managers[0]!]!.requirements;
    }
    return { install, script, isRepeat, finish };
  }

  function rebuildSteps(install: Install, { family, own }: Part): InstallStep[] {
    const record = seals.npm?.scripts;
    const names = record ? dueScripts(place, install, own, record) : [];
    if (record === undefined || names.length === 0) return [];
    let watch: Watch | undefined;
    function script(): string {
      const text = rebuildScript(place, install, names);
      watch = place.watch?.(addedPaths(place, record!));
      return inFolder(install, text);
    }
    function finish(): boolean {
      const now = reopened();
      const isUnchanged = (): boolean => isIntact(now, seals.npm!, writtenMs);
      if (!acceptRebuild(now, install, record!, watch?.() ?? null, isUnchanged)) return false;
      const entries = entriesOf(now, family.folders(now, own));
      seals.npm = { ...seals.npm, entries, scripts: { ...record!, paths: place.tracked } };
      return true;
    }
    return [{ install, script, isRepeat: true, finish }];
  }

  const steps = installs.flatMap((install): InstallStep[] => {
    const part = parts.find(({ own }) => own.includes(install))!;
    return part.why === null ? rebuildSteps(install, part) : [commandStep(install, part)];
  });

  function seal(written: Written): void {
    if (steps.length === 0) return;
    const now = reopened();
    seals[RESOLVED] = { entries: entriesOf(now, resolved) };
    for (const part of parts.filter(({ isKept }) => !isKept)) {
      seals[part.family.managers[0]!] = sealOf(part, now, written, watched);
    }
    writeSeals(root, seals);
  }
  const notes = (holds ? parts : []).map((part) => {
    const runsScripts = part.family === split?.family ||
      part.why === null && steps.some(({ install }) => part.own.includes(install));
    return noteOf(part, runsScripts);
  });
  if (split === null) return { steps, notes, seal };

  // The scripts run after the seal, so the next run treats what they write like the work of a check.
  const [install, { isKept }] = [installs.at(-1)!, parts.at(-1)!];
  function script(written: Written): string {
    seal(written);
    return inFolder(install, split!.scripts(isKept));
  }
  function noteEdits(): void {
    if (isKept || isIntact(reopened(), seals.npm!, writtenMs)) return;
    const whyAgain = "its scripts change installed packages";
    writeSeals(root, { ...seals, npm: { whyAgain, entries: [] } });
  }
  return { steps: [...steps, { install, script, isRepeat: isKept }], notes, seal: noteEdits };
}

function sealOf(
  { family, own, conditions, recipe }: Part,
  place: Place,
  written: Written,
  watched: readonly (Reads | null)[],
): FamilySeal | undefined {
  const folders = family.folders(place, own);
  copyHardLinks(place, folders);
  const paths = own.flatMap((install) => written.get(install) ?? []);
  // The receipt covers these files, so the same edit follows for as long as it holds. `npm install` often makes one.
  const isManifest = pathMatcher(manifestsOf(own));
  const manifests = paths.filter((path) =>
    isManifest(path) && place.tracked.includes(path) && place.files.glance(path)?.isFile()
  );
  const rewritten = Object.fromEntries(
    manifests.map((path) => [path, place.files.readFile(path).toString("latin1")]),
  );
  const built = family.ownFiles?.(place, folders);
  if (built === undefined) {
    const always = family.whyAgain(place, own);
    // Such a command runs each time, but installs nothing into the checkout.
    if (always !== null && folders.length === 0) return undefined;
    const lost = paths.find((path) => !manifests.includes(path));
    const whyAgain = always ??
      (lost && `it writes ${shownPath(pathText(lost))}, which no run keeps`);
    if (whyAgain) return { whyAgain, entries: [] };
  }
  const entries = entriesOf(place, folders, built);
  const scripts = built === undefined ? recordScripts(place, own, entries, watched) : undefined;
  const whyAgain = scripts && whyNotRebuilt(own, scripts);
  if (whyAgain) return { whyAgain, entries: [] };
  const requirements = family.requirements?.(place, folders);
  const isWhole = recipe !== undefined && (place.ownCache.length === 0 ||
    entriesOf({ ...place, ownCache: [] }, folders).length === entries.length);
  return { conditions, rewritten, entries, scripts, requirements, ...isWhole && { recipe } };
}

function noteOf({ own, isKept, why }: Part, runsScripts: boolean): string {
  const what = own.map(({ text }) => text).join(" and ");
  if (isKept && runsScripts) return `keeping the packages, and running the scripts of ${what}`;
  if (why === null) return `${what} has nothing to do`;
  return isKept ? `keeping the packages, and running ${what}` : `running ${what}, because ${why}`;
}

/** uv keeps a build for as long as its manifest has the same time. In a fresh clone, that time is new. */
function renewBuildFiles(place: Place): void {
  const now = new Date();
  for (const path of named(place, BUILD_FILE)) {
    quietly(() => fs.lutimesSync(fsPath(place.files.root, path), now, now));
  }
}
