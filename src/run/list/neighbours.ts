/** A planning tool writes a specification beside its list. Agents work in clones of the branch, which may lack it. */
import { dirname, relative, sep } from "node:path";
import { realPathOrNull } from "../../git/files.ts";
import type { Context } from "../../landing/client/call/context.ts";
import { diff } from "../../landing/clone/working-copy/diff.ts";
import { lastSeenTip } from "../../landing/clone/working-copy/switch/lines.ts";
import { abridged } from "../../platform/format.ts";
import type { RunOptions } from "../base/options.ts";
import type { Ground } from "../base/run.ts";

/** Warns of the files in the list's folder that differ from the branch, unless that is the top of the checkout. */
export async function warnOfNeighbours(
  context: Context,
  { target: { branch } }: Ground,
  options: Pick<RunOptions, "list" | "onProgress">,
): Promise<void> {
  const list = options.list?.source?.name;
  if (list === undefined) return;
  const clone = context.repositoryOrNull();
  const [top, file] = [clone?.workTree && realPathOrNull(clone.workTree), realPathOrNull(list)];
  if (!clone || !top || file === null || !dirname(file).startsWith(top + sep)) return;
  const own = relative(top, file).replaceAll(sep, "/");
  const base = lastSeenTip(clone, context.remote, branch) ?? undefined;
  // A checkout that cannot be compared is no reason to stop a night.
  const changes = await diff(clone, { base, signal: context.signal }).catch(() => null);
  const paths = (changes?.files ?? []).map(({ path }) => path)
    .filter((path) => path !== own && path.startsWith(`${dirname(own)}/`));
  if (paths.length === 0) return;
  const text =
    `the agents work on ${branch}, and so lack your version of these files beside the list: ${
      abridged(paths, 10)
    }`;
  options.onProgress?.({ kind: "warn", text });
}
