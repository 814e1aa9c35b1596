/** Keeps `origin/<branch>` up to date, as `git fetch` and `git push` do. */
import { isAgentqError } from "../../../errors.ts";
import type { GitConfig } from "../../../git/config/config.ts";
import { isAncestor } from "../../../git/history/history.ts";
import { isRefName } from "../../../git/refs/ref-name.ts";
import { updateRef } from "../../../git/refs/ref-update.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { readPastLag } from "../../../git/transport/stale-reads.ts";

export interface TrackingOptions {
  /** The name of the remote. A URL has no tracking refs. */
  readonly remote: string;
  /** The branch's short name. */
  readonly branch: string;
  /** The tip that was seen at the origin. */
  readonly tip: Oid;
  readonly signal?: AbortSignal | undefined;
}

const ATTEMPTS = 3;

/**
 * Fetches `tip` and makes it the value of the branch's tracking ref. If that is not a fast-forward, `tip` may be out of
 * date, so the ref moves only if the origin confirms it.
 * @returns the ref's full name, or null if the clone does not track the branch; nothing is fetched then
 * @throws `ref-locked`, and the errors of a fetch
 */
export async function updateTrackingRef(
  repository: Repository,
  origin: Origin,
  { remote, branch, tip, signal }: TrackingOptions,
): Promise<string | null> {
  const { objects, refs, config } = repository;
  const source = `refs/heads/${branch}`;
  const ref = trackingRef(config, remote, source);
  if (ref === null) return null;
  const readTip = async (): Promise<Oid | undefined> =>
    (await origin.refs([source], signal)).refs.get(source);
  for (let attempt = 1;; attempt++) {
    const old = refs.get(ref);
    if (old === tip) return ref;
    const haves = old === null ? [] : [old];
    await origin.fetch([tip], objects, { haves, ...(signal && { signal }) });
    const isForward = old === null || objects.has(old) && isAncestor(objects, old, tip);
    if (!isForward) {
      // The reflog's record of a forced update makes `sync` drop commits.
      const doubtOf = (listed: Oid | undefined): string | null =>
        listed === tip && objects.has(old) && isAncestor(objects, tip, old)
          ? `${branch} seems to have moved back to ${tip}`
          : null;
      if (await readPastLag(origin, await readTip(), readTip, doubtOf, signal) !== tip) return ref;
    }
    const how = old === null ? "storing head" : isForward ? "fast-forward" : "forced-update";
    try {
      updateRef(repository, { ref, old, new: tip, message: `fetch ${remote}: ${how}` });
      return ref;
    } catch (error) {
      if (!isAgentqError(error, "ref-moved") || attempt === ATTEMPTS) throw error;
    }
  }
}

/**
 * The full name of the ref whose values were all tips of the origin's branch. Null if there is none. With a `pushurl`,
 * git fills that ref from another repository.
 */
export const trackingRefOf = (
  { config }: Repository,
  remote: string,
  branch: string,
): string | null =>
  config.get(`remote.${remote}.pushurl`)
    ? null
    : trackingRef(config, remote, `refs/heads/${branch}`);

/** Applies the remote's fetch refspecs. A destination outside `refs/remotes/` may be checked out, so it is left alone. */
function trackingRef(config: GitConfig, remote: string, source: string): string | null {
  let found: string | null = null;
  for (const refspec of config.getAll(`remote.${remote}.fetch`)) {
    const [from = "", to = ""] = refspec.replace(/^[+^]/, "").split(":");
    const [prefix = "", suffix] = from.split("*");
    const matches = suffix === undefined
      ? source === from || source === `refs/heads/${from}`
      : source.startsWith(prefix) && source.slice(prefix.length).endsWith(suffix);
    if (!matches) continue;
    if (refspec.startsWith("^")) return null;
    const ref = to.replace(
      "*",
      () => source.slice(prefix.length, source.length - (suffix?.length ?? 0)),
    );
    if (ref.startsWith("refs/remotes/") && isRefName(ref)) found ??= ref;
  }
  return found;
}
