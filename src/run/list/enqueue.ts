/** Carries out what rules/list.ts has decided about the items of a list. */
import { isAgentqError } from "../../errors.ts";
import { formatDate } from "../../platform/format.ts";
import { groupBy } from "../../platform/group-by.ts";
import { quietly } from "../../platform/quietly.ts";
import type { List, RunOptions } from "../base/options.ts";
import { amend, type JobRecord } from "../base/records.ts";
import { type Ground, type Listed, retryLetters } from "../base/run.ts";
import { partsOf } from "../base/wording.ts";
import type { PreviewDocument } from "../rules/document.ts";
import type { Ending } from "../rules/events.ts";
import { FROM_LIST, unreadNote } from "../rules/letters.ts";
import type { Verdict } from "../rules/list.ts";
import { hasLanded } from "../rules/task.ts";
import { isDeadLetter, viewOfEnding } from "../rules/view.ts";
import { type Aside, jobsAside, setAside, spentLetters } from "./aside.ts";
import { type Survey, surveyList } from "./survey.ts";
import { saveDepartures } from "./departures.ts";

const HAS_SECRET: Verdict = {
  do: "skip",
  kind: "held",
  reason:
    "its text has a secret, which the queue in the origin would publish. Take it out of the list",
};

/** How an item that is held or skipped stands. */
export function endingOfItem({ verdict, task, landing }: Listed): Ending | null {
  const { kind } = verdict;
  const reason = verdict.reason ?? null;
  if (kind === undefined) return null;
  if (kind !== "landed-earlier") return { kind, reason, command: null };
  const landedAt = (task?.landed ? task.endedAt : null) ?? landing?.time ?? task?.endedAt ?? null;
  return { kind, reason, command: null, landedAt };
}

function reasonOf(item: Listed): string | null {
  const { kind, reason = null, landedAt } = endingOfItem(item) ?? {};
  if (kind === "approval") return "it needs approval";
  if (kind !== "landed-earlier") return reason;
  return landedAt ? `it landed on ${formatDate(landedAt)}` : "it has landed";
}

export function previewOf({ listed }: Survey, aside: readonly Aside[]): PreviewDocument["items"] {
  const items = [...listed.values()].map((item) => {
    const { id, title, line = null, verdict } = item;
    const ending = endingOfItem(item);
    const state = ending && viewOfEnding(ending, 0).state;
    return { id, title, line, action: verdict.do, state, reason: reasonOf(item) };
  });
  const rest = { line: null, action: "set-aside", state: null, reason: null } as const;
  return [...items, ...aside.map(({ id, title }) => ({ id, title, ...rest }))];
}

/** Returns the items that the backend refuses for a secret. Halving finds them in few requests. */
async function enqueueItems(ground: Ground, items: readonly Listed[]): Promise<Listed[]> {
  if (items.length === 0) return [];
  const messages = items.map(({ id, text }) => ({
    id,
    data: new TextEncoder().encode(text + FROM_LIST),
  }));
  try {
    await ground.backend.enqueue(ground.queues[0]!, messages);
    return [];
  } catch (error) {
    if (!isAgentqError(error, "secret-found")) throw error;
    if (items.length === 1) return [...items];
    const first = await enqueueItems(ground, items.slice(0, items.length >> 1));
    return [...first, ...await enqueueItems(ground, items.slice(items.length >> 1))];
  }
}

/** The item of a dead letter has landed after all. Its record takes that task, or goes if it has seen no work. */
function settle(record: JobRecord, { task }: Listed): void {
  const { job } = record;
  if (job.ending === null || !isDeadLetter(job.ending)) return;
  if (job.runs === 0 && job.task === null) amend(record, "remove");
  else if (task && hasLanded(task) && job.task !== task.number) {
    amend(record, [{ type: "adopted", task: task.number }]);
  }
}

/** A job that has landed leaves no message and no dead letter. A follower that is released returns. */
async function tidy(
  ground: Ground,
  survey: Survey,
  list: List,
  onProgress: RunOptions["onProgress"],
): Promise<void> {
  const failedIds = spentLetters(survey, list).map(({ failedId }) => failedId);
  const { backend, queues: [queue] } = ground;
  const followersByHand = groupBy(
    [...survey.letters.values()].flat().filter((letter) => partsOf(letter).item === null),
    ({ parent }) => parent,
  );
  for (const item of survey.listed.values()) {
    const { id, verdict } = item;
    const [message, letters = []] = [survey.messages.get(id), survey.letters.get(id)];
    if (verdict.do === "skip" && message) {
      await backend.cancel(queue!, id);
      if (partsOf(message).notes !== "") onProgress?.({ kind: "warn", id, text: unreadNote(id) });
    }
    if (verdict.do === "retry") {
      await retryLetters(ground, letters.slice(-1));
    } else if (verdict.kind === "landed-earlier") {
      await retryLetters(ground, followersByHand.get(id) ?? []);
      const outdated = letters.filter((letter) => partsOf(letter).item !== null);
      failedIds.push(...outdated.map(({ failedId }) => failedId));
      for (const record of survey.records.get(id) ?? []) quietly(() => settle(record, item));
    }
  }
  if (failedIds.length > 0) await backend.failed.prune(queue!, { failedIds });
}

const DONE: Readonly<Record<PreviewDocument["items"][number]["action"], string>> = {
  "add": "added",
  "adopt": "added, to go on with its task",
  "update": "updated",
  "continue": "in the queue already",
  "retry": "back in the queue",
  "hold": "not started",
  "skip": "skipped",
  "set-aside": "set aside",
};

/** @throws `limit-exceeded` */
export async function enqueueList(
  ground: Ground,
  { list = [], onProgress }: RunOptions,
  signal: AbortSignal,
): Promise<Survey> {
  await ground.backend.create(ground.queues[0]!);
  const survey = await surveyList(ground, list, signal);
  const { listed, messages } = survey;
  saveDepartures(ground, list, survey.departures);
  const aside = await jobsAside(ground, survey, list);
  await tidy(ground, survey, list, onProgress);
  await setAside(ground, survey, aside);
  const items = [...listed.values()];
  // These come first, because they start no agent, and so must not wait behind a cap.
  const held = items.filter(({ id, verdict }) => verdict.do === "hold" && !messages.has(id));
  const added = items.filter(({ verdict }) => ["add", "adopt", "update"].includes(verdict.do));
  for (const item of await enqueueItems(ground, [...held, ...added])) {
    listed.set(item.id, { ...item, verdict: HAS_SECRET });
  }
  for (const { id, title, action, reason } of previewOf(survey, aside)) {
    const why = reason === null ? "" : `, because ${reason.split("\n", 1)[0]}`;
    onProgress?.({ kind: "list", id, text: `${DONE[action]}: ${title}${why}` });
  }
  return survey;
}
