/** `queue enqueue|dequeue|ack|requeue|fail|cancel|peek|messages`: commands on individual messages. */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { commandName } from "../../../src/advice/command.ts";
import { refuseStale } from "../../../src/queuefs/backends/shared.ts";
import type { Receipt, Settlement } from "../../../src/queuefs/contract.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { messageDocument } from "../../../src/queuefs/payload.ts";
import { AgentqError } from "../../../src/errors.ts";
import { shellWord } from "../../../src/platform/process/shell-word.ts";
import type { Context } from "../../context.ts";
import type { DeadLetter, QueueBackend } from "../../../src/queuefs/contract.ts";
import { partsOf } from "../../../src/run/base/wording.ts";
import { MAX_JOBS } from "../../../src/run/rules/list-source.ts";
import { CANCELLED, keepsOut } from "../../../src/run/rules/letters.ts";
import type { CommandModule, Flags } from "../../args/spec.ts";
import {
  deliverable,
  inputOf,
  milliseconds,
  onQueue,
  optionalState,
  ownerOf,
  printLines,
} from "./common.ts";
import { placeOf } from "./create-hint.ts";
import { readLines, readMessage } from "./input-limit.ts";
import { shortId } from "./short-id.ts";
import { withPayloadWarnings } from "./unreadable.ts";
import { MAX_DELAY_MS } from "../../../src/queuefs/arguments.ts";
import { packReason } from "../../../src/queuefs/letter-kind.ts";
import { asJobLetter, kindToStore } from "../../../src/run/base/letters.ts";

type Run = CommandModule["run"];

export const enqueue: Run = onQueue(async (backend, context, [name, given], flags) => {
  const input = inputOf(context, given);
  if (flags.lines === true && typeof flags.id === "string") {
    throw new AgentqError("usage", "--id cannot be used with --lines");
  }
  const messages = flags.lines === true
    ? (await readLines(backend.kind, input)).map((data) => ({ data, id: shortId() }))
    : [{ data: await readMessage(backend.kind, input), id: flags.id as string | undefined }];
  const delayMs = delayOf(flags);
  const accept = flags.accept as string[] | undefined;
  const ids = await backend.enqueue(
    name!,
    messages.map((message) => ({ ...message, delayMs, accept })),
  );
  if (flags.lines === true && ids.length === 1 && namesFile(given)) {
    const { where, also } = placeOf(context, flags);
    context.progress.warn(
      `the name ${quoted(given)} was enqueued, and not the lines of that file`,
    );
    context.progress.remedy(
      `If you meant the lines, run \`agentq queue cancel ${name} ${ids[0]}${where}\`${also}. ` +
        `Then enqueue again with \`< ${shellWord(given)}\` in place of the file's name.`,
    );
  }
  if (flags.lines === true && messages.some(({ data }) => hasCheckbox(data))) {
    const { where, also } = placeOf(context, flags);
    context.progress.warn(
      "the lines have checkboxes, and each line became a job, even a heading or a ticked box",
    );
    context.progress.remedy(
      `For one job per open box, cancel these, and run \`${commandName("run")} ${
        shellWord(name!)
      } --from FILE${where}\`${also} with your agent.`,
    );
  }
  if (flags.lines !== true) {
    context.print({ schema: "agentq.queue-enqueue/1", queue: name, id: ids[0] }, () => ids[0]!);
  } else if (context.json) {
    printLines(context, ids.map((id) => ({ schema: "agentq.queue-enqueue/1", queue: name, id })));
  } else context.print(null, () => ids.join("\n"));
}, { recordsUrl: true });

