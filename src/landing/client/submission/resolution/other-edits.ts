/** Keeps other work out of a resolution. If the original landed instead, the task would be done without that work. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import { asBuffer } from "../../../../git/objects/oid.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { isRegular } from "../../../../merge/entry.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import type { Resolving } from "../../../clone/working-copy/switch/notes.ts";
import type { Admission } from "../admit/types.ts";
import { hasRepair, newRivalsIn, rivalsIn } from "../../../clone/tasks/alternatives.ts";
import { lazily } from "../../call/lazily.ts";
import { mayLand } from "./rivals.ts";

/**
 * Null if only the conflicts or the colliding lines were edited, or if the other tickets have landed.
 * @param original the task's own commit
 */
export async function objectionToOtherEdits(
  { context, session }: Admission,
  resolving: Resolving,
  original: Oid,
  candidate: Oid,
): Promise<AgentqError | null> {
  const { objects } = context.repository();
  const { tree } = summaryOf(objects, candidate);
  const isRepair = hasRepair(newRivalsIn(resolving.after));
  let paths = editedElsewhere(objects, resolving, tree);
  if (isRepair) {
    const { explainedPaths } = await import("./repair-edits.ts");
    const explained = await lazily(
      context,
      () => explainedPaths(objects, resolving, original, tree),
    );
    paths = paths.filter((path) => !explained.includes(path));
  }
  if (paths.length === 0) return null;
  const [kind, place] = isRepair ? ["repair", "colliding lines"] : ["resolution", "conflicts"];
  // A wait for the last ticket covers the others.
  for (const { ticket } of rivalsIn(resolving.after).sort((a, b) => b.ticket - a.ticket)) {
    const result = session &&
      await findResult(session.queue, session.snapshot, ticket, context.signal);
    if (result?.message.landed) continue;
    const hint = session && !await mayLand(context, session, ticket)
      ? `That task was ${
        result ? "refused" : "cancelled"
      }. To go back, and keep your edits under a backup ref, run ${
        spell("reopen", { abort: true })
      }`
      : `If the ${kind} needs those edits, run: ${spell("wait", ticket)} && ${spell("submit")}\n` +
        "Otherwise undo them, submit again, and make them a task of their own.";
    return new AgentqError(
      "resolution-refused",
      `nothing was queued: your edits outside the ${place}, in ${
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
