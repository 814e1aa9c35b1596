/** Fetches the origin's branch, and relates the clone's history to it. */
import { AgentqError } from "../../errors.ts";
import { type CommitReader, isAncestor } from "../../git/history/history.ts";
import { checkBranchName } from "../../git/refs/ref-name.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid, Origin } from "../../git/types.ts";
import { updateTrackingRef } from "./tracking.ts";

export interface UpstreamOptions {
  /** The name or URL with which `origin` was opened. Default: `origin`. */
  readonly remote?: string | undefined;
  /** Default: the origin's HEAD, else `main`. */
  readonly branch?: string | null | undefined;
  /** Where the queue's refs live. Default: `refs/weave`. */
  readonly namespace?: string | undefined;
  /** May refuse the chosen branch by throwing, before anything is fetched. */
  readonly checkBranch?: ((branch: string) => Promise<void>) | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
}

export interface Upstream {
  readonly branch: string;
  /** For example `origin/main`. */
  readonly upstream: string;
  /** Null if the origin is empty. */
  readonly tip: Oid | null;
  /** Fetches objects that a partial clone lacks. */
  fetch(oids: readonly Oid[]): ReturnType<Origin["fetch"]>;
}

/** @throws `branch-unknown`, and the errors of a fetch */
export async function fetchUpstream(
  repository: Repository,
  origin: Origin,
  options: UpstreamOptions,
): Promise<Upstream> {
  const { remote = "origin", signal } = options;
  const { branch, tip } = await readTip(repository, origin, options);
  await options.checkBranch?.(branch);
  const upstream = `${/[/:]/.test(remote) ? "origin" : remote}/${branch}`;
  const fetch = (oids: readonly Oid[]) =>
    origin.fetch(oids, repository.objects, signal ? { signal } : {});
  if (tip !== null) {
    options.onProgress?.(`fetching ${upstream}`);
    const ref = await updateTrackingRef(repository, origin, { remote, branch, tip, signal });
    if (ref === null) await fetch([tip]);
  }
  return { branch, upstream, tip, fetch };
}

/** The tip is null if the origin's default branch has no commits yet. */
async function readTip(
  repository: Repository,
  origin: Origin,
  { branch: named, signal }: UpstreamOptions,
): Promise<{ branch: string; tip: Oid | null }> {
  const guess = named ? `refs/heads/${checkBranchName(named)}` : repository.head().branch;
  let { refs, head } = await origin.refs([guess ?? "refs/heads/main"], signal);
  if (!head?.startsWith("refs/heads/")) head = "refs/heads/main";
  const ref = named ? guess! : head;
  if (!refs.has(ref) && ref !== guess) ({ refs } = await origin.refs([ref], signal));
  const [branch, tip] = [ref.slice("refs/heads/".length), refs.get(ref) ?? null];
  if (tip !== null || ref === head) return { branch, tip };
  throw new AgentqError(
    "branch-unknown",
    `${origin.url} has no branch ${JSON.stringify(branch)}.`,
    {
      hint: "Check the name given with --branch.",
    },
  );
}

/** The history in which commits that landed by squash or rebase count as merged. The queue is read only if there are any. */
export async function landedHistory(
  { objects }: Repository,
  origin: Origin,
  { namespace = "refs/weave", branch = null, signal }: UpstreamOptions,
  head: Oid,
  tip: Oid,
): Promise<CommitReader> {
  if (isAncestor(objects, head, tip) || isAncestor(objects, tip, head)) return objects;
  // Loaded here, because the other working copy commands would pay for them at every start.
  const { openQueue } = await import("../chain/snapshot.ts");
  const { findRewrites, withRewrites } = await import("../integrate/rewritten.ts");
  const { landingsOf } = await import("../chain/early.ts");
  const { createWorkingObjects } = await import("../storage/working-objects.ts");
  async function* landings() {
    const { queue, snapshot } = await openQueue(origin, {
      namespace,
      branch,
      ...(signal && { signal }),
    });
    yield* landingsOf(queue.chains, snapshot, signal);
  }
  const rewrites = await findRewrites(
    createWorkingObjects(origin, objects),
    tip,
    head,
    landings,
    signal,
  );
  const absent = [...rewrites.values()].filter((candidate) => !objects.has(candidate));
  if (absent.length > 0) await origin.fetch(absent, objects, signal ? { signal } : {});
  return withRewrites<CommitReader>(objects, rewrites);
}
