/** Chooses the worktree of a tool call. A host starts one server, and its agents may work in any worktree. */
import { realpathSync } from "node:fs";
import { isAbsolute } from "node:path";
import { AgentqError } from "../../src/errors.ts";
import type { Repository } from "../../src/git/repository/repository.ts";
import { userWorktrees } from "../../src/git/repository/user-worktrees.ts";
import { repositoryOpener } from "../../src/landing/client/call/context.ts";

export interface Worktree {
  /** Its top directory. Null for a server that has only a remote's URL. */
  readonly path: string | null;
  readonly warnings: readonly string[];
}

/** @throws `usage` unless `repo` is in a worktree of the server's repository; `not-a-repository` */
export type WorktreeChooser = (repo: string | undefined) => Worktree;

export function worktreeChooser(server: () => Repository | null): WorktreeChooser {
  return (repo) => {
    const own = server();
    const path = own && (own.workTree ?? own.gitDir);
    if (repo === undefined) {
      const warning = `This call had no repo, so it used ${path}. The repository has several ` +
        "worktrees: pass the absolute path of yours as repo.";
      return { path, warnings: own && userWorktrees(own).length > 1 ? [warning] : [] };
    }
    const refuse = (problem: string) =>
      new AgentqError("usage", `repo ${JSON.stringify(repo)} ${problem}`, {
        hint: own
          ? `Pass the absolute path of ${path} or of another of its worktrees. Another clone needs its own server.`
          : "This server was started outside a repository. Start it with agentq mcp --repo DIR.",
      });
    if (!isAbsolute(repo) || repo.includes("\0")) throw refuse("is not an absolute path");
    const asked = repositoryOpener(repo)()!;
    asked.close();
    const gitDirs = own ? [own.gitDir, ...userWorktrees(own)] : [];
    if (!gitDirs.some((gitDir) => isSame(gitDir, asked.gitDir))) {
      throw refuse("is not a worktree of this server's repository");
    }
    return { path: asked.workTree ?? asked.gitDir, warnings: [] };
  };
}

function isSame(a: string, b: string): boolean {
  try {
    return realpathSync(a) === realpathSync(b);
  } catch {
    // Agents' worktrees are removed at any time, even the one in which the server started.
    return false;
  }
}
