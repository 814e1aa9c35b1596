/** Stops settings that would send every agent to a missing branch, or to another one by omission or by a merge. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, orElse } from "../../../../errors.ts";
import { mergeBases } from "../../../../git/history/history.ts";
import type { Oid } from "../../../../git/types.ts";
import { settingInClone } from "../../../clone/working-copy/last-seen-default.ts";
import { lastSeenTip } from "../../../clone/working-copy/switch/lines.ts";
import { CONFIG_FILE } from "../../../settings/branch-config.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";

/** Null unless the candidate names another branch than its base does. So other submits make no request. */
export async function objectionToMissingBranch(
  context: Context,
  { origin, queue, snapshot: { tip } }: LandingSession,
  candidate: Oid,
): Promise<AgentqError | null> {
  const clone = context.repository();
  const branch = settingInClone(clone, candidate)?.branch;
  const { branch: usual, head, withSettings } = queue.defaultBranch!;
  const isFirstOnHead = queue.names.branchName === head && !withSettings?.includes(head);
  if (branch === null && isFirstOnHead && usual !== head) return wouldMoveTeam(usual, head);
  if (!branch || branch === queue.names.branchName) return null;
  if (branch === usual) return null;
  const [base = tip] = tip && clone.objects.has(tip)
    ? orElse([], () => mergeBases(clone.objects, tip, candidate))
    : [];
  if (settingInClone(clone, base)?.branch === branch) return null;
  const ref = `refs/heads/${branch}`;
  const named = (await origin.refs([ref], context.signal)).refs.get(ref);
  if (named !== undefined) {
    // The commit that the candidate shares with that branch shows where the setting came from.
    const known = clone.objects.has(named) ? named : lastSeenTip(clone, context.remote, branch);
    const shared = known ? orElse([], () => mergeBases(clone.objects, known, candidate)) : [];
    const isMerged = shared.some((oid) => settingInClone(clone, oid)?.branch === branch);
    const decides = [usual, head].includes(queue.names.branchName);
    return isMerged && decides ? wouldTakeTeamAlong(usual, branch, queue.names.branchName) : null;
  }
  return new AgentqError(
    "branch-unknown",
    `nothing was queued: ${CONFIG_FILE} names the branch ${branch}, which the origin lacks`,
    {
      hint: `Correct "branch" there, or ask the user to create that branch first.`,
      details: { branch },
    },
  );
}

function wouldMoveTeam(usual: string, head: string): AgentqError {
  const hint = [
    `Add "branch": ${JSON.stringify(usual)} there, and submit again.`,
    `Only if the user wants the team to move, add "branch": ${JSON.stringify(head)} instead.`,
  ].join("\n");
  return new AgentqError(
    "config-invalid",
    `nothing was queued: this ${CONFIG_FILE} names no branch, so it would move the team from ${usual} to ${head}`,
    { hint, details: { branch: head } },
  );
}

function wouldTakeTeamAlong(usual: string, branch: string, target: string): AgentqError {
  const hint = [
    `Set "branch" there to ${JSON.stringify(usual)}, commit that, and submit again.`,
    `Only if the user wants the team to move, first land that one setting by itself, after ${
      spell("start", { branch: target })
    }`,
  ].join("\n");
  return new AgentqError(
    "config-invalid",
    `nothing was queued: the ${CONFIG_FILE} that comes from ${branch} would move the team from ${usual} to ${branch}`,
    { hint, details: { branch } },
  );
}
