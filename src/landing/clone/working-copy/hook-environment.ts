/**
 * The variables that git gives a hook. `GIT_DIR` is left out. A hook finds the repository without it, and tests that a
 * hook runs would write to that repository instead of their own.
 */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { gitPrefix } from "../../../git/config/installed-git.ts";
import { parseIdentity } from "../../../git/objects/identity.ts";
import { currentDirectoryOrNull, realPath } from "../../../platform/fs/directory.ts";

export type Variables = Readonly<Record<string, string>>;

/** What every hook gets. The programs of git come first on the PATH, so that a hook can load `git-sh-setup`. */
export function gitVariables(workTree: string | null): Variables {
  const programs = execPath();
  const path = [programs, process.env.PATH].filter(Boolean).join(delimiter);
  return {
    GIT_PREFIX: prefixIn(workTree),
    ...(programs && { GIT_EXEC_PATH: programs, PATH: path }),
  };
}

/** @param line the author's line of a commit */
export function authorVariables(line: string): Variables {
  const { name, email, seconds, timezone } = parseIdentity(line);
  return {
    GIT_AUTHOR_NAME: name,
    GIT_AUTHOR_EMAIL: email,
    GIT_AUTHOR_DATE: `@${seconds} ${timezone}`,
  };
}

/** Undefined if git is not installed. */
function execPath(): string | undefined {
  const { env } = process;
  if (env.GIT_EXEC_PATH) return env.GIT_EXEC_PATH;
  const prefix = gitPrefix(env);
  if (prefix === null) return undefined;
  return ["libexec", "lib"].map((folder) => join(prefix, folder, "git-core")).find(existsSync);
}

/** The caller's folder below the top, with a final slash. Empty at the top and outside the work tree. */
function prefixIn(workTree: string | null): string {
  const here = currentDirectoryOrNull();
  if (workTree === null || here === null) return "";
  const top = join(realPath(workTree), "/");
  return here.startsWith(top) ? `${here.slice(top.length)}/` : "";
}
