/** Reads the host's jobs for `status`. */
import { isAgentqError, orElse } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";
import { branchConfigAt, type HostedConfig } from "../../../settings/branch-config.ts";
import type { Host } from "../../../lander/hosts/host.ts";
import type { StagedJobs } from "../../../lander/hosts/overview.ts";
import type { Context } from "../../call/context.ts";

const TIMEOUT_MS = 15_000;
/** `status --watch` shares the host's rate limit with the lander, so it reuses answers for this long. */
const JOBS_MS = 20_000;
const RULES_MS = 300_000;

interface Answer {
  readonly staged: StagedJobs[];
  readonly warning?: string;
}

/** The hosted check of the tip or of HEAD. Nothing is fetched, so other projects pay no request for it. */
function hostedCheckIn(clone: Repository, tip: Oid | null): HostedConfig | null {
  const found = [tip, clone.head().oid].map((commit) =>
    orElse(null, () => branchConfigAt(clone.objects, commit).hosted)
  );
  return found[0] ?? found[1] ?? null;
}

/** Returns a function that lists the staged commits with their jobs. A failure is only a warning. */
export function jobsReader(context: Context, queue: Queue): (tip: Oid | null) => Promise<Answer> {
  let host: Host | undefined;
  let rules = { checks: [] as readonly string[], due: -Infinity };
  let last = { answer: { staged: [] } as Answer, due: -Infinity };

  async function read(hosted: HostedConfig | null): Promise<Answer> {
    const signal = AbortSignal.any([context.signal, AbortSignal.timeout(TIMEOUT_MS)]);
    async function connect() {
      const { connectHost } = await import("../../../lander/hosts/connect.ts");
      host ??= await connectHost(context, queue.names.branchName, hosted?.host);
      if (performance.now() >= rules.due) {
        rules = { checks: (await host.rules(signal)).checks, due: performance.now() + RULES_MS };
      }
      return { host, required: [...new Set([...hosted?.checks ?? [], ...rules.checks])] };
    }
    try {
      const { stagedJobs } = await import("../../../lander/hosts/overview.ts");
      return { staged: await stagedJobs(queue, connect, signal) };
    } catch (error) {
      if (context.signal.aborted || !signal.aborted && !isAgentqError(error)) throw error;
      const why = signal.aborted ? "The host did not answer." : (error as Error).message;
      return { staged: [], warning: `The host's jobs could not be read. ${why}` };
    }
  }

  return async (tip) => {
    const clone = context.repositoryOrNull();
    const hosted = clone && hostedCheckIn(clone, tip);
    // Outside a clone, only the origin's refs tell whether something is staged.
    if (clone !== null && hosted === null) return { staged: [] };
    if (performance.now() >= last.due) {
      last = { answer: await read(hosted), due: performance.now() + JOBS_MS };
    }
    return last.answer;
  };
}
