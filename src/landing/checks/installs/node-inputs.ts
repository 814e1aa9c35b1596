/** The files that a JavaScript install may read, as far as its commands and settings show. */
import { posix } from "node:path";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import type { Install } from "../../settings/install.ts";
import { type Place, read } from "./family.ts";
import { filesOf, namedByCommands, pathsFrom, settingsIn, wordsIn } from "./inputs.ts";
import { fieldsOf, isWithin, packagesOf } from "./node-packages.ts";

/** The fields of a manifest that choose or change packages. The others, such as `main` and `scripts`, name sources. */
export const DEPENDENCY_FIELD = /^(\w*[dD]ependencies|overrides|resolutions|pnpm)$/;
/** The settings that only a manager reads, so that they name no sources. */
const MANAGER_SETTINGS = /^(\.npmrc|\.yarnrc(\.yml)?|pnpm-workspace\.yaml)$/;

export const NODE_MANAGERS = ["npm", "pnpm", "yarn", "bun", "deno"] as const;
/** A manager's dotfiles begin with its name. An ignore file says what to publish, and counts only if it is read. */
const SETTINGS = [".{npm,pnp,yarn,bun,deno}*", "package.{yaml,json5}", ...filesOf(NODE_MANAGERS)];

export function nodeInputs(place: Place, installs: readonly Install[]): string[] {
  const packages = packagesOf(place, installs);
  const settings = settingsIn(place, packages.map(({ folder }) => folder), SETTINGS)
    .filter((path) => !path.endsWith("ignore"));
  const inSettings = settings.filter((path) => MANAGER_SETTINGS.test(posix.basename(path)))
    .flatMap((path) =>
      pathsFrom([parentOf(path)], wordsIn(read(place, path).replace(/(^|\s)#.*/g, "$1")))
    );
  const inManifests = packages.flatMap(({ folder, manifest }) => {
    const values = Object.entries(manifest).filter(([name]) => DEPENDENCY_FIELD.test(name))
      .map(([, table]) => Object.values(fieldsOf(table)));
    return pathsFrom([folder], wordsIn(JSON.stringify(values)));
  });
  const inputs = new Set(
    [settings, inSettings, inManifests, namedByCommands(place, installs)].flat(),
  );
  return place.tracked.filter((path) => inputs.has(path));
}

/** The tracked programs of the packages. */
export const programsOf = (place: Place, installs: readonly Install[]): string[] =>
  packagesOf(place, installs).flatMap(({ folder, manifest: { bin, directories } }) => {
    const listed = typeof bin === "string" ? [bin] : Object.values(fieldsOf(bin));
    const starts = [...listed, fieldsOf(directories).bin]
      .filter((path) => typeof path === "string")
      .map((path) => posix.join(folder, byteString(path), "."));
    return starts.flatMap((start) => place.tracked.filter((path) => isWithin(start, path)));
  });
