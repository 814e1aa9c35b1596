/** `run --dry-run` */
import { AgentqError } from "../../errors.ts";
import { rememberingServers } from "../../git/transport/http/known-servers.ts";
import type { Settings } from "../../landing/client/call/context.ts";
import { checkArgument } from "../../queuefs/arguments.ts";
import type { QueueBackend } from "../../queuefs/contract.ts";
import { checkQueueList } from "../../queuefs/names.ts";
import { checkOptions, type RunOptions } from "../base/options.ts";
import { withContext } from "../base/source.ts";
import { jobsAside } from "../list/aside.ts";
import { previewOf } from "../list/enqueue.ts";
import { warnOfNeighbours } from "../list/neighbours.ts";
import { surveyList } from "../list/survey.ts";
import type { PreviewDocument } from "../rules/document.ts";
import { groundOf } from "./ground.ts";

export type PreviewOptions =
  & Settings
  & Pick<RunOptions, "list" | "checks" | "signal" | "onProgress" | "waitForApprovalMs">;

/**
 * Says what `runJobs` would do with each item of `options.list`, as `agentq run --dry-run` does. It changes no queue.
 *
 * @example
 * ```ts
 * import { openBackend, previewList, readList } from "agentq";
 *
 * const backend = await openBackend("sqlite:jobs.db");
 * const list = readList("- [ ] Fix the parser\n", "TODO.md");
 * const { items } = await previewList(backend, "night", { repo: "/work/app", list });
 * for (const { title, action } of items) console.log(action, title);
 * await backend.close();
 * ```
 * @throws `usage`, and the errors of an origin
 */
export async function previewList(
  backend: QueueBackend,
  queue: string,
  options: PreviewOptions,
): Promise<PreviewDocument> {
  checkArgument("backend", backend);
  checkOptions(options);
  const { list, repo, remote, branch, namespace, state, signal } = options;
  if (list === undefined) throw new AgentqError("usage", "a preview needs a list");
  const queues = { backend, queues: checkQueueList([queue]) };
  return await rememberingServers(() =>
    withContext({ repo, remote, branch, namespace, state, signal }, async (context) => {
      const ground = await groundOf(context, queues, options);
      await warnOfNeighbours(context, ground, options);
      const survey = await surveyList(ground, list, context.signal);
      const items = previewOf(survey, await jobsAside(ground, survey, list));
      return { schema: "agentq.run-preview/1", branch: ground.target.branch, items };
    })
  );
}
