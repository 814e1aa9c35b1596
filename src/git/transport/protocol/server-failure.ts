/**
 * Recognises a rejection in which the host reports its own failure. Like HTTP 500, it says nothing about the push, and
 * the next one usually works. Only whole reasons and lines count, because a hook may quote a file or a commit message.
 */
import type { PushReport } from "./receive-pack.ts";

/** The name of an HTTP status, as the reason for a ref. */
const REASON =
  /^(5\d\d )?(internal server error|bad gateway|service (temporarily )?unavailable|gateway time-?out)\.?$/i;

const LINES = [
  // GitHub's storage.
  /^fatal error in commit_refs\w*$/,
  // These hosts' own hooks decline a push if their API fails.
  /^GitLab: Internal API (unreachable|error \(5\d\d\))$/,
  /^(Gitea|Forgejo): Internal Server (Connection )?Error$/i,
];

/** Returns the host's words, or null if the rejection may be about the push. */
export function serverFailure({ refused, remoteOutput }: PushReport): string | null {
  const lines = remoteOutput().split("\n").map((line) => line.replace(/^remote: /, "").trim());
  return refused.map(({ reason }) => reason.trim()).find((reason) => REASON.test(reason)) ??
    lines.find((line) => LINES.some((pattern) => pattern.test(line))) ?? null;
}
