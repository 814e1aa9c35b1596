/** Implements the lander's {@link HostedBranch} on a host's API. */
import { isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { HostedBranch } from "../workspace/hosted.ts";
import { createAdmission } from "./admission.ts";
import type { BranchRules } from "./host.ts";
import { assertCanPublish, createPublisher } from "./publisher.ts";
import { createRuns } from "./runs.ts";
import { readHeads } from "./stage-refs.ts";
import type { Target } from "./target.ts";

const RULES_MS = 300_000;
/** Rules of this age still count as fresh, so that the tickets of one batch share a read. */
const FRESH_RULES_MS = 2000;

/** @throws `host-settings`, or an error of the API */
export async function openHostedBranch(
  options: Omit<Target, "rules">,
  signal: AbortSignal,
): Promise<HostedBranch> {
  const { host, queue, config, clock } = options;
  let cached: { rules: BranchRules; at: number } | undefined;
  const target: Target = {
    ...options,
    async rules(signal, fresh) {
      if (!cached || clock.monotonic() - cached.at >= (fresh ? FRESH_RULES_MS : RULES_MS)) {
        cached = { rules: await host.rules(signal), at: clock.monotonic() };
      }
      return cached.rules;
    },
  };
  if (config.hosted) assertCanPublish(queue.names.branchName, await target.rules(signal));
  const admission = createAdmission(target);

  return {
    ...createRuns(target, admission),
    publisher: config.hosted && host.fastForward ? createPublisher(target) : null,
    async admit(ticket, fresh, signal) {
      const route = await admission.route(ticket, fresh, signal);
      return route?.verdict === "in-place" ? "alone" : route;
    },
    async recorded(ticket, { message: { landed, candidate } }, signal) {
      admission.forget(ticket);
      const number = ticket.message.agentq?.pr;
      if (number === undefined || !landed) return;
      const problem = await markMerged(target, number, candidate, landed, signal).catch((error) => {
        if (signal.aborted || !isAgentqError(error)) throw error;
        return error.message;
      });
      if (problem) target.warn(`pull request ${number} has landed but is still open: ${problem}`);
    },
  };
}

/** Returns why the pull request stays open, or null if it is or will be marked as merged. */
async function markMerged(
  { host, queue, config, history, rules }: Target,
  number: number,
  candidate: Oid,
  landed: Oid,
  signal: AbortSignal,
): Promise<string | null> {
  const pull = await host.pull(number, signal);
  if (pull?.state !== "open") return null;
  const { head, authored } = await readHeads(queue, pull, signal);
  if (head !== landed && authored !== candidate) return "it has newer commits";
  const { marksMerged } = await rules(signal);
  const entry = JSON.stringify({ host: host.kind, checks: [] });
  const advice = config.hosted ? "" : `. To land through pull requests, add ${entry} to "verify".`;
  if (marksMerged === "never") return `the merge style "Manually merged" is turned off${advice}`;
  if (marksMerged === "when-reachable") {
    return await history.contains(landed, head!, signal)
      ? null
      : `its commits were rewritten${advice}`;
  }
  await host.markMerged!(number, landed, signal);
  return null;
}
