/** Finds the LFS content and the submodule commits that a candidate's new commits refer to (before-push.ts). */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isAgentqError } from "../errors.ts";
import { lfsPointer } from "../git/lfs-pointer.ts";
import { newLeaves } from "../git/new-leaves.ts";
import { originUrl } from "../git/origin.ts";
import { pacer } from "../git/pacer.ts";
import { openRepository, type Repository } from "../git/repository.ts";
import { isGitlinkMode } from "../git/tree.ts";
import type { Oid } from "../git/types.ts";
import type { PushTarget } from "./before-push.ts";
import { uploadLfs } from "./lfs-upload.ts";
import { assertSubmodulePushed } from "./submodule-pushed.ts";
import { isSameOrigin } from "./submit-request.ts";

/** @throws `submodule-unpushed`, `lfs-upload-failed` */
export async function provideReferred(
  repository: Repository,
  target: PushTarget,
  what: { candidate: Oid; tip: Oid | null; lfsStore: string | null; submodules: boolean },
): Promise<void> {
  const { objects, config, refs, workTree, gitDir } = repository;
  const { candidate, tip, lfsStore } = what;
  // A kept submission names the git directory; .lfsconfig and relative urls need the work tree.
  const clone = workTree === null && basename(gitDir) === ".git"
    ? openRepository(dirname(gitDir))
    : repository;
  const leadsThere = (remote: string) => leadsTo(clone, remote, target.url);
  const named = config.subsections("remote").filter(leadsThere);
  // The tip may be newer than the clone. Earlier tickets prove nothing: theirs may have been skipped.
  const published = [
    ...(tip === null ? [] : [tip]),
    ...named.flatMap((name) => refs.list(`refs/remotes/${name}/`)).map(({ oid }) => oid),
    ...repository.shallow,
  ];
  const content = new Set<string>();
  const pause = pacer(target.signal);
  for (const leaf of newLeaves(objects, candidate, published)) {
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

function leadsTo(clone: Repository, remote: string, url: string): boolean {
  try {
    return isSameOrigin(originUrl(clone, remote), url);
  } catch (error) {
    if (isAgentqError(error)) return false;
    throw error;
  }
}
