/** `queue failed ls|show|retry|prune`: dead letters. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { DeadLetter, QueueBackend, RetryOptions } from "../../../src/queuefs/contract.ts";
import { messageDocument } from "../../../src/queuefs/payload.ts";
import { AgentqError, isAgentqError } from "../../../src/errors.ts";
import { isQueueName } from "../../../src/queuefs/names.ts";
import { shownName } from "../../output/escape.ts";
import type { CommandModule } from "../../args/spec.ts";
import type { Context } from "../../context.ts";
import { withListing } from "./all-stores.ts";
import { milliseconds, onQueue, optionalState, printLines, shortReason } from "./common.ts";
import { keepsOut } from "../../../src/run/rules/letters.ts";
import { asJobLetter } from "../../../src/run/base/letters.ts";

type Run = CommandModule["run"];

function document(letter: DeadLetter) {
  const { failedId, queue, id, reason, attempts, failedAt, data, raw } = letter;
  return {
    schema: "agentq.queue-failed/1",
    failed: failedId,
    queue,
    ...messageDocument({ id, data }),
    reason,
    attempts,
    failedAt,
    ...(data === null ? { raw } : {}),
  };
}

export const ls: Run = (context, [name], flags) =>
  withListing(context, flags, name, async (backend) => {
    // Skip other programs' queues whose names agentq does not allow. They cannot have dead letters.
    const queues = name === undefined
      ? [...(await backend.list()).filter(isQueueName), ...await backend.failed.left?.() ?? []]
      : [name];
    for (const queue of queues) {
      const letters = await backend.failed.list(queue);
      if (context.json) printLines(context, letters.map(document));
      else if (letters.length > 0) {
        const line = (letter: DeadLetter) =>
          [
            ...[letter.queue, letter.failedId, `${letter.attempts}x`].map(shownName),
            shortReason(letter.reason),
          ].join("\t");
        context.print(null, () => letters.map(line).join("\n"));
      }
    }
  });

export const show: Run = onQueue(async (backend, context, [name, failedId]) => {
  const letter = await backend.failed.show(name!, failedId!);
  printLines(context, [document(letter)]);
});

export const retry: Run = onQueue(async (backend, context, [name, ...failedIds], flags) => {
  if (failedIds.length === 0 && flags.all !== true) {
    throw new AgentqError("usage", "name the dead letters, or pass --all");
  }
  if (failedIds.length > 0 && flags.all === true) {
    throw new AgentqError("usage", "name the dead letters or pass --all, not both");
  }
  if (backend.kind === "v1") await backend.failed.retry(name!, failedIds); // v1 must refuse even an empty retry.
  const options = { note: flags.note as string | undefined };
  const { retried, left } = flags.all === true
    ? await retryAll(backend, name!, options, context.signal)
    : { retried: await retryNamedOrTitled(backend, context, name!, failedIds, options), left: [] };
  for (const { failed, reason } of left) {
    context.progress.line(`${failed} was not retried: ${reason}`);
  }
  context.print(
    { schema: "agentq.queue-retry/1", queue: name, retried, left },
    () => retried.map(shownName).join("\n"),
  );
});

/** Arguments that are not the names of dead letters may be words of a title. */
async function retryNamedOrTitled(
  backend: QueueBackend,
  context: Context,
  queue: string,
  words: readonly string[],
  options: RetryOptions,
): Promise<string[]> {
  try {
    return await retryNamed(backend, context, queue, words, options);
  } catch (error) {
    if (!isAgentqError(error, "message-not-found")) throw error;
    const { jobWithWords } = await import("./by-title.ts");
    const id = await jobWithWords(backend, queue, words.join(" "), optionalState(context));
    if (id === null) throw error;
    return await retryNamed(backend, context, queue, [id], options);
  }
}

/** A single id may also name a job of `agentq run` that was reverted. */
async function retryNamed(
  backend: QueueBackend,
  context: Context,
  queue: string,
  ids: readonly string[],
  { note }: RetryOptions,
): Promise<string[]> {
  const state = optionalState(context);
  if (ids.length === 1 && state && existsSync(join(state, "jobs"))) {
    const { sendBack } = await import("../../../src/run/worker/send-back.ts");
    const settings = { ...context.settings, signal: context.signal, state };
    if (await sendBack(backend, { queue, id: ids[0]!, note }, settings)) return [...ids];
  }
  return await backend.failed.retry(queue, ids, { note });
}

