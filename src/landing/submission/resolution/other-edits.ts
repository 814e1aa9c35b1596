/** Keeps other work out of a resolution. If the original landed instead, the task would be done without that work. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { listPaths } from "../../../git/paths/path-quote.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { isRegular } from "../../../merge/entry.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { findResult } from "../../chain/early.ts";
import { summaryOf } from "../../integrate/provenance/commits.ts";
import type { Resolving } from "../../working-copy/switch/notes.ts";
import type { Admission } from "../admit/types.ts";

/** Null if only the conflicts were edited, or if the other tickets have landed, so that the original cannot. */
export async function objectionToOtherEdits(
  { context, session }: Admission,
  resolving: Resolving,
  candidate: Oid,
): Promise<AgentqError | null> {
  const { objects } = context.repository();
  const paths = editedElsewhere(objects, resolving, summaryOf(objects, candidate).tree);
  if (paths.length === 0) return null;
  for (const { ticket } of resolving.after.filter(({ original }) => original !== undefined)) {
    const result = session &&
      await findResult(session.queue, session.snapshot, ticket, context.signal);
    if (result?.message.landed) continue;
    const hint = result
      ? `That task was refused. To go back, and keep your edits under a backup ref, run ${
        spell("reopen", { abort: true })
      }`
      : `If the resolution needs those edits, run: ${spell("wait", ticket)} && ${
        spell("submit")
      }\n` +
        "Otherwise undo them, submit again, and make them a task of their own.";
    return new AgentqError(
      "resolution-refused",
      `nothing was queued: your edits outside the conflicts, in ${
        listPaths(paths)
      }, cannot land without the other task`,
      { hint },
    );
  }
  return null;
}

function editedElsewhere(
  objects: ObjectReader,
  { tree, conflicts }: Resolving,
  resolved: Oid,
): string[] {
  const textOf = (blob: Oid): string => asBuffer(objects.read(blob).data).toString("latin1");
  return treePaths(objects).differences(tree, resolved).filter(({ path, left, right }) => {
    const regions = conflicts.find((one) => one.path === path)?.regions;
    if (regions === undefined) return true;
    if (regions.length === 0) return false;
    return !isRegular(right.mode) || !differsOnlyIn(regions, textOf(left.oid), textOf(right.oid));
  }).map(({ path }) => path);
}

/** @param regions ascending ranges of the lines of `marked`, such as `3-7` */
export function differsOnlyIn(
  regions: readonly string[],
  marked: string,
  resolved: string,
): boolean {
  const lines = marked.split(/(?<=\n)/);
  let [line, offset] = [0, 0];
  for (const region of regions) {
    const [first, last = first] = region.split("-").map(Number) as [number, number?];
    const stable = lines.slice(line, first - 1).join("");
    const found = resolved.indexOf(stable, offset);
    if (found < 0 || line === 0 && found > 0) return false;
    [line, offset] = [last, found + stable.length];
  }
  return resolved.slice(offset).endsWith(lines.slice(line).join(""));
}
