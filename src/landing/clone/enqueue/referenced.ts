/** Finds the LFS content and the submodule commits that a candidate's new commits refer to (before-push.ts). */
import { createReadStream, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { enumerate } from "../../../git/history/enumerate.ts";
import { lfsPointer } from "../../../git/objects/lfs-pointer.ts";
import { refuseUnsendable } from "../../../git/objects/missing-blobs.ts";
import { newLeaves, oldObjects } from "../../../git/history/new-leaves.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import { quotePath } from "../../../git/paths/path-quote.ts";
import { promisorsOf } from "../../../git/transport/push-lacking.ts";
import { listRefs } from "../../../git/refs/refs.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { isGitlinkMode } from "../../../git/objects/tree.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { ioError } from "../../../platform/fs/durable.ts";
import { createHash } from "../../../platform/hash.ts";
import type { PushTarget } from "./before-push.ts";
import { leadsTo } from "../../queue/objects/same-origin.ts";
import { uploadLfs } from "./lfs-upload.ts";
import { CHAIN_WORDS } from "../../queue/chain/names.ts";
import { isInstalled } from "../../settings/sandbox.ts";
import { assertSubmodulePushed } from "./submodule-pushed.ts";
import { createWorkingObjects } from "../../queue/objects/working-objects.ts";

/** @throws `submodule-unpushed`, `lfs-upload-failed` */
export async function publishReferenced(
  repository: Repository,
  origin: Origin,
  target: PushTarget,
  what: { candidate: Oid; tip: Oid | null; lfsStore: string | null; submodules: boolean },
): Promise<void> {
  const { config, shallow, workTree, gitDir } = repository;
  const { candidate, tip, lfsStore } = what;
  // An outbox record names the git directory, but .lfsconfig and relative URLs need the work tree.
  const clone = workTree === null && basename(gitDir) === ".git"
    ? openRepository(dirname(gitDir))
    : repository;
  const leadsThere = (remote: string) => leadsTo(clone, remote, target.url);
  const named = config.subsections("remote").filter(leadsThere);
  // Ask the origin: tracking branches may come from another URL, and earlier tickets may have skipped their upload.
  const { refs } = await origin.refs(["refs/heads/"], target.signal);
  const branches = [...refs].flatMap(([name, oid]) => isChain(name) ? [] : [oid]);
  const published = [...(tip === null ? [] : [tip]), ...branches];
  const objects = await withTip(repository, origin, tip, target.signal);
  if (shallow.size > 0 && published.some((oid) => !objects.has(oid))) {
    published.push(...await fetchedFrom(origin, repository, named, target.signal));
  }
  // Blobs that a partial clone of a fork lacks are pushed too, and may be LFS pointers, so fetch them first.
  if (lfsStore !== null && origin.fetchPromised && !promisorsOf(repository).every(leadsThere)) {
    await withLazyFetch(
      () =>
        refuseUnsendable(
          [...enumerate(objects, [candidate], published, undefined, shallow)],
          objects,
        ),
      (oids) => origin.fetchPromised!(oids, target.signal),
    );
  }
  const content = new Set<string>();
  const absent = new Set<string>();
  const hasLfs = isInstalled("git-lfs") && isInstalled("git");
  let old: Set<Oid> | undefined;
  // A moved or copied file needs no upload. If git-lfs is installed, it detects that, and we need not read every tree.
  const isMoved = (blob: Oid) =>
    !hasLfs && (old ??= oldObjects(objects, candidate, published, shallow)).has(blob);
  const pause = pacer(target.signal);
  for (const leaf of newLeaves(objects, candidate, published, shallow)) {
    if (isGitlinkMode(leaf.mode)) {
      if (what.submodules) assertSubmodulePushed(clone, leaf);
    } else if (lfsStore !== null) {
      const pointer = lfsPointer(objects, leaf.oid);
      if (pointer && !content.has(pointer.sha256) && !isMoved(leaf.oid)) {
        if (await isStored(lfsStore, pointer, leaf.path, target.signal)) {
          content.add(pointer.sha256);
        } else absent.add(leaf.path);
      }
    }
    await pause();
  }
  const canAsk = absent.size > 0 && hasLfs;
  if (absent.size > 0 && !canAsk) {
    const more = absent.size > 1 ? ` and ${absent.size - 1} more` : "";
    target.onWarning?.(
      `this clone lacks the LFS content of ${quotePath([...absent][0]!)}${more}; ` +
        "without git-lfs, agentq cannot check that the origin has it",
    );
  }
  if (content.size === 0 && !canAsk) return;
  const remote = target.remotes.find(leadsThere) ?? named[0] ?? target.url;
  await uploadLfs(
    clone,
    origin,
    remote,
    { ids: [...content], incomplete: canAsk ? candidate : null },
    target,
  );
}

/** Chains may be stored as branches (`--namespace refs/heads/…`), and those reach every ticket. */
const isChain = (ref: string): boolean => CHAIN_WORDS.some((word) => ref.endsWith(`/${word}`));

/** Whether the store has the content. @throws `lfs-upload-failed` if it is damaged, which git-lfs would not notice */
async function isStored(
  store: string,
  { sha256, size }: { sha256: string; size: number },
  path: string,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const file = join(store, sha256.slice(0, 2), sha256.slice(2, 4), sha256);
  const found = statSync(file, { throwIfNoEntry: false })?.size;
  if (found === undefined) return false;
  if (found === size && await sha256Of(file, signal) === sha256) return true;
  const damage = found === size ? "has the wrong hash" : `has ${found} bytes instead of ${size}`;
  throw new AgentqError(
    "lfs-upload-failed",
    `the LFS content of ${quotePath(path)} is damaged: ${file} ${damage}`,
    {
      hint:
        "No ticket was made. Remove that file, store the content again (git add --renormalize PATH) and submit again.",
    },
  );
}

async function sha256Of(file: string, signal: AbortSignal | undefined): Promise<string> {
  const hash = createHash("sha256");
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: 1 << 20 })) {
      throwIfAborted(signal);
      hash.update(chunk);
    }
  } catch (cause) {
    throwIfAborted(signal);
    throw ioError("read", file, cause);
  }
  return hash.digest("hex");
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

/**
 * Commits that replace the missing tips in a shallow clone: its boundary and the tracking branches of `remotes`. These
 * may come from another URL, so only the commits that the origin has are returned.
 */
async function fetchedFrom(
  origin: Origin,
  clone: Repository,
  remotes: readonly string[],
  signal?: AbortSignal,
): Promise<Oid[]> {
  const tracked = remotes.flatMap((name) => listRefs(clone, [`refs/remotes/${name}/`]));
  const oids = [...new Set([...clone.shallow, ...tracked.map(({ oid }) => oid)])];
  const found = await origin.readCommits(oids, signal);
  return oids.filter((oid) => found.has(oid));
}
