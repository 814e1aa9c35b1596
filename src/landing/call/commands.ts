/** Spells out a suggested command, so that it can be run as it is printed. */
import { shellWord } from "../../platform/process/shell-word.ts";
import type { Queue } from "../chain/snapshot.ts";
import type { Context } from "./context.ts";
import { printableRemote } from "./session.ts";
import type { SubmitRequest } from "../outbox/request.ts";
import { acceptFlags, requestFlags } from "../submit/guard.ts";

/** `agentq WORDS`, with the flags that select this call's remote and queue. */
export function commandFor(
  context: Context,
  { options = "" }: Pick<Queue, "options">,
  words: string,
): string {
  const remote = context.remote === "origin"
    ? ""
    : ` --remote ${shellWord(printableRemote(context))}`;
  return `agentq ${words}${remote}${options}`;
}

/** The command that submits a request again. */
export function submitCommand(
  context: Context,
  queue: Pick<Queue, "options">,
  request: SubmitRequest,
): string {
  const { candidate, accepts = [] } = request;
  const revision = context.repository().head().oid === candidate ? null : candidate.slice(0, 12);
  const flags = [...requestFlags(request, revision), ...acceptFlags(accepts)].filter(Boolean);
  return commandFor(context, queue, ["submit", ...flags].join(" "));
}
