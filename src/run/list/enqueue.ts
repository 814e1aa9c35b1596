/** Carries out what rules/list.ts has decided about the items of a list. */
import { isAgentqError } from "../../errors.ts";
import { formatDate } from "../../platform/format.ts";
import type { RunOptions } from "../base/options.ts";
import type { Ground, Listed } from "../base/run.ts";
import type { PreviewDocument } from "../rules/document.ts";
import type { Ending } from "../rules/events.ts";
import { FROM_LIST, kindOfLetter } from "../rules/letters.ts";
import type { Verdict } from "../rules/list.ts";
import { viewOfEnding } from "../rules/view.ts";
import { type Aside, jobsAside, setAside } from "./aside.ts";
import { type Survey, surveyList } from "./survey.ts";

const HAS_SECRET: Verdict = {
  do: "skip",
  kind: "held",
  reason:
    "its text has a secret, which the queue in the origin would publish. Take it out of the list",
};

/** These dead letters say nothing once their item has landed. */
const OUTDATED: readonly Ending["kind"][] = ["changed", "dismissed", "not-needed"];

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

/** A job that is done leaves no message and no outdated letter. A follower that is released returns. */
async function tidy({ backend, queues: [queue] }: Ground, survey: Survey): Promise<void> {
  const failedIds: string[] = [];
  for (const { id, verdict } of survey.listed.values()) {
    const letters = survey.letters.get(id) ?? [];
    if (verdict.do === "skip" && survey.messages.has(id)) await backend.cancel(queue!, id);
    if (verdict.do === "retry") {
      await backend.failed.retry(queue!, [letters.at(-1)!.failedId]).catch((error) => {
        // Another machine has been quicker.
        if (!isAgentqError(error, "already-exists", "message-not-found")) throw error;
      });
    } else if (verdict.kind === "landed-earlier") {
      const outdated = letters.filter(({ reason }) => OUTDATED.includes(kindOfLetter(reason)));
      failedIds.push(...outdated.map(({ failedId }) => failedId));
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
  const aside = jobsAside(survey, list);
  await setAside(ground, survey, aside);
  await tidy(ground, survey);
  const items = [...listed.values()];
  // These come first, because they start no agent, and so must not wait behind a cap.
  const held = items.filter(({ id, verdict }) => verdict.do === "hold" && !messages.has(id));
  const added = items.filter(({ verdict }) => ["add", "adopt", "update"].includes(verdict.do));
  for (const item of await enqueueItems(ground, [...held, ...added])) {
    listed.set(item.id, { ...item, verdict: HAS_SECRET });
  }
  for (const { id, title, action, reason } of previewOf(survey, aside)) {
    const text = `${DONE[action]}${
      reason === null ? "" : `, because ${reason.split("\n", 1)[0]}`
    }: ${title}`;
    onProgress?.({ kind: "list", id, text });
  }
  return survey;
}
