/** Translates an origin's failures into the errors of a backend. Workers wait out those that are retryable. */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { isRateLimit } from "../../../git/transport/protocol/rate-limit.ts";
import { mayBeAcceptedLater } from "../../../git/transport/protocol/retrying-origin.ts";
import {
  isDeclinedForNow,
  saysTryLater,
  TRY_LATER_HINT,
} from "../../../git/transport/protocol/temporary.ts";
import type { Origin, PushOutcome } from "../../../git/types.ts";
import { USE_REDIS } from "./limits.ts";

/** @param hasAnswered whether the origin has worked before, which proves that its address is right */
export function asBackendError(error: unknown, hasAnswered: boolean): unknown {
  if (!isAgentqError(error)) return error;
  const { code, message, hint, details, retryable } = error;
  const isDown = retryable &&
    ["origin-unreachable", "origin-timeout", "server-error"].includes(code);
  // A disk is unmounted, or a host shows its maintenance page.
  const hasVanished = hasAnswered && ["origin-not-found", "protocol-error"].includes(code);
  if (!isDown && !hasVanished && !isRateLimit(error) && !saysTryLater(error)) return error;
  return new AgentqError("backend-unreachable", message, { cause: error, hint, details });
}

export function refusedPush(
  { url, kind }: Origin,
  ref: string,
  outcome: Extract<PushOutcome, { status: "refused" }>,
): AgentqError {
  const output = outcome.remoteOutput.trim();
  const said = outcome.message.includes(output) ? "" : `\n${output}`;
  const message = `${url} refused a push to ${ref}: ${outcome.message}${said}`;
  if (isDeclinedForNow(outcome)) {
    return new AgentqError("backend-error", message, { hint: TRY_LATER_HINT, retryable: true });
  }
  if (kind !== "file" && mayBeAcceptedLater(outcome)) {
    const hint = "Check the origin's status and its free disk space, then try again.";
    return new AgentqError("backend-error", message, { hint, retryable: true });
  }
  return new AgentqError("backend-denied", message, {
    hint: outcome.hint ??
      "You need the right to push that ref. If the origin accepts only branches, give every client --namespace refs/heads/agentq.",
  });
}

export function tooBusy(url: string, lastAnswer: string): AgentqError {
  return new AgentqError(
    "backend-busy",
    `no push to ${url} succeeded for a minute: ${lastAnswer}`,
    {
      hint:
        `An origin serves about ten workers with jobs of minutes. Run fewer workers, or ${USE_REDIS}.`,
    },
  );
}
