/**
 * Removes what the state directory keeps for clones that were deleted. checkouts/unused-checkouts.ts does the same for
 * checkouts. The outbox is left alone, because a submission without a ticket must not vanish unreported.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import { removeAbandoned, temporaryPath } from "../../../platform/fs/temporary.ts";
import { isOrphan } from "./owner.ts";

const DAY_MS = 24 * 3600_000;
/** The most that one call removes. The next one continues. */
const MAX_REMOVALS = 100;
const REMOVED = ".old-";

const KINDS = [
  // The tasks of a read-only clone. It may have been moved away for a moment.
  { folder: "clone-tasks", isDeleted: isOrphan, idleDays: 1 },
  // A private repository also serves the next clone of its origin.
  { folder: "clones", isDeleted: isOrphan, idleDays: 14 },
  // The notes of versions before 0.6 do not say whether their clone is in another container.
  { folder: "tasks", isDeleted: namesMissingClone, idleDays: 30 },
  { folder: "refusals", isDeleted: namesMissingClone, idleDays: 30 },
] as const;

const noteSchema = z.object({ repository: z.string() });

/** Never fails. */
export function sweepDeletedClones(state: string): void {
  let removals = 0;
  for (const { folder, isDeleted, idleDays } of KINDS) {
    const isIdle = (path: string) =>
      Date.now() - (fs.lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) >
        idleDays * DAY_MS;
    for (const path of attempt(() => pathsIn(join(state, folder))) ?? []) {
      if (removals === MAX_REMOVALS) return;
      attempt(() => {
        if (!isIdle(path) || !fs.lstatSync(path).isDirectory() || !isDeleted(path)) return;
        if (![...pathsIn(path), join(path, "objects", "pack")].every(isIdle)) return;
        removals++;
        remove(path);
      });
    }
  }
}

const pathsIn = (directory: string): string[] =>
  fs.readdirSync(directory).map((name) => join(directory, name));

function namesMissingClone(directory: string): boolean {
  const note = pathsIn(directory).find((path) => path.endsWith(".json"));
  if (note === undefined) return true;
  const { repository } = noteSchema.parse(JSON.parse(fs.readFileSync(note, "utf8")));
  return !fs.statSync(repository, { throwIfNoEntry: false });
}

/** Renames it first, so that no process finds half of it. */
function remove(directory: string): void {
  removeAbandoned(dirname(directory), [REMOVED]);
  const renamed = temporaryPath(dirname(directory), REMOVED);
  fs.renameSync(directory, renamed);
  fs.rmSync(renamed, { recursive: true, force: true });
}
