/** The hosted branch that tickets land on, as the parts of hosted-branch.ts share it. */
import { AgentqError } from "../../../errors.ts";
import type { ObjectReader, Oid, RefUpdate } from "../../../git/types.ts";
import type { Clock } from "../../../platform/clock.ts";
import { withCommits } from "../../queue/chain/chain-commit.ts";
import { pushRefused } from "../../queue/chain/push.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import type { Workspace } from "../workspace/workspace.ts";
import type { BranchRules, Host } from "./host.ts";

export interface Target {
  readonly host: Host;
  readonly queue: Queue;
  readonly config: BranchConfig;
  readonly history: Pick<Workspace, "contains" | "reading" | "withLazyFetch">;
  readonly clock: Clock;
  /** The host's rules, which may be a few minutes old unless `fresh` is set. */
  rules(signal: AbortSignal, fresh?: boolean): Promise<BranchRules>;
  warn(text: string): void;
  onProgress?(text: string): void;
}

export async function readTip({ queue }: Target, signal: AbortSignal): Promise<Oid | null> {
  const { branch } = queue.names;
  return (await queue.origin.refs([branch], signal)).refs.get(branch) ?? null;
}

export async function hasLanded(
  target: Target,
  commit: Oid,
  signal: AbortSignal,
): Promise<boolean> {
  const tip = await readTip(target, signal);
  return tip === commit || tip !== null && await target.history.contains(tip, commit, signal);
}

/**
 * Moves refs under a lease. Returns false if one of them had another value.
 * @throws `push-refused`, or a retryable error if the outcome is unknown
 */
export async function moveRefs(
  { queue }: Pick<Target, "queue">,
  updates: readonly RefUpdate[],
  signal: AbortSignal,
  objects: ObjectReader = withCommits([]),
  remoteHas: readonly Oid[] = [],
): Promise<boolean> {
  const outcome = await queue.origin.push(updates, objects, { remoteHas, signal });
  if (outcome.status === "refused") throw pushRefused(queue, outcome, updates.length);
  if (outcome.status !== "unknown") return outcome.status === "won";
  const message = `the origin did not confirm a push to ${updates[0]!.ref}: ${outcome.message}`;
  throw new AgentqError("origin-unreachable", message, { cause: outcome.cause });
}

/**
 * The pause in milliseconds after the `round`th look at something, which took `requests` requests. Early looks
 * come quickly, and later ones take about 8 requests a minute.
 */
export const pauseAfter = (round: number, requests = 1): number =>
  Math.min(round, 8) * Math.max(requests, 1) * 1000;
