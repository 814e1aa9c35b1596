/** Jobs whose items are ticked, or have left their list. Nothing is deleted, because an export may have been cut short. */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { quietly } from "../../platform/quietly.ts";
import { nameOfList, type RunOptions } from "../base/options.ts";
import { amend, type JobRecord } from "../base/records.ts";
import type { Ground } from "../base/run.ts";
import { partsOf } from "../base/wording.ts";
import { titleOfText } from "../base/job-text.ts";
import { cancelTask } from "../clone/withdrawal.ts";
import { forgetSubmissions } from "../clone/workplace.ts";
import { givesUpTask } from "../rules/list.ts";
import { isQueued } from "../rules/task.ts";
import { isLanded } from "../rules/view.ts";
import type { Survey } from "./survey.ts";

export interface Aside {
  readonly id: string;
  readonly title: string;
  readonly record: JobRecord | undefined;
  /** It has to be cancelled. */
  readonly task: TaskStatusDocument | undefined;
}

/** The jobs that this list sets aside, and that were not so before. Another list's jobs are left alone. */
export function jobsAside(survey: Survey, list: NonNullable<RunOptions["list"]>): Aside[] {
  const { listed, messages, letters, records, tasks } = survey;
  const [name, closed] = [nameOfList(list), new Set(list.source?.closed)];
  return [...new Set([...closed, ...records.keys()])].flatMap((id): Aside[] => {
    const [message, record, found] = [messages.get(id), records.get(id)?.at(-1), tasks.get(id)];
    const payload = message ?? letters.get(id)?.at(-1);
    const isOfAList = payload ? partsOf(payload).item !== null : record?.list !== undefined;
    const isOfThisList = closed.has(id) || (record?.list ?? name) === name;
    if (listed.has(id) || !isOfAList || !isOfThisList || message?.state === "processing") return [];
    // Another queue may have a job with this id.
    const isOwn = found !== undefined && record?.job.task === found.number;
    const task = isOwn && givesUpTask(found, message !== undefined) ? found : undefined;
    const { ending, isSetAside } = record?.job ?? {};
    const isNews = record ? !isSetAside && !(ending && isLanded(ending)) : payload !== undefined;
    if (!isNews && task === undefined) return [];
    const title = record?.title ?? (payload?.data ? titleOfText(id, payload.data) : found?.title);
    return [{ id, title: title ?? id, record, task }];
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
