/** The origin and the queue that a recorded submission is for. */
import { AgentqError, isAgentqError } from "../src/errors.ts";
import type { Repository } from "../src/git/repository.ts";
import type { Origin } from "../src/git/types.ts";
import { openQueue } from "../src/landing/snapshot.ts";
import type { SubmissionRecord } from "../src/landing/submissions.ts";
import { isSameOrigin } from "../src/landing/submit-request.ts";
import { cloneOf, dropCommand } from "./clone-of-record.ts";
import type { Context } from "./context.ts";
import type { LandingSession } from "./landing.ts";
import { openTellingOrigin } from "./slow-origin.ts";

/** Each submission goes to the remote that it was made for, by the clone it was made in. */
export async function atItsOrigin<T>(
  context: Context,
  record: SubmissionRecord,
  work: (session: LandingSession) => Promise<T>,
): Promise<T> {
  const { repository, close } = cloneOf(context, record);
  let origin: Origin | null = null;
  try {
    origin = await originOf(context, repository, record);
    const { queue, snapshot } = await openQueue(origin, {
      namespace: record.namespace,
      branch: record.branch,
      signal: context.signal,
    });
    return await work({ origin, queue, snapshot });
  } finally {
    origin?.close();
    close();
  }
}

/** The same for what needs no commit: where clone or remote are gone, by the url alone. */
export async function atItsUrl<T>(
  context: Context,
  record: SubmissionRecord,
  work: (session: Pick<LandingSession, "queue" | "snapshot">) => Promise<T>,
): Promise<T> {
  try {
    return await atItsOrigin(context, record, work);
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
  const options = repository ? { repository } : {};
  const origin = await openTellingOrigin(record.url, options, context.progress);
  try {
    const { namespace, branch } = record;
    return await work(await openQueue(origin, { namespace, branch, signal: context.signal }));
  } finally {
    origin.close();
  }
}

/** The remote of that name, or another of the clone's that leads where that one led. */
async function originOf(
  context: Context,
  repository: Repository,
  record: SubmissionRecord,
): Promise<Origin> {
  const { remote, url, submission } = record;
  const leadsElsewhere: string[] = [];
  for (const name of new Set([remote, ...repository.config.subsections("remote")])) {
    const origin = await openTellingOrigin(name, { repository }, context.progress).catch(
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
    `${leadsElsewhere[0] ?? `no remote leads there any more`}; the submission was made for ${url}`,
    {
      hint:
        "Submit the commit again to send it where the remote leads now, and take this one back: " +
        dropCommand(context, record),
      details: { submission, url },
    },
  );
}
