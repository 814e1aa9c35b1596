/** One machine with one repository that has no remote, and agents in its worktrees. */
import { dirname, join } from "node:path";
import { commit, git, tempDir } from "../../helpers/git.ts";
import { type Agent, toolPath } from "../harness/agent.ts";

/** The agent in the main worktree. Its state directory is the default one. */
export function makeLaptop(files: Record<string, string> | null, branch = "main"): Agent {
  const [base, HOME] = [tempDir(), tempDir()];
  const dir = join(base, "my app");
  git(base, "init", "-q", "-b", branch, dir);
  git(dir, "config", "user.name", "Ada");
  git(dir, "config", "user.email", "ada@example.com");
  if (files) commit(dir, "Start", files);
  const env = { PATH: toolPath(), HOME, TMPDIR: tempDir(), AGENTQ_POLL: "0.1" };
  return { name: "main", dir, state: join(HOME, ".local/state/agentq"), env };
}

export function addWorktree(agent: Agent, name: string): Agent {
  const dir = join(dirname(agent.dir), name);
  git(agent.dir, "worktree", "add", "-q", "-b", name, dir);
  return { ...agent, name, dir };
}
