/** How one goes on after a refused merge that wasn't left in progress. */
import type { ResultDocument } from "../src/landing/schemas.ts";
import type { Context } from "./context.ts";
import { printableRemote } from "./landing.ts";

/** What the branch is called after conflict markers and in commands, such as `origin/main`. */
export function upstreamName({ remote }: Context, branch: string): string {
  return `${isName(remote) ? remote : "origin"}/${branch}`;
}

/**
 * Names the commands, when merging the branch is what is asked for.
 * @param afterWarning they answer a warning, and so are said where that is: when quiet, too
 */
export function goOnBy(
  context: Context,
  branch: string,
  document: ResultDocument,
  afterWarning = false,
): void {
  // Without paths it is no conflict: what has no commit in common can't be merged.
  if (document.reason !== "merge refused" || document.files.length === 0) return;
  const commands = mergeCommands(context, branch);
  context.progress[afterWarning ? "remedy" : "line"](
    `to go on, with ${
      document.candidate.slice(0, 12)
    } checked out: ${commands}; settle it so that ` +
      `both sides' changes are in it, git commit, submit again`,
  );
}

/** The commands that merge the origin's branch in this clone. */
export function mergeCommands(context: Context, branch: string): string {
  const remote = printableRemote(context);
  // Names that a shell would take apart are left to whoever types them.
  const [from, to] = [remote, branch].map((name, i) =>
    /^[\w./@:+,=~-]+$/.test(name) && !name.startsWith("-") ? name : ["REMOTE", "BRANCH"][i]!
  ) as [string, string];
  // A clone of a single branch fetches no other by itself.
  const isTracked = context.repositoryOrNull()?.config.getAll(`remote.${context.remote}.fetch`)
    .some((spec) =>
      ["*", branch].some((name) => spec.endsWith(`:refs/remotes/${context.remote}/${name}`))
    );
  // Where the branches part may lie behind what a shallow clone has.
  const fetch = context.repositoryOrNull()?.shallow.size ? "git fetch --unshallow" : "git fetch";
  return isTracked
    ? `${fetch} ${from} && git merge ${from}/${to}`
    : `${fetch} ${from} ${to} && git merge FETCH_HEAD`;
}

/** A remote's name and no url or path. */
const isName = (remote: string): boolean => !/[/:]/.test(remote);
