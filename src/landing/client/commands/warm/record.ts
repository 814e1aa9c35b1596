/** Remembers what `warm --here` has installed in a worktree. Everything else there is its user's. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import type { Repository } from "../../../../git/repository/repository.ts";
import { quietly } from "../../../../platform/quietly.ts";
import { digestOf } from "../../../checks/checkouts/traits.ts";
import type { Place } from "../../../checks/installs/family.ts";
import { entriesOf } from "../../../checks/installs/seal.ts";
import { readJson } from "../../../checks/runs/state-files.ts";
import { hasPackages, type Step } from "./steps.ts";

const recordSchema = z.object({
  /** For each command that has passed: what it ran on, and whether it left no packages in the worktree. */
  commands: z.record(z.string(), z.object({ recipe: z.string(), isEmpty: z.boolean() })),
  /** The fingerprint of each folder of packages, as the last command has left it. */
  folders: z.record(z.string(), z.string()),
  /** The commands that have begun, and not ended. */
  running: z.array(z.string()),
});
export type InstallRecord = z.output<typeof recordSchema>;

/** Tools keep their caches in hidden folders beside the packages. */
const TOOL_CACHE = /^([^/]+\/)*?node_modules\/\.(?!pnpm\/|deno\/|bun\/|store\/)/;

const pathOf = ({ gitDir }: Repository): string => join(gitDir, "agentq-installed.json");

export const readRecord = (clone: Repository): InstallRecord =>
  readJson(pathOf(clone), recordSchema) ?? { commands: {}, folders: {}, running: [] };

/** In an agent's sandbox, the git directory may be read-only. The packages then count as the user's. */
export function writeRecord(clone: Repository, record: InstallRecord): void {
  quietly(() => fs.writeFileSync(pathOf(clone), JSON.stringify(record)));
}

export const fingerprintOf = (place: Place, folder: string): string =>
  digestOf(entriesOf(place, [folder]).filter(([path]) => !TOOL_CACHE.test(path)));

/** Whether a step has to run, and may. */
export function stateOf(
  place: Place,
  { command, folders, recipe }: Step,
  record: InstallRecord,
): "due" | "up-to-date" | "kept" {
  const filled = folders(place).filter((folder) => hasPackages(place, folder));
  if (filled.some((folder) => record.folders[folder] === undefined)) return "kept";
  const last = record.commands[command];
  const isWhole = folders(place).every((folder) =>
    record.folders[folder] === undefined || filled.includes(folder)
  );
  const isThere = isWhole && (filled.length > 0 || last?.isEmpty === true);
  if (isThere && last?.recipe === recipe(place)) return "up-to-date";
  const isUntouched = filled.every((one) => record.folders[one] === fingerprintOf(place, one));
  return isUntouched ? "due" : "kept";
}