const CHECKBOX = /^\s*(?:[-*+]|\d+[.)])\s+\[[\sxX]\](?!\()/;
const decoder = new TextDecoder();

const hasCheckbox = (line: Uint8Array): boolean =>
  CHECKBOX.test(decoder.decode(line.subarray(0, 100)));

/** A pipe counts too, because a shell turns `<(command)` into the name of one. */
function namesFile(given: string | undefined): given is string {
  if (given === undefined || given === "-") return false;
  try {
    return !statSync(given).isDirectory();
  } catch {
    return false;
  }
}

export const dequeue: Run = onQueue(async (backend, context, [name], flags) => {
  await deliverable(context, {
    backend,
    queue: name!,
    take: () =>
      withPayloadWarnings(context, backend).dequeue(name!, {
        owner: ownerOf(flags),
        leaseMs: milliseconds(flags, "lease")!,
        count: Number(flags.count ?? 1),
      }),
    print: (deliveries) => {
      const documents = deliveries.map(({ id, data, lease, attempts }) => ({
        ...messageDocument({ id, data }),
        ...(flags.receipt === true ? { lease, attempts } : {}),
      }));
      printLines(context, documents.length === 0 ? [{}] : documents);
    },
    giveBack: (deliveries) => {
      const receipts = deliveries.map(({ id, lease }) => ({ id, lease }));
      return backend.requeue(name!, receipts, { counted: false });
    },
    ids: (deliveries) => deliveries.map(({ id }) => id),
  });
});

export const peek: Run = onQueue(async (backend, context, [name]) => {
  const message = await withPayloadWarnings(context, backend).peek(name!);
  printLines(context, [message === null ? {} : messageDocument(message)]);
});

export const messages: Run = onQueue(async (backend, context, [name]) => {
  const all = await withPayloadWarnings(context, backend).messages(name!);
  printLines(
    context,
    all.map(({ state, dueAt, ...rest }) => ({ ...messageDocument(rest), state, dueAt })),
  );
});

export const ack: Run = onQueue(async (backend, context, [name, ...ids], flags) => {
  const receipts = receiptsOf(ids, flags);
  settled(context, "ack", name!, receipts, await backend.ack(name!, receipts));
});

export const requeue: Run = onQueue(async (backend, context, [name, ...ids], flags) => {
  const receipts = receiptsOf(ids, flags);
  const settlements = await backend.requeue(name!, receipts, {
    delayMs: delayOf(flags),
  });
  settled(context, "requeue", name!, receipts, settlements);
});

export const fail: Run = onQueue(async (backend, context, [name, id], flags) => {
  const receipts = receiptsOf([id!], flags);
  const reason = String(flags.reason ?? "failed by hand");
  settled(context, "fail", name!, receipts, await backend.fail(name!, receipts, reason));
});

/** The dead letter of a list's job, unless that is out of the way already. */
async function failedItem(
  backend: QueueBackend,
  queue: string,
  id: string,
): Promise<DeadLetter | undefined> {
  const letter = (await backend.failed.list(queue)).findLast((one) => one.id === id);
  return letter && partsOf(letter).item !== null && !keepsOut(asJobLetter(letter).kind)
    ? letter
    : undefined;
}

export const cancel: Run = onQueue(async (backend, context, [name, id], flags) => {
  const removed: string[] = [];
  const state = optionalState(context);
  // A job of `agentq run` may have submitted already.
  const mayHaveTask = state && (backend.kind === "origin" || existsSync(join(state, "jobs")));
  const ofId = async () => (await backend.messages(name!)).filter((one) => one.id === id);
  // Reading all of a huge queue is slow, and no list is that long.
  const mayBeJob = mayHaveTask || (await backend.status(name!)).pending <= MAX_JOBS;
  let before = mayBeJob ? await ofId() : [];
  const letter = mayBeJob && before.length === 0 && await failedItem(backend, name!, id!);
  // A dead letter cannot be changed in its place.
  if (letter) before = await backend.failed.retry(name!, [letter.failedId]).then(ofId);
  const running = flags.running === true || Boolean(letter);
  // Without this dead letter, the job's list would add it again.
  const reason = packReason(CANCELLED, { kind: kindToStore(CANCELLED, "dismissed") });
  const options = before.some((one) => partsOf(one).item !== null) ? { reason } : {};
  // The waiting message goes first, because it would start as soon as the running one is gone.
  if (await backend.cancel(name!, id!, options)) removed.push("pending");
  if (running && await backend.cancel(name!, id!, { ...options, running })) {
    removed.push("processing");
  }
  const job = {
    queue: name!,
    id: id!,
    removed: before.filter((one) => removed.length > 0 && (running || one.state === "pending")),
  };
  const settings = { ...context.settings, signal: context.signal, state: state! };
  const hasWithdrawn = mayHaveTask &&
    await (await import("../../../src/run/worker/cancel.ts")).withdrawJob(backend, job, settings);
  if (removed.length === 0 && !hasWithdrawn) {
    const { where, also } = placeOf(context, flags);
    const stop = running ? "" : "If it is being processed, add --running to stop its job. ";
    throw new AgentqError(
      "message-not-found",
      `${quoted(name!)} has no ${running ? "waiting or running" : "waiting"} message ${
        quoted(id!)
      }`,
      {
        hint:
          `${stop}To see the state of each message, run \`agentq queue messages ${name}${where}\`${also}.`,
        details: { queue: name, id },
      },
    );
  }
  if (removed.length > 1) {
    context.progress.warn(
      `two messages had the id ${
        quoted(id!)
      }, and both were removed: the running one, and a newer one that waited`,
    );
    context.progress.remedy("If the newer one should run, enqueue it again.");
  }
  context.print({ schema: "agentq.queue-cancel/1", queue: name, id, removed }, () => id!);
}, { recordsUrl: true });

function delayOf(flags: Flags): number {
  const delayMs = milliseconds(flags, "delay") ?? 0;
  if (delayMs <= MAX_DELAY_MS) return delayMs;
  throw new AgentqError("usage", "--delay cannot be longer than ten years", {
    hint: "Pass the number of seconds from now, not a timestamp.",
  });
}

/**
 * Builds receipts from `--lease`, which names one exact delivery, or else from the owner's latest deliveries. Duplicate
 * ids are dropped, because settling a message a second time would report it as stale.
 */
function receiptsOf(named: readonly string[], flags: Flags): Receipt[] {
  const { lease } = flags;
  const ids = [...new Set(named)];
  if (lease === undefined) return ids.map((id) => ({ id, owner: ownerOf(flags) }));
  if (ids.length !== 1) {
    throw new AgentqError("usage", "--lease can only be used with one message id");
  }
  return [{ id: ids[0]!, lease: String(lease) }];
}

/**
 * Prints the settled messages, then throws if any receipt was stale. In that case `--json` prints only the error, whose
 * details list both the settled and the stale ids.
 */
function settled(
  context: Context,
  what: string,
  queue: string,
  receipts: readonly Receipt[],
  settlements: readonly Settlement[],
): void {
  const results = receipts.map(({ id }, i) => ({ id, outcome: settlements[i] }));
  const describe = () =>
    results.filter(({ outcome }) => outcome !== "stale")
      .map(({ id, outcome }) => outcome === "superseded" ? `${id} superseded` : id).join("\n");
  if (!settlements.includes("stale")) {
    context.print({ schema: `agentq.queue-${what}/1`, queue, messages: results }, describe);
  } else if (!context.json) context.print(null, describe);
  refuseStale(queue, receipts, settlements);
}
