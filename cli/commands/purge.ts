/** `agentq purge [--apply]`: purges the landing queue of a branch, and then the job queues in the same origin. */
import { spell } from "../../src/advice/spell.ts";
import { isAgentqError } from "../../src/errors.ts";
import type { PurgeDocument } from "../../src/landing/client/commands/schemas.ts";
import { originBackend } from "../../src/queuefs/backends/origin/backend.ts";
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import type { Context } from "../context.ts";
import { describePurge } from "../output/secrets.ts";

/** The document for a repository that holds only job queues. */
const WITHOUT_BRANCH: PurgeDocument = {
  schema: "agentq.purge/1",
  branch: "HEAD",
  applied: false,
  paused: false,
  refs: [],
  candidates: 0,
  reports: 0,
  removed: [],
  waiting: [],
  blocking: [],
  command: null,
  warnings: [],
};

export const { run }: CommandModule = command(
  async ({ context, client, flags, options, print }) => {
    const apply = flags.apply === true;
    const landing = await client.purge(options).catch(async (error) => {
      const hasNoBranch = isAgentqError(error, "branch-unknown") && context.branch === null;
      if (hasNoBranch && await purgeJobs(context, false) > 0) return WITHOUT_BRANCH;
      throw error;
    });
    const document = withJobs(landing, await purgeJobs(context, apply), apply);
    print(document, () => describePurge(document));
    return apply && document.blocking.length > 0 ? 1 : 0;
  },
);

async function purgeJobs(context: Context, apply: boolean): Promise<number> {
  const { namespace, signal } = context;
  return await originBackend(await context.origin(), { namespace, signal }).purge!({ apply });
}

function withJobs(landing: PurgeDocument, jobs: number, applied: boolean): PurgeDocument {
  if (jobs === 0) return landing;
  const hasNextStep = applied || landing.refs.length > 0 || landing.blocking.length > 0;
  return {
    ...landing,
    jobs,
    applied,
    command: hasNextStep ? landing.command : spell("purge", { apply: true }),
  };
}
