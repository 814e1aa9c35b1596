/** `flush`: delivers the submissions in the outbox, or drops one. */
import * as z from "zod/mini";
import { stateOf } from "../../clone/outbox/state.ts";
import { unnotedTicket } from "../../clone/enqueue/find-ticket.ts";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import { originUrl } from "../../../git/transport/origin.ts";
import { resolveRemote } from "../../../git/transport/remote.ts";
import { queueNames } from "../../queue/chain/names.ts";
import { isSameOrigin, mayBeSame } from "../../clone/outbox/matching.ts";
import {
  openOutbox,
  type Outbox,
  type SubmissionRecord,
  submissionsDirectory,
} from "../../clone/outbox/submissions.ts";
import type { FlushDocument } from "../../reports/documents/schemas.ts";
import { type Context, type Settings, toAgentqError } from "../call/context.ts";
import { type Call, flag, text } from "../call/options.ts";
import { orderOf } from "../submission/deliver/saved.ts";
import { dependentsOfDropped } from "../submission/deliver/dependents.ts";
import { dropCommand } from "../submission/deliver/record-clone.ts";
import { withRecordOrigin, withRecordUrl } from "../submission/deliver/record-origin.ts";
import { callerOf, printableRemote, warnInto, warnOfDamaged } from "../call/session.ts";
import { listTasks, tasksOf } from "../call/tasks.ts";
import { stopRedelivery } from "../../clone/tasks/faults.ts";
import { noteDropped } from "../submission/deliver/task.ts";
import { deliverOne } from "../submission/deliver/saved-record.ts";

export const OPTIONS = z.object({ drop: z.optional(text), force: flag });

export async function run(
  context: Call<FlushDocument>,
  { drop: id, force }: z.output<typeof OPTIONS>,
): Promise<FlushDocument> {
  checkScope(context);
  if (id !== undefined) return await drop(context, id, force);
  if (force) throw new AgentqError("usage", "--force needs --drop ID");
  const document: FlushDocument = { schema: "agentq.flush/1", delivered: [], kept: [] };
  const warnings: string[] = [];
  const warn = warnInto(context, warnings);
  const submissions = await openOutbox(context.stateDirectory, callerOf(context));
  const order = submissions && await orderOf(context, submissions);
  const records = await submissions?.list({ undelivered: true }) ?? [];
  const isInScope = flushScope(context, records);
  const turns = [...records];
  /** How many were delivered when a record last had to wait for the task below it. */
  const postponedAt = new Map<string, number>();
  for (const record of turns) {
    if (record.ticket !== null) continue;
    const { submission, candidate } = record;
    try {
      if (!await isInScope(record)) {
        warn(
          `${shortOid(candidate)} stays in the outbox, because it is for another queue: ` +
            `${record.branch ?? "HEAD"} of ${record.url}, in ${record.namespace}`,
        );
        continue;
      }
      const one = await order!.inTurn(record, () =>
        withRecordOrigin(
          context,
          record,
          records,
          (session) => deliverOne(context, session, submissions!, record, warnings),
        ));
      if (one !== null) {
        // Two records that turned out to be one submission are delivered once.
        const { delivered } = document;
        if (!delivered.some((before) => before.submission === one.submission)) {
          delivered.push(one);
        }
      }
    } catch (thrown) {
      if (document.delivered.length === 0) context.signal.throwIfAborted();
      const { code, message, hint, details } = toAgentqError(thrown);
      // Concurrent submits may have saved a stack in any order.
      if (details?.unsent && postponedAt.get(submission) !== document.delivered.length) {
        postponedAt.set(submission, document.delivered.length);
        turns.push(record);
      } else document.kept.push({ submission, candidate, error: { code, message, hint } });
    }
  }
  warnings.push(...warnOfDamaged(context, submissions));
  if (warnings.length > 0) document.warnings = warnings;
  const unusable = submissions?.damagedNames() ?? [];
  if (unusable.length > 0) document.unusable = unusable;
  // Remove leftover protective refs. An earlier removal may have failed or raced with `git pack-refs`.
  for (const record of await submissions?.list({ before: Infinity }).catch(() => []) ?? []) {
    await submissions!.unprotect(record);
  }
  await context.report(document);
  return document;
}

const documentOfDrop = (id: string): FlushDocument => ({
  schema: "agentq.flush/1",
  delivered: [],
  kept: [],
  dropped: [id],
});

/** Withdraws a submission that has no ticket. One with an unconfirmed push needs `force`. */
async function drop(
  context: Call<FlushDocument>,
  id: string,
  force: boolean,
): Promise<FlushDocument> {
  const submissions = await openOutbox(context.stateDirectory, callerOf(context));
  const records = await submissions?.list() ?? [];
  const record = records.find(({ submission }) => submission === id);
  if (!record) return await setAside(context, submissions, id);
  warnOfDamaged(context, submissions);
  if (record.ticket !== null) throw hasTicket(record, record.ticket);
  const task = listTasks(context).find((one) => one.id === record.task);
  if (task) await stopRedelivery(tasksOf(context), task);
  const doubts = stateOf(record) === "sending"
    ? null
    : await submissions!.exclusively(record, async (held, learn) => {
      if (held.ticket !== null) throw hasTicket(held, held.ticket);
      const doubt = await doubtAbout(context, held, records);
      if (doubt !== null && !force) {
        throw new AgentqError("push-unknown", `the submission can't be withdrawn: ${doubt}`, {
          hint: `Run ${spell("flush")} to get its ticket, then ${spell("cancel", "TICKET")}. ` +
            `To delete only the local record, although the commit may land, run ${
              dropCommand(context, held)
            } --force`,
          retryable: false,
          details: { submission: id },
        });
      }
      await learn.nothing();
      await noteDropped(context, held);
      return doubt === null ? [] : [`it may still land: ${doubt}`];
    });
  if (doubts === null) {
    throw await submissions!.foreignClaim(record) ?? new AgentqError(
      "submission-busy",
      `another process is delivering the submission ${id}`,
      {
        hint:
          `When ${spell("status")} shows its ticket, run ${
            spell("cancel", "TICKET")
          }. If no ticket appears, the process may have ` +
          `been killed in another container: try again after a minute. ${
            spell("pause")
          } stops it from landing meanwhile.`,
        retryable: false,
      },
    );
  }
  for (const doubt of doubts) context.progress.warn(doubt);
  const document = documentOfDrop(id);
  const warnings = [...doubts, ...await warnOfDuplicates(context, submissions!, record)];
  (await dependentsOfDropped(context, submissions!, record)).forEach(warnInto(context, warnings));
  if (warnings.length > 0) document.warnings = warnings;
  const commit = shortOid(record.candidate);
  const summary = doubts.length > 0 ? `deleted the local record of ${commit}` : `dropped ${commit}`;
  await context.report(document, { summary });
  return document;
}

