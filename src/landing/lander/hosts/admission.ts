/** Applies the host's rules to tickets, and chooses how each ticket's pull request becomes "merged". */
import { type Advice, advice } from "../../../advice/text.ts";
import { command } from "../../../advice/command.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import { refusalOf } from "../../settings/refusal.ts";
import type { Refusal } from "../workspace/workspace.ts";
import { hasLabel, oneLine, type PullRequest, takesOnlyApproved } from "./host.ts";
import { readHeads } from "./stage-refs.ts";
import type { Target } from "./target.ts";
import { shortOid } from "../../../git/objects/oid.ts";

export const PULL_REFUSED = "pull request refused";
/** How the report starts if the label that queued a ticket was removed. */
export const WITHDRAWN = "The ticket was withdrawn";
const CACHE_MS = 120_000;

/** A refusal, a pull request on whose own branch the ticket is staged, or null for an ordinary ticket. */
export type Route = Refusal | { readonly verdict: "in-place"; readonly pull: PullRequest } | null;

export interface Admission {
  route(ticket: TicketEntry, fresh: boolean, signal: AbortSignal): Promise<Route>;
  refuse(ticket: TicketEntry, report: string): void;
  forget(ticket: TicketEntry): void;
  /** Forgets the admitted tickets, so that their pull requests are read again. */
  expire(): void;
}

const refusal = (report: string | Advice): Refusal => refusalOf(PULL_REFUSED, report);

/** Why a pull request cannot land on `branch`, whatever its commits and reviews are. */
export function whyUnusable(pull: PullRequest | null, branch: string): string | null {
  if (pull === null) return "does not exist, or the token cannot read it";
  if (pull.state !== "open") return `is already ${pull.state}`;
  if (pull.base !== branch) return `is for ${oneLine(pull.base)}, not for ${branch}`;
  return pull.isDraft ? "is a draft" : null;
}

export function createAdmission(target: Target): Admission {
  const { host, queue, config, clock } = target;
  const branch = queue.names.branchName;
  const cache = new Map<string, { route: Route; expires: number }>();

  async function withoutPull(fresh: boolean, signal: AbortSignal): Promise<Route> {
    const isBlocked = async (isFresh: boolean) =>
      takesOnlyApproved(await target.rules(signal, isFresh));
    if (config.hosted === null || !await isBlocked(fresh)) return null;
    if (!fresh && !await isBlocked(true)) return null;
    return refusal(
      advice`${branch} takes only approved pull requests.\nPush your branch, open a pull request, and run ${
        command("submit", { pr: "NUMBER" })
      } once it is approved.`,
    );
  }

  async function withPull(
    number: number,
    { message }: TicketEntry,
    signal: AbortSignal,
  ): Promise<Route> {
    const { candidate, agentq: { label } = {} } = message;
    const pull = await host.pull(number, signal);
    const unusable = whyUnusable(pull, branch);
    if (pull === null || unusable !== null) return refusal(`Pull request ${number} ${unusable}.`);
    if (label !== undefined && !hasLabel(host.kind, pull, label)) {
      return refusal(
        `${WITHDRAWN}: pull request ${number} no longer has the label "${oneLine(label)}".`,
      );
    }
    const refuse = (text: string | Advice): Refusal =>
      refusal(advice`Pull request ${number} ${text}\n${oneLine(pull.url)}`);
    const again = advice`run ${command("submit", { pr: number })} again.`;
    const { required, missing } = await host.review(number, signal);
    const { head, authored } = await readHeads(queue, pull, signal);
    if (authored !== candidate) {
      return refuse(advice`has changed since it was submitted. To land its new head, ${again}`);
    }
    if (missing !== null && head !== candidate) {
      const why =
        `${missing}. agentq updated it to the commit that would land, and a push can dismiss an approval. ` +
        `That commit, ${shortOid(head!)}, now lands unchanged unless ${branch} moves first.`;
      return refuse(advice`${why} When it is approved, ${again}`);
    }
    if (missing !== null) return refuse(advice`${missing}. When it is approved, ${again}`);
    if (config.hosted === null) return null;

    const { canPush, marksMerged } = await target.rules(signal);
    // A staging pull request would lack the approvals.
    const mustBeInPlace = required && !canPush;
    if (pull.source === null) {
      return mustBeInPlace
        ? refuse("comes from a fork, which agentq cannot update. Merge it on the host.")
        : null;
    }
    const isMarked = marksMerged === "on-request" ||
      marksMerged === "when-reachable" && config.method === "merge";
    return mustBeInPlace || !isMarked ? { verdict: "in-place", pull } : null;
  }

  return {
    async route(ticket, fresh, signal) {
      const now = clock.monotonic();
      for (const [oid, { expires }] of cache) if (expires <= now) cache.delete(oid);
      const cached = cache.get(ticket.oid);
      if (cached && (!fresh || cached.route?.verdict === "refused")) return cached.route;
      const { agentq } = ticket.message;
      const route = agentq?.pr === undefined
        ? await withoutPull(fresh, signal)
        : await withPull(agentq.pr, ticket, signal);
      cache.set(ticket.oid, { route, expires: now + CACHE_MS });
      return route;
    },
    refuse(ticket, report) {
      cache.set(ticket.oid, { route: refusal(report), expires: clock.monotonic() + CACHE_MS });
    },
    forget: (ticket) => void cache.delete(ticket.oid),
    expire() {
      for (const [oid, { route }] of cache) if (route?.verdict !== "refused") cache.delete(oid);
    },
  };
}
