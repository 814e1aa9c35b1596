/** Finds the LFS content and the submodule commits that a candidate's new commits refer to (before-push.ts). */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isAgentqError } from "../errors.ts";
import { lfsPointer } from "../git/lfs-pointer.ts";
import { newLeaves } from "../git/new-leaves.ts";
import { pacer } from "../git/pacer.ts";
import { openRepository, type Repository } from "../git/repository.ts";
import { isGitlinkMode } from "../git/tree.ts";
import type { ObjectReader, Oid, Origin } from "../git/types.ts";
import type { PushTarget } from "./before-push.ts";
import { leadsTo } from "./leads-to.ts";
import { uploadLfs } from "./lfs-upload.ts";
import { assertSubmodulePushed } from "./submodule-pushed.ts";
import { createWorkingObjects } from "./working-objects.ts";

/** @throws `submodule-unpushed`, `lfs-upload-failed` */
export async function provideReferred(
  repository: Repository,
  origin: Origin,
  target: PushTarget,
  what: { candidate: Oid; tip: Oid | null; lfsStore: string | null; submodules: boolean },
): Promise<void> {
  const { config, shallow, workTree, gitDir } = repository;
  const { candidate, tip, lfsStore } = what;
  // A kept submission names the git directory; .lfsconfig and relative urls need the work tree.
  const clone = workTree === null && basename(gitDir) === ".git"
    ? openRepository(dirname(gitDir))
    : repository;
  const leadsThere = (remote: string) => leadsTo(clone, remote, target.url);
  const named = config.subsections("remote").filter(leadsThere);
  // Tracking branches may stem from another url. Earlier tickets prove nothing: their upload may have been skipped.
  const { refs } = await origin.refs(["refs/heads/"], target.signal);
  const published = [...(tip === null ? [] : [tip]), ...refs.values()];
  const objects = await withTip(repository, origin, tip, target.signal);
  const content = new Set<string>();
  const pause = pacer(target.signal);
  for (const leaf of newLeaves(objects, candidate, published, shallow)) {
    if (isGitlinkMode(leaf.mode)) {
      if (what.submodules) assertSubmodulePushed(clone, leaf);
    } else if (lfsStore !== null) {
      const id = lfsPointer(objects, leaf.oid)?.sha256;
      if (id && existsSync(join(lfsStore, id.slice(0, 2), id.slice(2, 4), id))) content.add(id);
    }
    await pause();
  }
  if (content.size === 0) return;
  await uploadLfs(
    clone,
    target.remotes.find(leadsThere) ?? named[0] ?? target.url,
    [...content],
    target,
  );
}

/**
 * The clone's objects with the history of a newer tip, without which every commit would count as new.
 * Nothing is fetched into a shallow clone, whose history is short.
 */
async function withTip(
  { objects, shallow }: Repository,
  origin: Origin,
  tip: Oid | null,
  signal?: AbortSignal,
): Promise<ObjectReader> {
  if (tip === null || objects.has(tip) || shallow.size > 0) return objects;
  const working = createWorkingObjects(origin, objects);
  try {
    await working.ensure([tip], signal);
    return working;
  } catch (error) {
    // A shallow origin's history may end before the clone's begins.
    if (isAgentqError(error, "object-missing")) return objects;
    throw error;
  }
}
