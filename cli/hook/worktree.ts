/** Finds the worktree around a folder without opening a repository, because this runs after every tool call. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";

export interface Worktree {
  readonly workTree: string;
  readonly gitDir: string;
}

/** The nearest worktree that uses agentq. The agent may be in a submodule, or in another repository inside it. */
export function worktreeAround(folder: string): Worktree | null {
  // The folder above a removed worktree holds somebody else's work.
  if (!folder.startsWith("/") || !existsSync(folder)) return null;
  for (let top = realpathSync(folder); top !== ""; top = top.slice(0, top.lastIndexOf("/"))) {
    if (!existsSync(`${top}/.git`)) continue;
    const link = statSync(`${top}/.git`).isFile()
      ? readFileSync(`${top}/.git`, "utf8").replace("gitdir:", "").trim()
      : ".git";
    const gitDir = link.startsWith("/") ? link : `${top}/${link}`;
    const commonDir = gitDir.replace(/\/worktrees\/[^/]+$/, "");
    if (existsSync(`${commonDir}/agentq-tasks`) || existsSync(`${top}/agentq.json`)) {
      return { workTree: top, gitDir };
    }
    if (commonDir !== gitDir) return null;
  }
  return null;
}
