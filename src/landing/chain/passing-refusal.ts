/** Recognises the refusals of an origin that may end by themselves. They keep their codes, which are not retryable. */
import { type AgentqError, isAgentqError } from "../../errors.ts";

/** Only a whole sentence at the end of a line counts, because a hook may quote a file or a commit message. */
const TRY_LATER =
  /(^|[.!] +|, +(?=please))(please )?try again (later|shortly|in a (moment|few \w+))[.!]?$/i;
const MAINTENANCE = /\bGitLab instance is currently in \(read-only\) maintenance mode\.?$/;

/** Whether the origin has refused a request, and has said that it will accept it later. */
export function isRefusedForNow(error: unknown): error is AgentqError {
  if (!isAgentqError(error, "push-refused", "forbidden")) return false;
  return String(error.details?.remoteOutput ?? "").split("\n")
    .map((line) => line.replace(/^remote: /, "").trim())
    .some((line) => TRY_LATER.test(line) || MAINTENANCE.test(line));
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
