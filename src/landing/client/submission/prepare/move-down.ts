/**
 * Moves a repair that was made on top of a stack down to its task. The clone is then as if the agent had reopened that
 * task and made the repair there, so an error or a kill leaves nothing half done.
 */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import { tasksOf } from "../../call/tasks.ts";
import { shortIds } from "../../../integrate/earlier-work.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { endOf } from "../../../clone/tasks/holdings.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import { argumentFor, describeTask, labelOf, wordsFor } from "../../../clone/tasks/naming.ts";
import { isHeld, isWhole } from "../../../clone/tasks/relate.ts";
import { moveRepair } from "../../../clone/working-copy/rebuild/restack.ts";
import { lazily } from "../../call/lazily.ts";
import type { Stack } from "../admit/stack.ts";
import type { Admission } from "../admit/types.ts";
import { moveWorktree } from "../requeue.ts";
import { describeCandidate } from "./candidate.ts";

/** Returns the request for the moved repair. @throws `earlier-work` with nothing changed */
export async function moveDown(
  { context, session }: Admission,
  request: SubmitRequest,
  { tasks, related, fresh, upstream: tip }: Stack,
): Promise<SubmitRequest> {
  const store = tasksOf(context);
  const { clone } = store;
  const line = related.filter(isHeld).slice(related.findIndex((one) => one.relation === "repair"));
  const [repaired, above] = [line[0]!, line.slice(1)];
  const { name } = repaired.task;
  const names = above.map(({ task }) => labelOf(task)).join(", ");
  const ends = { top: endOf(above.at(-1)!), onto: endOf(repaired) };
  const canMove = session !== null && tip !== null && fresh.length > 0 && line.every(isWhole);
  const moved = canMove &&
    await lazily(
      context,
      () => moveRepair({ clone, tasks, tip, signal: context.signal }, fresh, ends),
    );
  if (!moved) {
    const reopen = spell("reopen", ...wordsFor(repaired.task));
    const include = spell("submit", submitFlags(request, clone.head().oid), {
      replace: argumentFor(repaired.task),
      include: shortIds(union(request.includes, above.map(endOf))),
    });
    throw new AgentqError(
      "earlier-work",
      `nothing was queued: this change repairs ${
        describeTask(repaired.task)
      }, but cannot be moved below ${names}` +
        (session === null ? " while the origin is unreachable" : ""),
      {
        hint: `To repair ${
          labelOf(repaired.task)
        } by itself, run: ${reopen}\nTo land these tasks as one, run: ${include}`,
        details: { task: name, reopen, include },
      },
    );
  }

  // The tasks above are replayed from their records, and the agent may have rewritten them.
  for (const [index, one] of above.entries()) {
    await store.record(one.task.name, {
      kind: "restacked",
      parent: line[index]!.task.name,
      base: endOf(line[index]!),
      head: endOf(one),
      commits: one.commits,
    });
  }
  const worktree = request.worktree ?? null;
  await store.record(name, { kind: "reopened", at: moved, worktree, by: "submit" });
  await moveWorktree(context, request.candidate, moved);
  context.progress.line(`moved the repair of ${labelOf(repaired.task)} below ${names}`);
  return { ...request, ...describeCandidate(clone, moved) };
}
