/** Enqueues the jobs of a list that are new. A job is known by its id, and its first line distinguishes it from others. */
import { AgentqError } from "../../errors.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { formatDate } from "../../platform/format.ts";
import { quoted } from "../../queuefs/names.ts";
import { titleOfText } from "../base/job-text.ts";
import type { Landing } from "../base/landing.ts";
import { isTaskOfTitle } from "../base/ownership.ts";
import { hasLanded } from "../rules/task.ts";
import type { RunOptions } from "../base/options.ts";
import { lettersOf, type Listed, messagesOf, recordsOf } from "../base/run.ts";

/** It ends the text of each job that a list has added. */
export const FROM_LIST = "\n\n# agentq: This job is from a list.";

function takenId(id: string, title: string, other: string, where: string): AgentqError {
  return new AgentqError(
    "list-invalid",
    `the list's job ${quoted(title)} has the id ${id}, which belongs to ${quoted(other)} ${where}`,
    {
      hint:
        "Nothing was enqueued. If they are one job, take it off the list. Otherwise enqueue it by hand, with another id.",
      details: { id },
    },
  );
}

function whySkipped(task: TaskStatusDocument): string {
  if (!hasLanded(task)) return `its task is ${task.state}`;
  return task.endedAt === null ? "it has landed" : `it landed on ${formatDate(task.endedAt)}`;
}

/** Returns the jobs of the list by their ids. @throws `list-invalid`, `limit-exceeded` */
export async function enqueueList(
  queues: Parameters<typeof recordsOf>[0],
  landing: Landing,
  { list = [], onProgress }: RunOptions,
): Promise<Map<string, Listed>> {
  const listed = new Map<string, Listed>();
  const { backend, queues: [queue] } = queues;
  await backend.create(queue!);
  // A job submits or fails before it leaves its queue, so in this order it is seen.
  const messages = new Map((await messagesOf(queues)).map((one) => [one.id, one]));
  const letters = new Map((await lettersOf(queues)).map((one) => [one.id, one]));
  const all = list.length === 0 ? [] : await landing.use((client) => client.tasks());
  const tasks = new Map(all.toReversed().map((task) => [task.key, task]));
  const begun = new Set(recordsOf(queues).filter(({ job }) => job.runs > 0).map(({ id }) => id));
  const skipped = new Map<string, string>();
  for (const [index, item] of list.entries()) {
    const { id, text } = item;
    const plainTitle = item.plainTitle &&
      titleOfText(id, new TextEncoder().encode(item.plainTitle))!;
    const title = titleOfText(id, new TextEncoder().encode(text)) ?? "";
    const [known, task] = [messages.get(id) ?? letters.get(id), tasks.get(id)];
    const stored = known?.data && new TextDecoder().decode(known.data).split(FROM_LIST, 1)[0];
    const other = known?.data && stored !== text ? titleOfText(id, known.data) : title;
    if (other !== title && other !== plainTitle) {
      throw takenId(id, title, other ?? "", `in the queue ${queue}`);
    }
    if (task && !await isTaskOfTitle(landing, task, { title, plainTitle })) {
      throw takenId(id, title, task.title, `(task ${task.number})`);
    }
    listed.set(id, { ...item, title, plainTitle, index, task });
    const since = stored && stored !== text ? ", with an earlier text" : "";
    // The new text replaces the old one, unless that would lose work.
    const isUntouched = messages.get(id)?.state === "pending" && !task && !begun.has(id);
    if (since && isUntouched) continue;
    if (messages.has(id)) skipped.set(id, `in the queue already${since}`);
    else if (task && (hasLanded(task) || !known)) {
      skipped.set(id, `skipped, because ${whySkipped(task)}`);
    } else if (known) skipped.set(id, `skipped, because it is a dead letter${since}`);
  }
  const added = list.filter(({ id }) => !skipped.has(id))
    .map(({ id, text }) => ({ id, data: new TextEncoder().encode(text + FROM_LIST) }));
  if (added.length > 0) await backend.enqueue(queue!, added);
  for (const [id, { title }] of listed) {
    const done = messages.has(id) ? "updated" : "added";
    const text = skipped.get(id) ?? done;
    onProgress?.({ kind: "list", id, text: `${text}: ${title}` });
  }
  return listed;
}
