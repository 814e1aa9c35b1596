/** Keeps a missing or damaged repository on the lander from being blamed on a ticket. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { markDamaged, repositoryId } from "./private-repository.ts";

type Guard = <A extends unknown[], T>(
  work: (...args: A) => Promise<T>,
) => (...args: A) => Promise<T>;

/** Identifies the lander's repository, so that another process can tell whether it is still there. */
export interface RepositoryStamp {
  readonly commonDir: string;
  readonly gitDir: string;
  readonly isPrivate: boolean;
  readonly id: string | null;
}

const rebuildHint = (commonDir: string): string =>
  `Run ${spell("land")} again: it rebuilds ${commonDir}, which is only a cache.`;

/** @throws `io-error` if the repository was removed or replaced */
export function assertIntact({ commonDir, gitDir, isPrivate, id }: RepositoryStamp): void {
  const gone = isPrivate && repositoryId(commonDir) !== id
    ? commonDir
    // A linked worktree can be removed without its repository.
    : [commonDir, gitDir].find((path) => !existsSync(join(path, "HEAD")));
  if (gone === undefined) return;
  throw new AgentqError("io-error", `${gone} was removed while a ticket was being landed in it`, {
    hint: isPrivate
      ? rebuildHint(commonDir)
      : "Keep the clone in place until its checks have ended.",
    details: { path: gone },
  });
}

/** Wraps work in `repository`, so that damage ends it with an error that `faultOf` blames on the machine. */
export function damageGuard(
  repository: Repository,
  isPrivate: boolean,
): { guard: Guard; stamp: RepositoryStamp } {
  const { commonDir, gitDir } = repository;
  const stamp = { commonDir, gitDir, isPrivate, id: isPrivate ? repositoryId(commonDir) : null };
  const rebuild = rebuildHint(commonDir);

  const guard: Guard = (work) => async (...args) => {
    assertIntact(stamp);
    return await work(...args).catch((error) => {
      assertIntact(stamp);
      if (!isDamageIn(repository, error)) throw error;
      if (isPrivate) markDamaged(commonDir);
      throw new AgentqError("repository-corrupt", error.message, {
        cause: error,
        hint: isPrivate ? rebuild : `Run git fsck in ${commonDir}, or land from another clone.`,
        details: { ...error.details, landerRepository: commonDir },
      });
    });
  };
  return { guard, stamp };
}

/** Damage has the path of a file in the repository. A malformed object has no path, or a relative one in its tree. */
function isDamageIn({ commonDir, objects }: Repository, error: unknown): error is AgentqError {
  if (!isAgentqError(error, "repository-corrupt")) return false;
  const { path, offset } = error.details ?? {};
  if (typeof path !== "string") return false;
  // An object that is too large for memory fails on every lander. A pack entry that overruns its size is damage.
  const overruns = offset !== undefined &&
    (error.cause as { code?: string } | undefined)?.code === "ERR_BUFFER_TOO_LARGE";
  if (error.cause instanceof RangeError && !overruns) return false;
  return [commonDir, ...objects.directories()].some((own) => `${path}/`.startsWith(`${own}/`));
}
