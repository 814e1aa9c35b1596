/** Spells out a suggested command, so that it can be run as it is printed. */
import { shellWord } from "../../platform/process/shell-word.ts";
import type { Queue } from "../chain/snapshot.ts";
import type { Context } from "./context.ts";
import { printableRemote } from "./session.ts";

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
