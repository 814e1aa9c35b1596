/** Offers `scrub` when the origin rejects a ticket for its size. The origin's limit may be lower than the guard's. */
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import { pathText } from "../../../../merge/state.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { documentOfFinding, type Finding } from "../../../clone/guard/findings.ts";
import { scrubCommand } from "../../../clone/enqueue/guard.ts";
import { examineUnlanded } from "../../../clone/enqueue/unlanded-secrets.ts";
import { noteLeftOut } from "../../../clone/working-copy/left-out.ts";
import { destinationOf } from "../admit/guard.ts";
import { ABOUT_SIZE } from "../../../queue/chain/content-refusal.ts";

/** Records the files that the origin has probably rejected, and returns the error with a hint that names them. */
export async function withScrubHint(
  context: Context,
  session: LandingSession,
  { candidate, accepts = [], pr }: SubmitRequest,
  error: unknown,
): Promise<unknown> {
  if (!isAgentqError(error, "push-refused", "push-too-large") || pr !== undefined) return error;
  const { code, message, details, retryable } = error;
  if (code === "push-refused" && !ABOUT_SIZE.test(message)) return error;
  const clone = context.repository();
  let rejected: Finding[];
  try {
    const destination = destinationOf(context, session);
    const examined = await examineUnlanded(clone, candidate, destination, {
      wasRejected: () => true,
    });
    const large = examined.findings.filter(({ category, blob }) => category === "size" && blob);
    const named = large.filter(({ path, blob }) =>
      message.includes(pathText(path!)) || message.includes(blob!)
    );
    const sizeOf = ({ blob }: Finding): number => clone.objects.stat(blob!).size;
    rejected = named.length > 0 ? named : large.sort((a, b) => sizeOf(b) - sizeOf(a)).slice(0, 1);
    noteLeftOut(clone.gitDir, rejected.flatMap(({ paths }) => paths));
  } catch (failure) {
    if (isAgentqError(failure)) return error;
    throw failure;
  }
  if (rejected.length === 0) return error;
  const kept = accepts.filter((id) => !rejected.some((finding) => finding.id === id));
  const command = scrubCommand(clone, candidate, kept);
  const files = listPaths(rejected.map(({ path }) => path!));
  const otherwise = code === "push-too-large"
    ? error.hint
    : "If the change needs it, use Git LFS, or ask the origin's administrator to raise the limit.";
  return new AgentqError(code, message, {
    cause: error,
    retryable,
    hint:
      `To take ${files} out of your unlanded commits and keep your files, run: ${command}\n${otherwise}`,
    details: { ...details, findings: rejected.map(documentOfFinding), command },
  });
}
