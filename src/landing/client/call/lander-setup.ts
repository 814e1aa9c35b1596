/** Sets up a call to land tickets: the lander's options and its workspace. */
import type * as z from "zod/mini";
import { join } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { directoryId } from "../../../platform/fs/mount.ts";
import { hash } from "../../../platform/hash.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import type { ElectionOptions } from "../../lander/loop/lander-options.ts";
import { landerLiveness } from "../../queue/lease/lander-liveness.ts";
import { isOwn } from "../../clone/outbox/matching.ts";
import { openOutbox } from "../../clone/outbox/submissions.ts";
import { participantId } from "../../clone/enqueue/participant.ts";
import type { CloneWorkspaceOptions } from "../../lander/workspace/clone-workspace.ts";
import type { OpenHost } from "../../lander/workspace/hosted.ts";
import type { Workspace } from "../../lander/workspace/workspace.ts";
import { startCheckpoint } from "./checkpoint.ts";
import type { Context } from "./context.ts";
import type { landerOptions } from "./options.ts";
import { type LandingSession, recentRepository, stateOrNull } from "./session.ts";

type LanderOptions =
  & z.output<typeof landerOptions>
  & {
    attempts?: number;
    noDetach: boolean;
    /** Names a commit of the clone that the origin may not have yet. */
    unpushed?: () => Promise<Oid | null>;
  }
  & Pick<CloneWorkspaceOptions, "submitterOf">;

/** Translates a call's options into the lander's. */
export function landerOptionsOf(
  context: Context,
  options: LanderOptions,
  session: LandingSession,
  me = participantId(),
): ElectionOptions {
  let opened: Promise<Workspace> | undefined;
  return {
    clock: systemClock,
    me,
    ttl: options.leaseTtl * 1000,
    poll: (options.poll ?? 1) * 1000,
    adaptivePoll: options.poll === undefined,
    attempts: options.attempts ?? 3,
    workshop: () =>
      opened ??= openWorkspace(context, options, session).catch((error) => {
        // Opening contacts the origin and may fail temporarily, so do not cache the failure.
        opened = undefined;
        throw error;
      }),
    signal: context.signal,
    ...livenessOf(context, session.queue),
    onCheckpointDue: () => startCheckpoint(context, session.queue, { mayPostpone: true }),
    onProgress: (text, shown = text) => context.progress.update(shown),
    onWarning: context.progress.warn,
  };
}

/** Tracks whether the queue's landers on this machine are alive. Empty if there is no state directory. */
export function livenessOf(
  context: Context,
  { origin, names }: Queue,
): Pick<ElectionOptions, "signs"> {
  const name = hash("sha256", [origin.url, names.lock].join("\0")).slice(0, 16);
  try {
    return { signs: landerLiveness(join(context.stateDirectory, "landers", name)) };
  } catch {
    return {};
  }
}

async function openWorkspace(
  context: Context,
  options: LanderOptions,
  session: LandingSession,
): Promise<Workspace> {
  const { createCloneWorkspace } = await import("../../lander/workspace/clone-workspace.ts");
  const decoder = new TextDecoder();
  const unpushed = await options.unpushed?.() ?? null;
  const shallow = await session.origin.shallow?.(context.signal);
  const repository = await recentRepository(context, session.origin, shallow);
  const origin = await withUnpushed(context, session, repository, unpushed);
  const workspace: Workspace = createCloneWorkspace(origin, repository, {
    openHost: hostOpener(context, session.queue, () => workspace),
    noTicketCommands: options.noTicketCommands,
    jobs: options.jobs,
    detach: !options.noDetach,
    queue: session.queue.names.lock,
    onOutput: (chunk, label) =>
      context.progress.stream(decoder.decode(chunk, { stream: true }), label),
    onNote: (text) => context.progress.line(text),
    onWarning: (text) => context.progress.warn(text),
    isSubmittedHere: (ticket) => isSubmittedHere(context, ticket),
    isSubmittedOnSite: async (ticket) => (await submissionsOf(context, ticket)).length > 0,
    submitterOf: options.submitterOf,
    state: stateOrNull(context),
    isDefaultState: context.isDefaultState,
    place: {
      clone: context.repositoryOrNull(),
      remote: context.remote,
      branch: session.queue.names.branchName,
      isDefault: session.queue.isDefault === true,
    },
  });
  return workspace;
}

/** Gives a private repository the candidate. */
async function withUnpushed(
  context: Context,
  { origin, snapshot: { tip } }: LandingSession,
  repository: Repository,
  candidate: Oid | null,
): Promise<Origin> {
  const clone = context.repositoryOrNull();
  if (candidate === null || clone === null || repository === clone) return origin;
  const { copyUnpushed } = await import("../../setup/init/unpushed.ts");
  return await copyUnpushed(origin, repository, { clone, candidate, tip }, context.signal);
}

function hostOpener(context: Context, queue: Queue, workspace: () => Workspace): OpenHost {
  return async (config, signal) => {
    const { connectHost } = await import("../../lander/hosts/connect.ts");
    const { openHostedBranch } = await import("../../lander/hosts/hosted-branch.ts");
    const host = await connectHost(context, queue.names.branchName, config.hosted?.host);
    const { warn, line: onProgress } = context.progress;
    const history = workspace();
    return await openHostedBranch(
      { host, queue, config, history, clock: systemClock, warn, onProgress },
      signal,
    );
  };
}

/** Whether a ticket came from this clone. */
async function isSubmittedHere(context: Context, ticket: TicketEntry): Promise<boolean> {
  const repository = context.repositoryOrNull()?.commonDir;
  if (repository === undefined) return false;
  const place = { repository, clone: directoryId(repository) };
  return (await submissionsOf(context, ticket)).some((one) => isOwn(one, place));
}

/** The records of a ticket in the state directory. A submission stays recorded until its ticket has a result. */
async function submissionsOf(context: Context, { message }: TicketEntry) {
  try {
    const submissions = await openOutbox(context.stateDirectory);
    const records = await submissions?.list({ candidate: message.candidate }) ?? [];
    return records.filter((one) => one.submission === message.agentq?.submission);
  } catch (error) {
    // Landing must work even if the state directory is unusable.
    if (isAgentqError(error)) return [];
    throw error;
  }
}
