import { type AgentqError, isAgentqError } from "../../../errors.ts";

/** A transient error of the server or the network. */
export function isOfConnection(error: unknown): error is AgentqError {
  const codes = ["origin-unreachable", "origin-timeout", "server-error", "protocol-error"] as const;
  return isAgentqError(error, ...codes) && error.retryable;
}
