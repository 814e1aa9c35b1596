/** Finds the commit that `submit --pr` queues. */
import { AgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import { whyUnusable } from "./admission.ts";
import { type Caller, connectHost } from "./connect.ts";
import { oneLine } from "./host.ts";
import { readHeads } from "./stage-refs.ts";

/**
 * Fetches a pull request's head into the clone. While agentq has staged a commit there, the author's head is
 * returned, so that a repeated `submit` finds its ticket.
 * @throws `pull-request-unusable`, `host-unsupported`, or an error of the API
 */
export async function pullRequestHead(
  caller: Caller & { repository(): Repository },
  queue: Queue,
  number: number,
): Promise<{ candidate: Oid; title: string }> {
  const { signal } = caller;
  const { objects } = caller.repository();
  const { branchName } = queue.names;
  const pull = await (await connectHost(caller, branchName)).pull(number, signal);
  const unusable = whyUnusable(pull, branchName);
  const candidate = pull && !unusable ? (await readHeads(queue, pull, signal)).authored : null;
  if (pull === null || candidate === null) {
    const message = `pull request ${number} ${unusable ?? "has no head commit"}`;
    throw new AgentqError("pull-request-unusable", message, { details: { pr: number } });
  }
  await queue.origin.fetch([candidate], objects, { signal });
  return { candidate, title: oneLine(pull.title) };
}
