/** Warns of the host's rules about commits that a ticket would pass unchecked. */
import { isAgentqError } from "../../../errors.ts";
import { HOSTS } from "../../../git/hosts.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import type { Host } from "../../lander/hosts/host.ts";
import { type Check, check } from "./check.ts";

/** Returns no check if the host has no such rules, or does not show them to this account. */
export async function pushRuleChecks(
  host: Host,
  { method }: BranchConfig,
  signal: AbortSignal,
): Promise<Check[]> {
  const rules = await host.pushRules?.(signal).catch((error) => {
    if (signal.aborted || !isAgentqError(error)) throw error;
  }) ?? [];
  if (rules.length === 0) return [];
  const name = HOSTS[host.kind].name;
  const subject = `${name}'s push rules (${rules.join(", ")})`;
  if (method === "squash") {
    const message = `${subject} apply to each squashed commit, but not to a ticket's upload`;
    return [check("push-rules", "ok", message)];
  }
  return [check(
    "push-rules",
    "warn",
    `${subject} do not apply to submitted commits, and "${method}" can land those unchanged`,
    `Set "method" to "squash" in agentq.json, so that ${name} checks each landing. Or enforce the rules with a required check.`,
  )];
}
