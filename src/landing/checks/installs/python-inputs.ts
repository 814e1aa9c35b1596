/** The files that a Python install reads, whatever their names are. The manifests are only the usual ones. */
import process from "node:process";
import { posix } from "node:path";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { type Install, locksOf } from "../../settings/install.ts";
import { digestOf } from "../checkouts/traits.ts";
import { filesOf, namedByCommands, pathsFrom, settingsIn, storedIds } from "./inputs.ts";
import { named, type Place, read } from "./family.ts";
import { PYTHON_MANAGERS } from "./python-activation.ts";

const MANIFEST = /^(pyproject\.toml|setup\.(py|cfg))$/;
const ARCHIVE = /\.(whl|tar\.gz)$/;
/** The ways to name a folder of archives. */
const SEARCH = /find[-_]links|(^|\s)-f\s|"flat"/i;
/** What a list includes, or what looks like a list. */
const REFERENCE =
  /(?<=^ *(?:-[rc] *|--(?:requirement|constraint)[ =]+))[^\s=]+|[\w./-]+\.(txt|in|pip)\b/gm;

/** The tracked lists that the commands, the variables and these manifests name, and those that they name in turn. */
function listsReadBy(place: Place, installs: readonly Install[], manifests: string[]): string[] {
  const tracked = new Set(place.tracked);
  const found = new Set(manifests);
  function add(paths: readonly string[]): void {
    for (const path of paths) if (tracked.has(path) && !ARCHIVE.test(path)) found.add(path);
  }
  const starts = installs.map(({ folder }) => byteString(folder));
  const variables = Object.entries(process.env).filter(([name]) => /^(UV|PIP)_/.test(name));
  add(namedByCommands(place, installs));
  add(pathsFrom(starts, variables.flatMap(([, value = ""]) => value.split(" "))));
  for (const path of found) {
    const names = read(place, path).replace(/(^|\s)#.*/g, "$1").match(REFERENCE) ?? [];
    // pip finds an included list beside its file. A script may look in the current folder.
    add(pathsFrom([parentOf(path), ...starts], names));
  }
  return [...found].slice(manifests.length);
}

/**
 * The packages that the commit holds as archives, or may hold in submodules. Test data has the same forms, so all but
 * wheels count only if the install names them, or searches their folder.
 */
function storedPackages(place: Place, installs: readonly Install[]): string[] {
  const stored = storedIds(place, (path) => ARCHIVE.test(path));
  if (stored.length === 0) return [];
  const lists = listsReadBy(place, installs, named(place, MANIFEST));
  const commands = installs.map(({ text }) => text).join("\n");
  const sources = [...named(place, MANIFEST), ...named(place, /^uv\.toml$/), ...lists];
  const texts = [...sources, ...installs.flatMap(locksOf)].map((path) => read(place, path));
  const text = byteString([commands, ...texts].join("\n"));
  const searches = commands.includes("*") || SEARCH.test(text);
  const isUsed = (path: string): boolean =>
    path.endsWith(".whl") || text.includes(posix.basename(path)) ||
    searches && text.includes(posix.basename(parentOf(path)));
  return stored.filter(([path]) => isUsed(path)).map((one) => one.join(" "));
}

export function pythonInputs(place: Place, installs: readonly Install[]): string[] {
  const folders = installs.map(({ folder }) => byteString(folder));
  const packages = named(place, MANIFEST).map(parentOf);
  const settings = settingsIn(place, [...folders, ...packages], filesOf(PYTHON_MANAGERS));
  // What a manifest reads is for the build, which every run repeats. The seal has the requirements that result.
  return [...settings, ...listsReadBy(place, installs, [])];
}

export const pythonConditions = (place: Place, installs: readonly Install[]): string =>
  digestOf(storedPackages(place, installs));
