/** Where a lander keeps objects and worktrees. */
import { join } from "node:path";
import { quoteConfig } from "../../../git/config/config-file.ts";
import { fetchedRefs, forgetFetched } from "../../../git/refs/fetched-refs.ts";
import { parseCommitLinks } from "../../../git/objects/commit.ts";
import { promisorOf } from "../../../git/objects/missing-blobs.ts";
import { removeAbandonedPacks } from "../../../git/pack/pack-store.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import type { ObjectFormat, Oid } from "../../../git/types.ts";
import { infoRules } from "../../../git/worktree/work-tree-settings.ts";
import { SHA1 } from "../../../git/objects/object-format.ts";
import { RECENT_LANDINGS } from "../../../merge/gate/undone.ts";
import { replaceFileDurable } from "../../../platform/fs/durable.ts";
import { createHash } from "../../../platform/hash.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import { noteOwner } from "./owner.ts";
import { ensurePrivateRepository } from "./private-repository.ts";

const FILTER = "blob:none";
/** Enough for the landings that the gate examines. */
const DEPTH = RECENT_LANDINGS + 1;

/**
 * The repository a lander works in: the clone, unless there is none, or it is shallow or read-only.
 * Then it is a bare repository below `directory`, which is kept for the next time.
 * @param shallow the origin's shallow boundary, if known. It is recorded in the private repository, never in a clone.
 * @param filtering the origin's remote name, if the origin supports partial clone filters
 * @param mayLackHistory the caller reads only through `WorkingObjects`, and the origin sends them old commits on demand
 * @param format the origin's object format
 */
export function landingRepository(
  clone: Repository | null,
  directory: string,
  shallow?: readonly Oid[],
  filtering?: string,
  mayLackHistory = false,
  format: ObjectFormat = clone?.objects.format ?? SHA1,
): Repository {
  if (
    clone !== null && clone.shallow.size === 0 &&
    (shallow ?? []).every((oid) => hasParents(clone, oid)) && !isReadOnly(clone.commonDir)
  ) {
    // A later `git fetch --depth` in the clone would otherwise move merge bases and bring reverted changes back.
    clone.objects.pinHistory(new Set());
    return clone;
  }
  // Git has one info/attributes for all worktrees, so only clones that agree on it can share a repository.
  const attributes = clone && infoRules(clone, "attributes");
  // The repository is partial if the clone is or the origin allows it, so that history is fetched without blobs.
  const inherited = clone && promisorOf(clone);
  const promisor = inherited ?? filtering;
  const isOurChoice = promisor !== undefined && inherited === null;
  const config = (promisor ? `[remote ${quoteConfig(promisor)}]\n\tpromisor = true\n` : "") +
    (isOurChoice ? `\tpartialCloneFilter = ${FILTER}\n` : "");
  for (const part of [attributes, config]) {
    if (!part) continue;
    const digest = createHash("sha256").update(part).digest("hex").slice(0, 16);
    directory = directory.replace(/(\.git)?$/, `-${digest}.git`);
  }
  // An origin may be replaced by one with another format at the same URL.
  if (format.name !== SHA1.name) directory = directory.replace(/(\.git)?$/, `-${format.name}.git`);
  const isRecent = mayLackHistory && !inherited && !shallow?.length;
  // Other callers, and older versions, assume that a repository has the history of all its commits.
  if (isRecent) directory = directory.replace(/\.git$/, "-recent.git");
  ensurePrivateRepository(directory, config, attributes, format);
  const repository = openRepository(directory);
  // Do this before any write, because abandoned packs may have filled the disk.
  removeAbandonedPacks(repository.objects.packDirectory);
  noteOwner(directory, clone?.commonDir ?? directory);
  if (shallow) endHistoryAt(repository, shallow);
  // Without a known boundary, a missing commit raises an error, which makes the caller ask the origin for it.
  repository.objects.pinHistory(new Set(shallow));
  if (isRecent) repository.objects.depth = DEPTH;
  else repository.objects.fetched = fetchedRefs(repository);
  if (isOurChoice) repository.objects.filter = FILTER;
  repository.objects.nearby = clone?.objects;
  return repository;
}

/** A fetch that did not know the origin's boundary may have brought the commit alone. */
const hasParents = ({ objects }: Repository, oid: Oid): boolean =>
  objects.has(oid) &&
  parseCommitLinks(objects.read(oid).data, oid).parents.every((one) => objects.has(one));

/** Records where history ends in git's `shallow` file. */
function endHistoryAt(repository: Repository, shallow: readonly Oid[]): void {
  if ([...repository.shallow].join() === shallow.join()) return;
  forgetFetched(repository);
  const path = join(repository.commonDir, "shallow");
  if (shallow.length === 0) removeFile(path);
  else replaceFileDurable(path, shallow.map((oid) => `${oid}\n`).join(""));
}
