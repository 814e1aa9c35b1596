/** Recognises the errors of an origin that may end by themselves. A refusal keeps its code, which is not retryable. */
import { type AgentqError, isAgentqError } from "../../../errors.ts";
import { saysTryLater } from "../../../git/transport/protocol/temporary.ts";

/** A transient error of the server or the network. */
export function isOfConnection(error: unknown): error is AgentqError {
  const codes = ["origin-unreachable", "origin-timeout", "server-error", "protocol-error"] as const;
  return isAgentqError(error, ...codes) && error.retryable;
}

/** Whether the origin has refused a request, and has said that it will accept it later. */
export function isRefusedForNow(error: unknown): error is AgentqError {
  return saysTryLater(error);
}

/**
 * Whether an HTTP login has failed, as it does between a token's expiry and its successor. The host's API is
 * another service than git, so it must have accepted a login before.
 */
export function mayBeBetweenTokens(error: unknown): error is AgentqError {
  if (!isAgentqError(error, "auth-required")) return false;
  const { status, ofApi, wasAccepted } = error.details ?? {};
  return status !== undefined && (ofApi === undefined || wasAccepted === true);
}

export const mayPass = (error: unknown): error is AgentqError =>
  isRefusedForNow(error) || mayBeBetweenTokens(error);