/**
 * Retries every dead letter that can be retried. If several share an id, only the oldest is retried, because one would
 * replace the other. Those that are unreadable, or whose id is pending or processing, are skipped.
 * So are the jobs of `agentq run` that have not failed.
 */
async function retryAll(
  backend: QueueBackend,
  queue: string,
  options: RetryOptions,
  signal: AbortSignal,
) {
  const left: { failed: string; reason: string }[] = [];
  const chosen: string[] = [];
  const ids = new Set<string>();
  const letters = (await backend.failed.list(queue)).map(asJobLetter);
  for (const { failedId, id, data, kind } of letters) {
    if (keepsOut(kind) || kind === "not-needed" || kind === "returned") continue;
    if (data === null) left.push({ failed: failedId, reason: "its payload can't be read" });
    else if (ids.has(id)) {
      left.push({
        failed: failedId,
        reason: `an older dead letter with the id ${id} must be retried first`,
      });
    } else {
      ids.add(id);
      chosen.push(failedId);
    }
  }
  // Try one batch first. If it is refused, retry the dead letters one at a time.
  const together = await retryOr(backend, queue, chosen, options, () => null);
  if (together !== null) return { retried: together, left };
  const retried: string[] = [];
  for (const failedId of chosen) {
    if (signal.aborted && retried.length > 0) {
      left.push({ failed: failedId, reason: "the command was interrupted" });
      continue;
    }
    const one = await retryOr(backend, queue, [failedId], options, ({ message }) => {
      left.push({ failed: failedId, reason: message });
      return [];
    });
    retried.push(...one);
  }
  return { retried, left };
}

async function retryOr<T>(
  backend: QueueBackend,
  queue: string,
  failedIds: readonly string[],
  options: RetryOptions,
  refused: (error: AgentqError) => T,
): Promise<string[] | T> {
  if (failedIds.length === 0) return [];
  try {
    return await backend.failed.retry(queue, failedIds, options);
  } catch (error) {
    if (isAgentqError(error) && SKIPPED.includes(error.code)) return refused(error);
    throw error;
  }
}

/** Errors that skip a dead letter: its id is in use, it is unreadable, it can take no note, or another process retried or pruned it. */
const SKIPPED: readonly string[] = [
  "already-exists",
  "payload-unreadable",
  "payload-invalid",
  "message-not-found",
];

export const prune: Run = onQueue(async (backend, context, [name, ...failedIds], flags) => {
  const age = milliseconds(flags, "older-than");
  if (age !== undefined && (backend.kind === "store" || backend.kind === "v1")) {
    throw new AgentqError(
      "backend-unsupported",
      `${backend.label} does not record when a message failed`,
      {
        hint: "Name the dead letters, or prune all of them.",
      },
    );
  }
  if (backend.kind === "v1") await backend.failed.prune(name!, { failedIds });
  // Check every name first, as retry does, so that a typo is an error and nothing is pruned.
  for (const failedId of new Set(failedIds)) await backend.failed.show(name!, failedId);
  const before = age === undefined ? undefined : Date.now() - age;
  const state = optionalState(context);
  const all = (await backend.failed.list(name!)).map(asJobLetter);
  // A cancelled job would return with its list, so it goes only by name.
  const chosen = all.filter(({ failedId, kind, failedAt }) =>
    (failedIds.length > 0 ? failedIds.includes(failedId) : kind !== "dismissed") &&
    (before === undefined || (failedAt ?? Infinity) < before)
  );
  const keepsSome = failedIds.length === 0 && all.some(({ kind }) => kind === "dismissed");
  const names = keepsSome ? chosen.map(({ failedId }) => failedId) : failedIds;
  const pruned = keepsSome && names.length === 0 ? 0 : await backend.failed.prune(name!, {
    ...(names.length > 0 ? { failedIds: names } : {}),
    ...(before === undefined ? {} : { before }),
  });
  if (state && existsSync(join(state, "jobs"))) {
    const { giveUpTasks } = await import("../../../src/run/worker/cancel.ts");
    const settings = { ...context.settings, signal: context.signal, state };
    for (const text of await giveUpTasks(backend, name!, chosen, settings)) {
      context.progress.warn(text);
    }
  }
  context.print(
    { schema: "agentq.queue-prune/1", queue: name, pruned },
    () => String(pruned),
  );
});
