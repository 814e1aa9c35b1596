/** Names the files that a failed hook has changed. A formatter or a generator often exits 1 for that reason alone. */
import { AgentqError } from "../../../errors.ts";
import { listPaths } from "../../../git/paths/path-quote.ts";
import { pathText } from "../../../merge/state.ts";

/** @param selects the paths that the commit is limited to */
export function withHookChanges(
  error: AgentqError,
  paths: readonly string[],
  selects: (path: string) => boolean = () => true,
): AgentqError {
  if (paths.length === 0) return error;
  const unnamed = paths.filter((path) => !selects(path));
  const adding = unnamed.length === 0 ? "" : `, and name ${listPaths(unnamed)} too`;
  return new AgentqError(error.code, `${error.message} The hooks changed ${listPaths(paths)}.`, {
    hint:
      `Review those changes, and fix anything else that the hook reports. Then run the same command again${adding}.`,
    details: { ...error.details, changed: paths.map(pathText) },
  });
}
