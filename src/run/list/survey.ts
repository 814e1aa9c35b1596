/** Reads the facts for rules/list.ts. Each source is read once, however long the list is. It changes nothing. */
import fs from "node:fs";
import { isAgentqError } from "../../errors.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { groupBy } from "../../platform/group-by.ts";
import type { DeadLetter } from "../../queuefs/contract.ts";
import { titleOfText } from "../base/job-text.ts";
import { logPathOf } from "../base/logs.ts";
import type { ListItem, RunOptions } from "../base/options.ts";
import { isTaskOfText } from "../base/ownership.ts";
import { type JobRecord, nameOf } from "../base/records.ts";
import {
  type Ground,
  lettersOf,
  type Listed,
  type Message,
  messagesOf,
  recordsOf,
} from "../base/run.ts";
import {
  digestsOf,
  matches,
  partsOf,
  type Wording,
  wordingOf,
  wordingsBeforeRemark,
} from "../base/wording.ts";
import { type History, type JobLanding, landingsIn } from "../rules/history.ts";
import { kindOfLetter, parentIn } from "../rules/letters.ts";
import { isLandedAsWritten, type ItemFacts, verdictOf } from "../rules/list.ts";
import { readHistory } from "./history.ts";

/** Each map is by the jobs' ids. */
interface Sources {
  readonly messages: ReadonlyMap<string, Message>;
  readonly letters: ReadonlyMap<string, DeadLetter[]>;
  readonly records: ReadonlyMap<string, JobRecord[]>;
  readonly tasks: ReadonlyMap<string | null, TaskStatusDocument>;
  readonly landings: ReadonlyMap<string, JobLanding>;
  readonly history: History;
}

export interface Survey extends Sources {
  readonly listed: Map<string, Listed>;
}

const orNone = (error: unknown): never[] | Promise<never> =>
  isAgentqError(error, "queue-not-found") ? [] : Promise.reject(error);

async function readSources(
  ground: Ground,
  ids: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<Sources> {
  // A job submits or fails before it leaves its queue, and lands after that. So in this order it is seen.
  const messages = await messagesOf(ground).catch(orNone);
  const letters = await lettersOf(ground).catch(orNone);
  const all = await ground.landing.use((client) => client.tasks());
  const tasks = new Map(all.toReversed().map((task) => [task.key, task]));
  const { history, contains } = await readHistory(ground, signal);
  const landings = landingsIn(history);
  const untraced = [...ids].flatMap((id) => tasks.get(id) ?? [])
    .filter(({ key, landed }) => landed !== null && !landings.has(key!));
  const present = contains(untraced.map(({ landed }) => landed!));
  for (const task of untraced) {
    tasks.set(task.key, { ...task, onBranch: present.has(task.landed!) });
  }
  return {
    messages: new Map(messages.map((one) => [one.id, one])),
    letters: groupBy(letters, ({ id }) => id),
    records: groupBy(recordsOf(ground), ({ id }) => id),
    tasks,
    landings,
    history,
  };
}

interface Item extends ListItem, Wording {
  readonly wording: string;
  /** Its owner may write a remark below it once it has landed. In an issue, such text asks for more. */
  readonly takesRemarks: boolean;
}

const isLandingOf = ({ digests }: JobLanding, item: Item): boolean =>
  matches(digests, item) ||
  item.takesRemarks && wordingsBeforeRemark(item.text).some((one) => digests.includes(one));

function itemOf(item: ListItem, takesRemarks: boolean): Item {
  const titleOf = (text: string): string =>
    titleOfText(item.id, new TextEncoder().encode(text)) ?? "";
  const plainTitle = item.plainTitle && titleOf(item.plainTitle);
  return {
    ...item,
    title: titleOf(item.text),
    plainTitle,
    takesRemarks,
    wording: wordingOf(item.text),
  };
}

/** Its agent may have got a later text than the message has. */
function readPayload({ records }: Sources, item: Item, one: Message | DeadLetter) {
  const { name } = nameOf(one);
  const job = records.get(one.id)?.find((record) => record.name === name)?.job;
  const { item: text, isRetried } = partsOf(one);
  const isSame = text === null || (job?.wording ?? wordingOf(text)) === item.wording;
  return { job, isRetried, isByHand: text === null, isSame };
}

function messageFacts(sources: Sources, item: Item): ItemFacts["message"] {
  const message = sources.messages.get(item.id);
  if (message === undefined) return null;
  const { job, ...facts } = readPayload(sources, item, message);
  return {
    ...facts,
    isRunning: message.state === "processing",
    hasStarted: (job?.runs ?? 0) > 0,
    hasWork: job !== undefined && job.editsFrom !== null && job.work !== "failed",
  };
}

async function workFacts(
  ground: Ground,
  sources: Sources,
  item: Item,
): Promise<Pick<ItemFacts, "task" | "landing">> {
  const [task, found] = [sources.tasks.get(item.id), sources.landings.get(item.id)];
  const landing = found && { isUndone: found.isUndone, isSame: isLandingOf(found, item) };
  if (task === undefined) return { task: null, landing: landing ?? null };
  const isSame = landing && task.landed !== null
    ? landing.isSame
    : await isTaskOfText(ground.landing, task, item);
  return { task: { ...task, isSame }, landing: landing ?? null };
}

export async function surveyList(
  ground: Ground,
  list: NonNullable<RunOptions["list"]>,
  signal: AbortSignal,
): Promise<Survey> {
  const sources = await readSources(ground, new Set(list.map(({ id }) => id)), signal);
  const { messages, letters, records, tasks, landings } = sources;
  const items = list.map((item) => itemOf(item, typeof list.source?.text === "string"));
  const work = new Map<string, Pick<ItemFacts, "task" | "landing">>();
  for (const item of items) work.set(item.id, await workFacts(ground, sources, item));
  const isOutOfTheWay = (id: string): boolean =>
    work.has(id) ? isLandedAsWritten(work.get(id)!) || !letters.has(id) : true;
  const byTitle = new Map(
    [...landings.values()].filter(({ isUndone }) => !isUndone).map((one) => [one.digests[0], one]),
  );

  const listed = new Map<string, Listed>();
  for (const [index, item] of items.entries()) {
    const { id } = item;
    const [letter, record] = [letters.get(id)?.at(-1), records.get(id)?.at(-1)];
    const kind = kindOfLetter(letter?.reason ?? "");
    const verdict = verdictOf({
      ...work.get(id)!,
      message: messageFacts(sources, item),
      letter: letter === undefined ? null : {
        kind,
        reason: letter.reason,
        isSame: readPayload(sources, item, letter).isSame,
        isReleased: kind === "follows" && isOutOfTheWay(parentIn(letter.reason)!),
      },
      canBeSentBack: tasks.get(id)?.state === "reverted" && record !== undefined &&
        fs.existsSync(logPathOf(record, "txt")),
    });
    const landing = landings.get(id) ?? byTitle.get(digestsOf(item)[0]);
    const token = messages.get(id)?.token ?? letter?.token;
    listed.set(id, { ...item, index, verdict, token, task: tasks.get(id), landing });
  }
  return { ...sources, listed };
}
