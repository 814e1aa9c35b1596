/** Opens a pull request for a revert, on a branch where only approved pull requests land. */
import { commandName } from "../../../../advice/command.ts";
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { commitMessage, readCommit } from "../../../../git/objects/commit.ts";
import type { Oid } from "../../../../git/types.ts";
import { connectHost } from "../../../lander/hosts/connect.ts";
import {
  type Host,
  oneLine,
  type PullRequest,
  takesOnlyApproved,
} from "../../../lander/hosts/host.ts";
import { branchRef } from "../../../lander/hosts/stage-refs.ts";
import { moveRefs } from "../../../lander/hosts/target.ts";
import type { SubmitRequest } from "../../../clone/enqueue/submit-request.ts";
import type { Context } from "../../call/context.ts";
import { guardRequest } from "../../submission/admit/guard.ts";
import type { LandingSession } from "../../call/session.ts";
import { movedToTip, nameOf, type Reverted } from "../../submission/prepare/revert-commit.ts";
import { configOfBranch } from "./checks.ts";

/** The host, if the branch takes only approved pull requests. Where that cannot be read, the lander will find out. */
export async function hostThatNeedsApproval(
  context: Context,
  session: LandingSession,
): Promise<Host | null> {
  const { hosted } = await configOfBranch(context, session);
  if (hosted === null) return null;
  try {
    const host = await connectHost(context, session.queue.names.branchName, hosted.host);
    return takesOnlyApproved(await host.rules(context.signal)) ? host : null;
  } catch (error) {
    if (context.signal.aborted || !isAgentqError(error)) throw error;
    context.progress.warn(`the branch's rules could not be read: ${error.message}`);
    return null;
  }
}

export interface Proposal {
  readonly ticket: Reverted["ticket"];
  /** What `revert` would queue on another branch. */
  readonly request: SubmitRequest;
  /** The commit that restores agentq.json, if that must land first. */
  readonly settings: Oid | null;
}

/**
 * Opens the pull request, or finds that of an earlier call. Nothing has landed then, so the outcome is an error.
 * @throws `push-refused`, `secret-found`, or an error of the API
 */
export async function proposeRevert(
  context: Context,
  session: LandingSession,
  host: Host,
  proposal: Proposal,
): Promise<AgentqError> {
  const { ticket, request, settings } = proposal;
  const { queue } = session;
  const { branchName } = queue.names;
  const prefix = `agentq-revert/${branchName}/${ticket}-${settings ? "settings" : "changes"}-`;
  const original = settings ?? request.candidate;
  const moved = await movedToTip(context, session, original);
  const pull =
    (await host.openPulls(context.signal)).find(({ source }) => source?.startsWith(prefix)) ??
      await open(context, session, host, prefix, { ...request, candidate: moved ?? original });

  const { urgent, allowProtected, drops: drop, accepts: accept } = request;
  const command = spell("submit", { pr: pull.number, urgent, allowProtected, drop, accept });
  const hint = [
    moved === null && `Later changes conflict with it, so first resolve that on ${pull.source}.`,
    `When it is approved, run ${command}`,
    settings !== null &&
    `and then ${spell("revert", ticket)}, which reverts the rest.`,
  ].filter(Boolean).join(" ");
  const what = settings ? `the checks that ${nameOf(ticket)} added` : nameOf(ticket);
  const url = oneLine(pull.url);
  return new AgentqError(
    "approval-needed",
    `nothing is reverted yet, because ${branchName} takes only approved pull requests. ` +
      `Pull request ${pull.number} reverts ${what}: ${url}`,
    { hint, details: { pr: pull.number, url, command } },
  );
}

async function open(
  context: Context,
  session: LandingSession,
  host: Host,
  prefix: string,
  request: SubmitRequest,
): Promise<PullRequest> {
  const { signal } = context;
  const { objects } = context.repository();
  const { candidate } = request;
  await guardRequest(context, session, request, {});
  const source = prefix + candidate.slice(0, 12);
  // If the branch exists, an earlier call has pushed it.
  const updates = [{ ref: branchRef(source), old: null, new: candidate }];
  await moveRefs(session, updates, signal, objects, [session.snapshot.tip!]);
  const [subject] = commitMessage(readCommit(objects, candidate)).split("\n");
  const body = `${commandName("revert")} opened this pull request. When it is approved, ${
    commandName("submit")
  } --pr lands it.`;
  // Hosts limit titles to 255 characters.
  const title = [...oneLine(request.title ?? subject!)].slice(0, 200).join("");
  return await host.openPull(source, title, body, signal);
}
