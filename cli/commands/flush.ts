/** `agentq flush`: deliver submissions that this machine kept while the origin was out of reach. */
import { AgentqError } from "../../src/errors.ts";
import { withdraw } from "../../src/landing/resume.ts";
import type { FlushDocument } from "../../src/landing/schemas.ts";
import {
  openSubmissions,
  type SubmissionRecord,
  type Submissions,
  submissionsDirectory,
} from "../../src/landing/submissions.ts";
import { mayBeSame } from "../../src/landing/submit-request.ts";
import type { Context } from "../context.ts";
import { dropCommand } from "../clone-of-record.ts";
import { deliverOne } from "../deliver.ts";
import { warnOfDamaged } from "../landing.ts";
import { toAgentqError } from "../output/errors.ts";
import { atItsOrigin, atItsUrl } from "../origin-of-record.ts";
import type { Flags } from "../spec.ts";

export async function run(
  context: Context,
  _args: readonly string[],
  flags: Flags,
): Promise<number> {
  if (flags.drop !== undefined) return await drop(context, String(flags.drop));
  const document: FlushDocument = { schema: "agentq.flush/1", delivered: [], kept: [] };
  const warnings: string[] = [];
  const submissions = await openSubmissions(context.stateDirectory);
  for (const record of await submissions?.list({ undelivered: true }) ?? []) {
    if (record.ticket !== null) continue;
    const { submission, candidate } = record;
    try {
      const one = await atItsOrigin(
        context,
        record,
        (session) => deliverOne(context, session, submissions!, record, warnings),
      );
      if (one !== null) {
        // Two records that turned out to be one submission are delivered once.
        const { delivered } = document;
        if (!delivered.some((before) => before.submission === one.submission)) {
          delivered.push(one);
        }
      } else if (await isHeld(submissions!, record)) {
        throw await submissions!.takenAway(record) ?? new AgentqError(
          "submission-busy",
          "another process holds it: it is delivering it now, or ended where nobody here can tell",
          { hint: "Try again: what nobody can be shown to deliver is taken over after a minute." },
        );
      }
    } catch (thrown) {
      if (document.delivered.length === 0) context.signal.throwIfAborted();
      const { code, message, hint } = toAgentqError(thrown);
      document.kept.push({ submission, candidate, error: { code, message, hint } });
    }
  }
  warnings.push(...warnOfDamaged(context, submissions));
  if (warnings.length > 0) document.warnings = warnings;
  context.print(document, () => describe(document));
  if (document.kept.length === 0) return 0;
  return 2;
}

/** True for one that has no ticket still, after another process was found to have it. */
async function isHeld(submissions: Submissions, record: SubmissionRecord): Promise<boolean> {
  const left = await submissions.list({ candidate: record.candidate, undelivered: true });
  return left.some(({ submission, ticket }) => submission === record.submission && ticket === null);
}

/** Takes one back that has no ticket; of one that may have been pushed the queue is asked first. */
async function drop(context: Context, id: string): Promise<number> {
  const submissions = await openSubmissions(context.stateDirectory);
  const record = (await submissions?.list() ?? []).find(({ submission }) => submission === id);
  if (!record) return await setAside(context, submissions, id);
  warnOfDamaged(context, submissions);
  const gone = record.since === undefined
    ? await withdraw(null, record, { submissions: submissions! })
    : await atItsUrl(
      context,
      record,
      ({ queue }) => withdraw(queue, record, { submissions: submissions!, signal: context.signal }),
    );
  if (!gone) {
    throw await submissions!.takenAway(record) ?? new AgentqError(
      "submission-busy",
      `the submission ${id} has a ticket, or another process is delivering it`,
      { hint: "agentq status tells its ticket; agentq cancel TICKET ends that.", retryable: false },
    );
  }
  const document: FlushDocument = {
    schema: "agentq.flush/1",
    delivered: [],
    kept: [],
    dropped: [id],
  };
  const warnings = await keptStill(context, submissions!, record);
  if (warnings.length > 0) document.warnings = warnings;
  context.print(document, () => `dropped ${record.candidate.slice(0, 12)}`);
  return 0;
}

/** Other records of the commit that may be the same submission: for the origin's HEAD, and for a branch by its name. */
async function keptStill(
  context: Context,
  submissions: Submissions,
  dropped: SubmissionRecord,
): Promise<string[]> {
  const { candidate } = dropped;
  const others = (await submissions.list({ candidate, undelivered: true }))
    .filter((one) => mayBeSame(one, dropped));
  const warnings = others.map((one) =>
    `${candidate.slice(0, 12)} is kept still, for ${
      one.branch === null ? "the origin's HEAD" : one.branch
    }: ${dropCommand(context, one)} takes that back too`
  );
  for (const warning of warnings) context.progress.warn(warning);
  return warnings;
}

/** What can't be read, or is no submission's record, leaves the queue with all its bytes. */
async function setAside(
  context: Context,
  submissions: Submissions | null,
  id: string,
): Promise<number> {
  const dropped = await submissions?.setAside(id) ?? null;
  if (dropped === null) {
    warnOfDamaged(context, submissions);
    throw new AgentqError("usage", `this machine has no submission ${id}`);
  }
  const document: FlushDocument = {
    schema: "agentq.flush/1",
    delivered: [],
    kept: [],
    dropped: [dropped],
  };
  const store = submissionsDirectory(context.stateDirectory);
  context.print(
    document,
    () => `set aside ${dropped}, as a dead letter of the queue "submissions" of store:${store}`,
  );
  return 0;
}

function describe(document: FlushDocument): string {
  const lines = [
    ...document.delivered.map(({ candidate, ticket, branch }) =>
      `delivered ${candidate.slice(0, 12)} as ticket ${ticket} of ${branch}`
    ),
    ...document.kept.map(({ candidate, error }) =>
      `kept ${candidate.slice(0, 12)}: ${error.message}${error.hint ? `\n  ${error.hint}` : ""}`
    ),
  ];
  return lines.length === 0 ? "nothing to deliver" : lines.join("\n");
}
