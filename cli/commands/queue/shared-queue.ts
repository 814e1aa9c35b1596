/** Keeps `run` from landing one project's jobs in another, through a default store that is not its own. */
import { AgentqError } from "../../../src/errors.ts";
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { recordsOfQueues } from "../../../src/run/base/records.ts";
import { sourceOf } from "../../../src/run/base/source.ts";
import { machineStore, projectAt, sameProjects, storeOf } from "../../../src/run/base/stores.ts";
import type { Flags } from "../../args/spec.ts";
import type { Context } from "../../context.ts";
import { createInOwnStore, formerUrls, urlHasChanged } from "./former-urls.ts";

/** A backend that the user has named may serve any project. @throws `usage` */
export async function refuseSharedQueue(
  context: Context,
  flags: Flags,
  backend: QueueBackend,
  queues: readonly string[],
): Promise<void> {
  if (flags.backend !== undefined) return;
  // This sends nothing, but explains a missing or unclear remote.
  await context.origin();
  const { url, state } = sourceOf(context);
  const own = sameProjects(context, projectAt(url));
  if (own.some((project) => backend.label === `store:${storeOf(context, project)}`)) return;
  const other = recordsOfQueues(state, backend, queues)
    .find(({ target }) => target !== undefined && !own.includes(projectAt(target.url)));
  if (!other && backend.label === `store:${machineStore(context)}`) return;
  const former = formerUrls(context).find((one) => one === other?.target?.url);
  if (former !== undefined) throw urlHasChanged(context, queues, former);
  const queue = other?.queue ?? queues[0]!;
  const create = createInOwnStore(context, projectAt(url), queues);
  throw new AgentqError(
    "usage",
    `no job was started, because the queue ${quoted(queue)} in ${backend.label} serves ` +
      (other?.target?.url ?? "another project"),
    {
      hint: `Give this project its own queue with \`${create}\`. ` +
        "It starts empty, so add any jobs to it, and run this command again.",
      details: { queue },
    },
  );
}
