/** Runs the agent once in a job's clone. */
import fs from "node:fs";
import { join } from "node:path";
import { environmentWith } from "../git/repository/borrowed-login.ts";
import { PRIVATE_STORES } from "../landing/checks/installs/shared-stores.ts";
import { absolutePath } from "../platform/fs/directory.ts";
import { writingTo } from "../platform/fs/durable.ts";
import { commandHandler } from "../queuefs/command-handler.ts";
import type { Job } from "../queuefs/contract.ts";
import type { HandlerContext } from "../queuefs/worker/types.ts";
import { endProcesses, MARK } from "./processes.ts";
import type { Run } from "./run.ts";

/** A log may quote the whole job, and its folder is often in the caller's clone. */
function ignoreLogs(directory: string): void {
  const file = join(directory, ".gitignore");
  writingTo(file, () => {
    if (fs.existsSync(file)) return;
    fs.mkdirSync(directory, { recursive: true });
    fs.writeFileSync(file, "# The logs of agents are private.\n/.gitignore\n/*.log\n");
  });
}

/** @throws as the handler of `commandHandler` does */
export async function startAgent(
  { argv, options, source }: Run,
  clone: string,
  message: Job,
  prompt: string,
  context: HandlerContext,
): Promise<void> {
  const { state, checks, agent } = options;
  const env = {
    ...environmentWith(source.login),
    ...PRIVATE_STORES,
    // These would lead the agent's commands to the caller's clone.
    AGENTQ_REPO: undefined,
    AGENTQ_REMOTE: undefined,
    AGENTQ_KEY: message.id,
    [MARK]: clone,
    ...state !== undefined && { AGENTQ_STATE: state },
    ...checks?.verifyCmd !== undefined && { AGENTQ_VERIFY_CMD: checks.verifyCmd },
  };
  const handler = commandHandler(context.queue!, argv, { ...agent, cwd: clone, env });
  if (agent?.logDir !== undefined) ignoreLogs(join(absolutePath(agent.logDir), context.queue!));
  try {
    await handler({ ...message, data: new TextEncoder().encode(prompt) }, context);
  } finally {
    await endProcesses(clone);
  }
  // The search for the repository would go on in the folders above.
  if (!fs.existsSync(join(clone, ".git"))) throw new Error("the agent has deleted its .git");
}
