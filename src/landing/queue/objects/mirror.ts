/** Keeps the branches and tags of an origin in a bare repository, from which clones can be made. */
import { join } from "node:path";
import { orElse } from "../../../errors.ts";
import { readIfPresent, readText } from "../../../git/files.ts";
import { newCommits } from "../../../git/history/enumerate.ts";
import { changeShallow } from "../../../git/history/shallow-file.ts";
import { isOid } from "../../../git/objects/oid.ts";
import { isRefName } from "../../../git/refs/ref-name.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { replaceFileDurable } from "../../../platform/fs/durable.ts";
import { findBoundary } from "./deepen.ts";

/** The branches that the last fetch has stored. */
export const mirroredBranches = (gitDir: string): string[] =>
  readText(join(gitDir, "packed-refs"))?.match(/(?<= refs\/heads\/).+/g) ?? [];

export async function fetchAll(
  origin: Origin,
  cache: Repository,
  signal: AbortSignal,
): Promise<void> {
  const { head, refs } = await origin.refs(["refs/heads/", "refs/tags/"], signal);
  const tips = [...refs].filter(([name]) => /^refs\/(heads|tags)\//.test(name) && isRefName(name));
  const oids = [...new Set(tips.map(([, oid]) => oid))];
  const missing = oids.filter((oid) => !cache.objects.has(oid));
  if (missing.length > 0) await origin.fetch(missing, cache.objects, { signal });
  await recordBoundary(cache, oids, signal);
  const lines = tips.map(([name, oid]) => `${oid} ${name}\n`);
  replaceFileDurable(join(cache.gitDir, "packed-refs"), lines.join(""));
  if (head !== null && isRefName(head)) {
    replaceFileDurable(join(cache.gitDir, "HEAD"), `ref: ${head}\n`);
  }
}

/** Lists the tips whose whole history an earlier refresh has found. */
const COMPLETE_FILE = "agentq-complete";

/** Writes the `shallow` file, which a clone of the cache believes. It reads only the commits that are new. */
async function recordBoundary(
  cache: Repository,
  tips: readonly Oid[],
  signal: AbortSignal,
): Promise<void> {
  const { objects } = cache;
  const path = join(cache.gitDir, COMPLETE_FILE);
  const listed = readIfPresent(path)?.toString().split("\n") ?? [];
  const complete = new Set(listed.filter((oid) => isOid(oid) && objects.has(oid)));
  const added = tips.filter((oid) => !complete.has(oid));
  function reachesComplete(): boolean {
    newCommits(objects, added, [...complete]);
    return true;
  }
  const isWhole = cache.shallow.size === 0 && complete.size > 0 &&
    (added.length === 0 || orElse(false, reachesComplete, "object-missing"));
  if (!isWhole) {
    const boundary = await findBoundary(objects, tips, Infinity, signal);
    changeShallow(cache.commonDir, [...boundary], [...cache.shallow]);
    if (boundary.size > 0) return;
  }
  if (added.length > 0) replaceFileDurable(path, tips.join("\n"));
}
