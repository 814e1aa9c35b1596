/** The step that submits the agent's work. It ends with the event `submitted` or `stopped`. */
import { spell } from "../../advice/spell.ts";
import { type AgentqError, type ErrorCode, isAgentqError } from "../../errors.ts";
import { listPaths } from "../../git/paths/path-quote.ts";
import {
  splitReport,
  type TaskStatusDocument,
} from "../../landing/client/commands/presentation.ts";
import { keptAfterScrub } from "../../landing/clone/working-copy/scrubbed.ts";
import { flagsFor, inClone } from "../clone/clones.ts";
import { onAllowedBranch } from "../clone/own-branch.ts";
import { hasOwnCommits, workOutsideHead } from "../clone/stray-work.ts";
import { type Objection, stopBeforeSubmit, UNCHANGED } from "../rules/stops.ts";
import { newestTicket } from "../rules/task.ts";
import { isFault } from "../base/faults.ts";
import type { Delivery, Key } from "./delivery.ts";
import { withTrailers } from "../base/ownership.ts";

type Task = TaskStatusDocument | null;

/** The stops of `submit` that an edit can answer. Every other question is left to a person. */
const FOR_THE_AGENT: readonly ErrorCode[] = [
  "secret-found",
  "conflict-markers",
  "conflict-unresolved",
  "resolution-refused",
  "hook-failed",
  "operation-in-progress",
  "work-tree-dirty",
  "needs-sync",
];

/** The stops of `submit` after which the key's task decides. */
const OF_THE_TASK: readonly ErrorCode[] = [
  "nothing-to-commit",
  "task-taken",
  "task-cancelled",
  "key-conflict",
];

/** Whether `scrub` answers the stop and changes no file. It would restore deleted ones, which the job may have meant. */
function isScrubbable({ code, details }: AgentqError): boolean {
  if (code !== "secret-found" || details?.command === undefined) return false;
  return (details.findings as { deleted?: number }[]).every(({ deleted }) => !deleted);
}

/** Null if the task decides. */
function objectionOf(error: AgentqError, before: number | null, task: Task): Objection | null {
  const reason = error.message;
  if (FOR_THE_AGENT.includes(error.code)) {
    const { hook, output } = error.details ?? {};
    const detail = [output, error.code === "work-tree-dirty" && error.hint].filter(Boolean).join(
      "\n",
    );
    const kind = hook === "commit-msg" && task === null ? "title" : "finding";
    return { kind, reason, detail, needsScrub: isScrubbable(error) };
  }
  const isUnchanged = newestTicket(task) === before && task?.state !== "cancelled";
  if (isAgentqError(error, "nothing-to-commit", "task-cancelled") && isUnchanged) return UNCHANGED;
  return task !== null && OF_THE_TASK.includes(error.code) ? null : { kind: "question", reason };
}

function messageOf({ record }: Delivery, task: Task, isEdited: boolean): string | undefined {
  const { round, isTitleRefused, message } = record.job;
  // A repair inherits its message. In the task's own clone, the same title marks one.
  if (task !== null) return newestTicket(task) === round?.ticket ? undefined : task.title;
  // With nothing to commit, no hook would see the message, and it would still name the landing.
  if (!isEdited && (isTitleRefused || message !== null)) return undefined;
  return withTrailers(message ?? record.title!, record);
}

/** Returns the key as it is afterwards. */
export async function submit(delivery: Delivery, known: Key): Promise<Key> {
  const { task } = known;
  const again = known.other?.is === "replaced";
  const { run: { options: { checks } }, record: { id: key, job }, place, readKey } = delivery;
  const [clone, before] = [job.clone!, job.round?.ticket ?? null];
  const head = inClone(clone, (opened) => opened.head().oid);
  const isSubmitted = newestTicket(task) !== before;
  const isEdited = await place.hasEdits();
  const message = messageOf(delivery, task, isEdited);

  async function end(objection: Objection | null, now: Key = known): Promise<Key> {
    const flags = { message: message?.split("\n", 1)[0], key, again, verifyCmd: checks?.verifyCmd };
    const stop = objection && { ...objection, command: spell("submit", flags, flagsFor(clone)) };
    const ticket = newestTicket(task);
    await place.note(stop ? { type: "stopped", stop, ticket } : { type: "submitted" });
    return now;
  }

  if (isSubmitted && !isEdited && task?.tickets.some(({ candidate }) => candidate === head)) {
    return await end(null);
  }
  const objection = stopBeforeSubmit({
    hasTask: task !== null,
    isSubmitted,
    isUntouched: !isEdited && head === job.round?.tip,
    hasWork: isEdited || hasOwnCommits(clone, delivery.run.target),
    notNeeded: job.notNeeded,
    strays: inClone(clone, (opened) => workOutsideHead(opened, task)),
    kept: listPaths(inClone(clone, keptAfterScrub)),
  });
  if (objection !== null) return await end(objection);
  await delivery.assertHeld();
  const call = () =>
    place.use((client) => client.submit({ ...checks, key, message, again, noWait: true }));
  const result = await onAllowedBranch(clone, key, call).catch((error) =>
    isAgentqError(error) && (FOR_THE_AGENT.includes(error.code) || !isFault(error))
      ? error
      : Promise.reject(error)
  );
  const now = await readKey();
  if (isAgentqError(result)) return await end(objectionOf(result, before, now.task), now);
  if (result.ticket !== null && newestTicket(now.task) !== before) return await end(null, now);
  const detail = splitReport(result).body;
  return await end({ kind: "finding", reason: result.reason, detail }, now);
}
