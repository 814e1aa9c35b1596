/**
 * Opens the origin and the queue that an outbox record is for. Clones of different servers can share a
 * state directory, so `AGENTQ_TOKEN` is sent only to the server that this call names.
 */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { type OriginOptions, serverOf } from "../../../../git/transport/origin.ts";
import type { Origin } from "../../../../git/types.ts";
import { openQueue } from "../../../queue/chain/snapshot.ts";
import { isOwn, isSameOrigin } from "../../../clone/outbox/matching.ts";
import type { SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import {
  type Context,
  derive,
  openReportingOrigin,
  originUrlOrNull,
  stateFlags,
} from "../../call/context.ts";
import { cloneHere, type LandingSession } from "../../call/session.ts";
import { cloneOf, dropCommand } from "./record-clone.ts";
import { withDefaultBranch } from "../../call/default-branch.ts";

/**
 * Runs `work` on the record's queue. Uses this call's remote if it points to the record's origin, and otherwise a
 * remote of the clone that made the record. `records` lists all pending records, for {@link tokenScope}.
 */
export async function withRecordOrigin<T>(
  context: Context,
  record: SubmissionRecord,
  records: readonly SubmissionRecord[],
  work: (session: LandingSession) => Promise<T>,
): Promise<T> {
  const { repository, close } = cloneOf(context, record);
  try {
    const isTokenFor = await tokenScope(context, record, records);
    let isOpen = false;
    const by = async (origin: Promise<Origin>) => {
      isOpen = false;
      return await inSession(context, record, repository, await origin, (session) => {
        isOpen = true;
        return work(session);
      });
    };
    const byItsClone = () => by(originOf(context, { repository, isTokenFor }, record));
    if (!await isCurrentOrigin(context, record)) return await byItsClone();
    const here = context.repositoryOrNull();
    try {
      return await by(openReportingOrigin(context.remote, { repository: here }, context.progress));
    } catch (error) {
      context.signal.throwIfAborted();
      if (repository === here && record.remote === context.remote) throw error;
      if (isOpen && !isAgentqError(error, "auth-required", "object-missing")) throw error;
      // The record's own remote may have the login, proxy or promisor that this run's lacks.
      return await byItsClone().catch((again) => {
        throw isOpen && !isAgentqError(again, "auth-required") ? again : error;
      });
    }
  } finally {
    close();
  }
}

/** Like {@link withRecordOrigin}, for work that needs no commit. Uses the URL if the clone or remote is gone. */
export async function withRecordUrl<T>(
  context: Context,
  record: SubmissionRecord,
  records: readonly SubmissionRecord[],
  work: (session: Pick<LandingSession, "queue" | "snapshot">) => Promise<T>,
): Promise<T> {
  try {
    return await withRecordOrigin(context, record, records, work);
  } catch (error) {
    const gone = [
      "not-a-repository",
      "object-missing",
      "remote-unknown",
      "origin-not-found",
    ] as const;
    if (!isAgentqError(error, ...gone)) throw error;
  }
  const repository = context.repositoryOrNull();
  const isTokenFor = await tokenScope(context, record, records);
  const remote = await isCurrentOrigin(context, record) ? context.remote : record.url;
  const origin = await openReportingOrigin(remote, { repository, isTokenFor }, context.progress);
  return await inSession(context, record, null, origin, work);
}

async function isCurrentOrigin(context: Context, record: SubmissionRecord): Promise<boolean> {
  const url = await originUrlOrNull(context);
  return url !== null && isSameOrigin(url, record.url);
}

/** Works on the record's queue, and closes the origin. @param clone the one that made the record */
async function inSession<T>(
  context: Context,
  { remote, namespace, branch, url }: SubmissionRecord,
  clone: Repository | null,
  connected: Origin,
  work: (session: LandingSession) => Promise<T>,
): Promise<T> {
  const submitter = derive(context, {
    branch,
    remote,
    namespace,
    repositoryOrNull: () => clone,
    needsTip: "in-clone",
  });
  const origin = withDefaultBranch(submitter, connected);
  try {
    const opened = await openQueue(origin, { namespace, branch, signal: context.signal });
    return await work({ origin, ...opened, lastTip: () => opened.snapshot.tip });
  } catch (error) {
    throw origin.tokenWithheld ? withTokenHint(context, url, error) : error;
  } finally {
    origin.close();
  }
}

/** Opens the record's remote, or any other remote of the clone that points to the record's URL. */
async function originOf(
  context: Context,
  options: OriginOptions & { readonly repository: Repository },
  record: SubmissionRecord,
): Promise<Origin> {
  const { url, submission } = record;
  const names = options.repository.config.subsections("remote");
  // A relative path was relative to the submitting worktree, so use the absolute path in `url`.
  const isPath = url.startsWith("/") && !names.includes(record.remote) &&
    (/\/|^\.\.?$/.test(record.remote) || url.endsWith(`/${record.remote}`));
  const remote = isPath ? url : record.remote;
  const leadsElsewhere: string[] = [];
  for (const name of new Set([remote, ...names])) {
    const origin = await openReportingOrigin(name, options, context.progress).catch(
      (error) => {
        if (name === remote && !isAgentqError(error, "remote-unknown")) throw error;
        return null;
      },
    );
    if (origin === null) continue;
    if (isSameOrigin(origin.url, url)) return origin;
    origin.close();
    if (name === remote) leadsElsewhere.push(`remote ${remote} is ${origin.url} now`);
  }
  throw new AgentqError(
    "origin-not-found",
    `${leadsElsewhere[0] ?? `no remote has that URL any more`}; the submission was made for ${url}`,
    {
      hint: "To use the remote's new URL, submit the commit again and withdraw this submission: " +
        dropCommand(context, record),
      details: { submission, url },
    },
  );
}

/** Returns a predicate for the URLs that may receive `AGENTQ_TOKEN` when `record` is delivered. */
async function tokenScope(
  context: Context,
  record: SubmissionRecord,
  records: readonly SubmissionRecord[],
): Promise<(url: string) => boolean> {
  const isInClone = context.repositoryOrNull() !== null;
  if (isInClone && isOwn(record, cloneHere(context))) return () => true;
  // A URL identifies its server even if it cannot be opened.
  const named = await originUrlOrNull(context) ??
    (/[/:]/.test(context.remote) ? context.remote : null);
  const pending = isInClone ? [] : records.filter(({ ticket }) => ticket === null);
  const servers = new Set((named === null ? pending.map(({ url }) => url) : [named]).map(serverOf));
  servers.delete(null);
  return (url) => servers.size === 1 && servers.has(serverOf(url));
}

/** Explains an error that the withheld token may have caused: servers also hide what is private behind a 404. */
function withTokenHint(context: Context, url: string, error: unknown): unknown {
  if (!(error instanceof AgentqError)) return error;
  const { code, message, details, retryable } = error;
  const isDenied = ["auth-required", "origin-not-found", "lfs-upload-failed"].includes(code) ||
    details?.status === 403;
  if (!isDenied) return error;
  const why = `AGENTQ_TOKEN was not sent: this run does not name that server with --remote.`;
  return new AgentqError(code, `${message} ${why}`, {
    cause: error,
    hint: "With that server's token in AGENTQ_TOKEN, run: " +
      spell("flush", { remote: url }, stateFlags(context)),
    retryable,
    ...(details && { details }),
  });
}
