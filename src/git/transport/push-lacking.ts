/**
 * Handles a push that needs objects which a partial clone omitted. When a fork's clone pushes upstream, those
 * objects are in the fork, not in the remote that it pushes to.
 */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { parseCommitLinks } from "../objects/commit.ts";
import { promisorOf } from "../objects/missing-blobs.ts";
import type { Repository } from "../repository/repository.ts";
import { withLazyFetch } from "../objects/lazy-fetch.ts";
import type { Oid, Origin, PushOutcome } from "../types.ts";

interface Pusher {
  readonly repository: Repository;
  /** Opens one of the repository's remotes for reading. */
  readonly open: (remote: string) => Promise<Origin>;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Fetches the promised objects and pushes again.
 * @param missed the error that `push` threw
 * @throws `object-missing`, saying where to get the object
 */
export async function pushLacking(
  missed: AgentqError,
  push: () => Promise<PushOutcome>,
  pusher: Pusher,
): Promise<PushOutcome> {
  refuseShallow(pusher.repository, missed);
  if (promisorOf(pusher.repository) === null) throw missed;
  return await withLazyFetch(push, (oids) => fetchPromised(oids, pusher));
}

/** The promisor remotes of a partial clone. */
export function promisorsOf({ config }: Repository): string[] {
  const first = promisorOf({ config });
  const named = config.subsections("remote").filter((name) =>
    config.getBoolean(`remote.${name}.promisor`)
  );
  return first === null ? [] : [...new Set([first, ...named])];
}

/** Fetches objects from the first promisor remote that has them. @throws `object-missing` if none does */
export async function fetchPromised(
  oids: readonly Oid[],
  { repository, open, signal }: Pusher,
): Promise<void> {
  const failures: string[] = [];
  for (const name of promisorsOf(repository)) {
    let remote: Origin | undefined;
    try {
      remote = await open(name);
      return await remote.fetch(oids, repository.objects, { signal });
    } catch (error) {
      if (signal?.aborted || !isAgentqError(error)) throw error;
      failures.push(`${JSON.stringify(name)}: ${error.message}`);
    } finally {
      remote?.close();
    }
  }
  // Do not rethrow the remote's error, because its code would blame the origin that is being pushed to.
  throw new AgentqError(
    "object-missing",
    `The push needs objects that this partial clone can't fetch from ${
      failures.join(" Nor from ")
    }`,
    { hint: "Try again when git fetch works for that remote.", details: { oid: oids[0] } },
  );
}

/** Throws if the missing object is just beyond the shallow boundary, because a push never deepens a clone. */
function refuseShallow({ shallow, objects }: Repository, missed: AgentqError): void {
  const end = [...shallow].find((oid) =>
    objects.has(oid) &&
    parseCommitLinks(objects.read(oid).data, oid).parents.some((parent) =>
      parent === missed.details?.oid
    )
  );
  if (end === undefined) return;
  throw new AgentqError(
    "object-missing",
    `This clone is shallow: the push needs the history before ${end}.`,
    {
      hint: "Run git fetch --unshallow with the remote that it was cloned from, then try again.",
      details: missed.details,
    },
  );
}