/**
 * Explains why a pushed submission may still get a ticket: a server can finish a push after its sender has gone.
 * Returns null if it was never pushed. The origin is asked in any case, because the state may come from a backup.
 * @throws `submission-busy` if it has a ticket
 */
async function doubtAbout(
  context: Context,
  record: SubmissionRecord,
  records: readonly SubmissionRecord[],
): Promise<string | null> {
  const { candidate, branch, since } = record;
  let why = "it may still succeed";
  const found = await withRecordUrl(
    context,
    record,
    records,
    ({ queue, snapshot }) => unnotedTicket(queue, snapshot, record, context.signal),
  ).catch((error) => {
    context.signal.throwIfAborted();
    why = `the origin is unreachable: ${toAgentqError(error).message}`;
    return null;
  });
  if (found) throw hasTicket(record, found.message.ticket);
  if (since === undefined) return null;
  return `a push of ${shortOid(candidate)} for ${branch} was not confirmed, and ${why}`;
}

function hasTicket({ submission, branch }: SubmissionRecord, ticket: number): AgentqError {
  return new AgentqError(
    "submission-busy",
    `the submission ${submission} is ticket ${ticket} of ${branch ?? "the origin's HEAD"}`,
    {
      hint: `To stop it, run ${spell("cancel", "TICKET")} for that branch.`,
      retryable: false,
      details: { submission, ticket },
    },
  );
}

/** Warns about records that may duplicate the dropped one, as when one is for HEAD and one names the branch. */
async function warnOfDuplicates(
  context: Context,
  submissions: Outbox,
  dropped: SubmissionRecord,
): Promise<string[]> {
  const { candidate } = dropped;
  const others = (await submissions.list({ undelivered: true }))
    .filter((one) => mayBeSame(one, dropped));
  const warnings = others.map((one) =>
    `${shortOid(candidate)} is still in the outbox for ${
      one.branch === null ? "the origin's HEAD" : one.branch
    }. To withdraw that too, run ${dropCommand(context, one)}`
  );
  for (const warning of warnings) context.progress.warn(warning);
  return warnings;
}

/** Moves an unusable record to the dead letters. */
async function setAside(
  context: Call<FlushDocument>,
  submissions: Outbox | null,
  id: string,
): Promise<FlushDocument> {
  const dropped = await submissions?.setAside(id) ?? null;
  if (dropped === null) {
    warnOfDamaged(context, submissions);
    throw new AgentqError("usage", `this machine has no submission ${id}`);
  }
  const document = documentOfDrop(dropped);
  const store = submissionsDirectory(context.stateDirectory);
  const summary =
    `moved ${dropped} to the dead letters of the queue "submissions" of store:${store}`;
  await context.report(document, { summary });
  return document;
}

/** A malformed name would match no record and look like success. @throws `ref-name-invalid`, `remote-unknown` */
function checkScope(context: Context): void {
  queueNames(context.namespace, context.branch ?? "main");
  // Any other name may be that of another clone's remote.
  if (context.remote === "") resolveRemote(context.repositoryOrNull()?.config ?? null, "");
}

/** Only the call's own options restrict a flush. The client's settings say where new submissions go. */
function flushScope(
  context: Call<FlushDocument>,
  records: readonly SubmissionRecord[],
): (record: SubmissionRecord) => Promise<boolean> {
  const isGiven = (name: keyof Settings) => context.given[name] !== undefined;
  let urls: string[] | undefined;
  return async (record) => {
    if (isGiven("namespace") && record.namespace !== context.namespace) return false;
    if (isGiven("remote")) {
      urls ??= await urlsOfRemote(context, records);
      if (!urls.some((url) => isSameOrigin(url, record.url))) return false;
    }
    if (!isGiven("branch")) return true;
    // Only the origin knows which branch its HEAD is.
    const branch = record.branch ??
      await withRecordUrl(
        context,
        record,
        records,
        ({ queue }) => Promise.resolve(queue.names.branchName),
      );
    return branch === context.branch;
  };
}

/** The remote's current URL, and the URLs of all records that any clone submitted under that remote name. */
async function urlsOfRemote(
  context: Context,
  records: readonly SubmissionRecord[],
): Promise<string[]> {
  const name = printableRemote(context);
  const urls = new Set(records.filter(({ remote }) => remote === name).map(({ url }) => url));
  try {
    const clone = context.repositoryOrNull();
    urls.add(clone ? originUrl(clone, context.remote) : (await context.origin()).url);
  } catch (error) {
    if (!isAgentqError(error, "remote-unknown", "not-a-repository", "origin-not-found")) {
      throw error;
    }
    urls.add(name);
  }
  return [...urls];
}
