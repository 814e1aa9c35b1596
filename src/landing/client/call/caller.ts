/** The flags of a call that the commands which it suggests keep. */
import { type Flags, KEPT_FLAGS } from "../../../advice/command.ts";
import { redactUrl } from "../../../git/transport/remote.ts";
import type { Context } from "./context.ts";

/** The flags that select the context's queue. */
export function queueFlagsOf(
  { remote, defaultRemote, branch, namespace }: Pick<
    Context,
    "remote" | "defaultRemote" | "branch" | "namespace"
  >,
): Flags {
  return { remote: remote === defaultRemote ? null : redactUrl(remote), branch, namespace };
}

/** @param options what was passed to the client's method */
export function flagsOfCall(context: Context, options: object): Flags {
  const given = options as Flags;
  return {
    ...Object.fromEntries(KEPT_FLAGS.submit.map((name) => [name, given[name]])),
    ...queueFlagsOf(context),
    // The `--repo` of an MCP server says nothing about a call for another worktree.
    ...(given.repo !== undefined && { repo: null }),
  };
}
