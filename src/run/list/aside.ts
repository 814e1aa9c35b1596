/** Jobs whose items are ticked, or have left their list. No work is deleted, because an export may have been cut short. */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { quietly } from "../../platform/quietly.ts";
import { type List, nameOfList } from "../base/options.ts";
import { amend, type JobRecord } from "../base/records.ts";
import type { Ground } from "../base/run.ts";
import { partsOf } from "../base/wording.ts";
import { titleOfText } from "../base/job-text.ts";
import { cancelTask } from "../clone/withdrawal.ts";
import { forgetSubmissions } from "../clone/workplace.ts";
import { givesUpTask, isOffList } from "../rules/list.ts";
import { isQueued } from "../rules/task.ts";
import { isLanded } from "../rules/view.ts";
import type { Survey } from "./survey.ts";
import { isOwnTask } from "../base/ownership.ts";
import { KEPT_MS } from "../base/logs.ts";
import type { DeadLetter } from "../../queuefs/contract.ts";

export interface Aside {
  readonly id: string;
  readonly title: string;
  readonly record: JobRecord | undefined;
  /** It has to be cancelled. */
  readonly task: TaskStatusDocument | undefined;
}

/** Whether the job was this list's, and is not any more. Another list's jobs are left alone. */
function hasLeft(
  { listed, messages, letters, records }: Survey,
  list: List,
): (id: string) => boolean {
  const [name, closed] = [nameOfList(list), new Set(list.source?.closed)];
  return (id) => {
    const [payload, record] = [
      messages.get(id) ?? letters.get(id)?.at(-1),
      records.get(id)?.at(-1),
    ];
    const isOfThisList = closed.has(id) || (record?.list ?? name) === name;
    const job = { id, item: payload && partsOf(payload).item, list: record?.list };
    return isOfThisList && isOffList(listed, job) && messages.get(id)?.state !== "processing";
  };
}

/** The jobs that this list sets aside, and that were not so before. */
export async function jobsAside({ landing }: Ground, survey: Survey, list: List): Promise<Aside[]> {
  const { messages, letters, records, tasks } = survey;
  const ids = new Set([...list.source?.closed ?? [], ...records.keys()]);
  const jobs: Aside[] = [];
  for (const id of [...ids].filter(hasLeft(survey, list))) {
    const [message, record, found] = [messages.get(id), records.get(id)?.at(-1), tasks.get(id)];
    const payload = message ?? letters.get(id)?.at(-1);
    // Another queue may have a job with this id.
    const givesUp = record && found && givesUpTask(found, message !== undefined) &&
      await isOwnTask(landing, found, record);
    const { ending, isSetAside } = record?.job ?? {};
    const isNews = record ? !isSetAside && !(ending && isLanded(ending)) : payload !== undefined;
    if (!isNews && !givesUp) continue;
    const title = record?.title ?? (payload?.data ? titleOfText(id, payload.data) : found?.title);
    jobs.push({ id, title: title ?? id, record, task: givesUp ? found : undefined });
  }
  return jobs;
}

/** The letters that hold no work, and whose items have gone, once they are a week old. The origin keeps only so many. */
export function spentLetters(survey: Survey, list: List): DeadLetter[] {
  const isGone = hasLeft(survey, list);
  return [...survey.letters.values()].flat().filter(({ id, kind, failedAt }) => {
    const endedAt = failedAt ?? survey.records.get(id)?.at(-1)?.job.endedAt ?? 0;
    return ["not-needed", "returned"].includes(kind) && Date.now() - endedAt > KEPT_MS &&
      isGone(id);
  });
}

/** It also takes back the jobs whose items have returned. */
export async function setAside(
  ground: Ground,
  survey: Survey,
  jobs: readonly Aside[],
): Promise<void> {
  for (const { record, task } of jobs) {
    if (record?.job.clone) await forgetSubmissions(ground.source.state, record.job.clone);
    if (task) await cancelTask(ground.landing, task, isQueued(task) ? "unqueued" : "setAside");
    if (record) quietly(() => amend(record, [{ type: "listed", isSetAside: true }]));
  }
  for (const record of [...survey.listed.keys()].flatMap((id) => survey.records.get(id) ?? [])) {
    if (record.job.isSetAside) {
      quietly(() => amend(record, [{ type: "listed", isSetAside: false }]));
    }
  }
}
