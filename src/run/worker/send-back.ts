/** What `queue failed retry` does for a job of `run` that has landed and was reverted. */
import { spell } from "../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { readText } from "../../git/files.ts";
import type { ClientOptions } from "../../landing/client/call/options.ts";
import type { QueueBackend } from "../../queuefs/contract.ts";
import { withNote } from "../../queuefs/note.ts";
import { logPathOf } from "../base/logs.ts";
import { withLanding } from "../base/landing.ts";
import { ownTask } from "../base/ownership.ts";
import { retryFollowers } from "../job/parents.ts";
import { hasLanded } from "../rules/task.ts";
import { amend, recordsOfQueues } from "../base/records.ts";

/**
 * Enqueues the job again, with a note. Returns false if this machine knows no such job that has landed.
 * @throws `job-landed` if it has not been reverted
 */
export async function sendBack(
  backend: QueueBackend,
  { queue, id, note }: {
    readonly queue: string;
    readonly id: string;
    readonly note?: string | undefined;
  },
  settings: ClientOptions & { readonly state: string },
): Promise<boolean> {
  const record = recordsOfQueues(settings.state, backend, [queue]).findLast((one) => one.id === id);
  const text = record && readText(logPathOf(record, "txt"));
  if (!text || (await backend.messages(queue)).some((one) => one.id === id)) return false;
  const letter = (await backend.failed.list(queue)).findLast((one) => one.id === id);
  // A person can land a dead letter by the command that it names. The retry of any other needs no origin.
  if (letter && !record.job.ending?.command) return false;
  const task = await withLanding(
    settings,
    record.target ?? {},
    (landing) => ownTask(landing, record),
  ).catch((error) => letter && isAgentqError(error) ? null : Promise.reject(error));
  if (task === null || letter && hasLanded(task)) return false;
  if (hasLanded(task)) {
    throw new AgentqError("job-landed", `job ${id} has landed, and was not reverted`, {
      hint: `To undo it first, run ${spell("revert", { key: id, branch: task.branch })}`,
      details: { queue, id },
    });
  }
  if (task.landed === null) return false;
  const why = `This job landed as commit ${task.landed}, and was then reverted. Do it again.`;
  const data = withNote(id, new TextEncoder().encode(text), [why, note].filter(Boolean).join("\n"));
  await backend.enqueue(queue, [{ id, data }]);
  if (letter) await backend.failed.prune(queue, { failedIds: [letter.failedId] });
  // The new job takes its place in every listing.
  amend(record, "remove");
  await retryFollowers({ backend, queues: [queue] }, id);
  return true;
}
