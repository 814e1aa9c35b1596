/**
 * Refuses a repository that belongs to another user unless `safe.directory` lists it, as git does.
 *
 * The check applies to a repository found by searching upward from the current directory, because its
 * configuration can name programs that would run as this user. Naming one (`--repo`, GIT_DIR) counts as
 * trusting it.
 *
 * The check also applies to every repository that is pushed to, named or not, because its hooks would run
 * as this user. Reading from one runs nothing.
 */
import { statSync } from "node:fs";
import { AgentqError } from "../../errors.ts";
import { type Env, expandHome } from "../config/config-sources.ts";
import type { Repository } from "./repository.ts";
import { sharedRepositoryMode } from "./shared-repository.ts";
import { shellWord } from "../../advice/shell-word.ts";
import { realPathOrNull } from "../files.ts";

type Owned = Pick<Repository, "workTree" | "gitDir" | "commonDir" | "config">;

/**
 * Refuses a discovered repository that belongs to another user.
 * @param me the effective user id, or undefined on a system without user ids
 * @throws `repository-foreign`
 */
export function refuseForeign(
  repository: Owned,
  env: Env,
  me: number | undefined = process.geteuid?.(),
): void {
  if (me === undefined || env.GIT_DIR) return;
  const { workTree, gitDir } = repository;
  const places = workTree === null ? [gitDir] : [workTree, gitDir];
  const foreign = firstForeign(places, env, me);
  if (foreign === undefined || isSafe(repository, workTree ?? gitDir, env)) return;
  throw new AgentqError(
    "repository-foreign",
    `${foreign} belongs to another user (uid ${statSync(foreign).uid}; you are uid ${me}).`,
    { details: { path: foreign } },
  );
}

/** Refuses a push to a local origin that belongs to another user. @throws `repository-foreign` */
export function refuseForeignOrigin(
  origin: Owned,
  env: Env,
  me: number | undefined = process.geteuid?.(),
): void {
  if (me === undefined) return;
  const { workTree, gitDir, commonDir } = origin;
  const foreign = firstForeign([...new Set([gitDir, commonDir])], env, me);
  if (foreign === undefined) return;
  if (isSafe(origin, gitDir, env) || (workTree !== null && isSafe(origin, workTree, env))) return;
  throw new AgentqError(
    "repository-foreign",
    `the origin ${foreign} belongs to another user (uid ${
      statSync(foreign).uid
    }; you are uid ${me}), and its hooks would run as you.`,
    {
      hint: `If you trust it: git config --global --add safe.directory ${shellWord(foreign)}`,
      details: { path: foreign },
    },
  );
}

/** Returns true if a push would create files in an unshared origin that belongs to a different user. */
export function leavesForeignFiles(
  origin: Owned,
  me: number | undefined = process.geteuid?.(),
): boolean {
  return me !== undefined && statSync(origin.gitDir).uid !== me &&
    sharedRepositoryMode(origin.config) === 0;
}

function firstForeign(places: readonly string[], env: Env, me: number): string | undefined {
  const owners = new Set([me]);
  // Under sudo, root also trusts the repositories of the user who invoked it.
  if (me === 0 && /^\d+$/.test(env.SUDO_UID ?? "")) owners.add(Number(env.SUDO_UID));
  return places.find((path) => !owners.has(statSync(path).uid));
}

/** Tests whether `safe.directory` allows `path`. The repository's own configuration is not trusted for this. */
function isSafe(repository: Pick<Repository, "config">, path: string, env: Env): boolean {
  let safe = false;
  for (const { key, value, level } of repository.config.entries()) {
    if (key !== "safe.directory" || level === "local" || level === "worktree") continue;
    if (!value) safe = false;
    else if (value === "*") safe = true;
    else {
      const named = real(expandHome(value.replace(/\/\*$/, ""), env));
      const below = value.endsWith("/*") && real(path).startsWith(`${named}/`);
      safe ||= below || real(path) === named;
    }
  }
  return safe;
}

const real = (path: string): string => realPathOrNull(path) ?? path;
