/**
 * Shows an agent in a new clone what a failed attempt had done. Agent programs read only their own directory, so that
 * is a patch there. The clone ignores it, so it never lands.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../errors.ts";
import { openRepository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { diff } from "../../landing/clone/working-copy/diff.ts";
import type { DiffDocument } from "../../landing/clone/working-copy/schemas.ts";
import { logPathOf } from "../base/logs.ts";
import type { JobRecord } from "../base/records.ts";
import { PATCH_FILE, staysPrivate } from "./clones.ts";
import { baseOf } from "./edits.ts";

/** A file whose change is larger is left out. */
const MAX_FILE_BYTES = 1024 * 1024;

/** What the clone has changed since a tree or commit, committed or not. */
export async function diffOfClone(
  clone: string,
  from: Oid,
): Promise<{ files: DiffDocument["files"]; parts: Uint8Array[] }> {
  const repository = openRepository(clone);
  try {
    const parts: Uint8Array[] = [];
    const { files } = await diff(repository, {
      base: from === "HEAD" ? undefined : from,
      cautious: true,
      patchesOnlyText: true,
      onPatch(part) {
        if (part.length <= MAX_FILE_BYTES) parts.push(part);
      },
    });
    return { files, parts };
  } finally {
    repository.close();
  }
}

/** Saves the patch of the job's latest edits, so that it outlives their clone. It never throws. */
export async function savePatch(record: JobRecord): Promise<void> {
  const { clone, editsFrom, earlier, task } = record.job;
  const source = editsFrom === null ? earlier : { clone, tree: editsFrom };
  // The search for the repository would go on in the folders above.
  if (!source?.clone || !fs.existsSync(join(source.clone, ".git"))) return;
  const { branch } = record.target ?? {};
  // The agent may have pulled the work of others.
  const base = task === null && branch && attempt(() => baseOf(source.clone!, branch));
  // The failed agent may have damaged its clone, and the job can do without.
  await diffOfClone(source.clone, base || source.tree).then(({ parts }) => {
    const patch = Buffer.concat(parts);
    if (patch.length > 0) fs.writeFileSync(logPathOf(record, "patch"), patch, { mode: 0o600 });
  }).catch(() => {});
}

/** Puts that patch into the job's new clone. */
export async function offerPatch(record: JobRecord): Promise<void> {
  const { clone, earlier } = record.job;
  if (earlier === null) return;
  await savePatch(record);
  const saved = logPathOf(record, "patch");
  if (!staysPrivate(clone!, PATCH_FILE) || !fs.existsSync(saved)) return;
  fs.copyFileSync(saved, join(clone!, PATCH_FILE), fs.constants.COPYFILE_EXCL);
}
