/** A task never goes backwards: unless the agent names or amends it, no ticket takes its files to an earlier state. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, orElse } from "../../../../errors.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { shortIds } from "../../../integrate/earlier-work.ts";
import { recordedIn } from "../../../integrate/provenance/headers.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { outdatedCommits } from "../../../clone/tasks/copies.ts";
import { endOf, isMerge } from "../../../clone/tasks/holdings.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import { argumentFor, describeTask, fieldsFor, wordsFor } from "../../../clone/tasks/naming.ts";
import { isHeld } from "../../../clone/tasks/relate.ts";
import { heldVersion, placeOfHolding } from "../../../clone/tasks/version.ts";
import type { Related, Stack } from "./stack.ts";

/** @throws `earlier-work` */
export function assertForward(clone: Repository, stack: Stack, request: SubmitRequest): void {
  const { related, tasks, upstream } = stack;
  if (upstream === null) return;
  for (const one of related) {
    const { task, relation, form, state, isNamed } = one;
    if (!["repair", "requeue", "replace"].includes(relation) || isNamed || state === "landed") {
      continue;
    }
    if (request.task === task.id || form === "combined") continue;
    const place = placeOfHolding(related, one, request.candidate);
    const { undone, dropped } = heldVersion(clone, tasks, task, place, upstream);
    // A rebuild drops only what the agent has set aside, or what was removed from the branch.
    let missing = form !== "rebuilt" ? dropped : [];
    if (missing.length > 0 && form === "rebased") {
      const source = {
        base: place.base && beforeRebuilds(clone, place.base),
        head: beforeRebuilds(clone, place.head),
      };
      const byRebase = heldVersion(clone, tasks, task, source, upstream).dropped;
      missing = missing.filter((path) => byRebase.includes(path));
    }
    const lost = union(undone, missing);
    if (lost.length > 0) throw wouldUndo(clone, stack, one, request, lost);
  }
}

/** The commit of which agentq has made this copy. Any other commit stands for itself. */
function beforeRebuilds(clone: Repository, commit: Oid): Oid {
  const [source, ...others] = orElse([], () => recordedIn(clone.objects, commit).sources);
  const isCopy = source !== undefined && others.length === 0 && clone.objects.has(source);
  return isCopy ? beforeRebuilds(clone, source) : commit;
}

function wouldUndo(
  clone: Repository,
  stack: Stack,
  one: Related,
  request: SubmitRequest,
  paths: readonly string[],
): AgentqError {
  const { task } = one;
  const flags = submitFlags(request, clone.head().oid);
  const copies = outdatedCommits(clone, stack.tasks, request.candidate, stack.upstream!);
  const hasOtherWork = stack.commits.some((oid) => !copies.includes(oid) && !isMerge(clone, oid));
  const next = hasOtherWork
    ? spell("submit", flags, { candidate: null })
    : spell("wait", { branch: null });
  const command = copies.length > 0
    ? `${spell("sync", { setAside: shortIds(copies) })} && ${next}`
    : spell("reopen", ...wordsFor(task));
  const accept = isHeld(one)
    ? spell("submit", flags, { replace: argumentFor(task) }, { candidate: shortOid(endOf(one)) })
    : spell("abandon", { keepAbove: true }, ...wordsFor(task));
  return new AgentqError(
    "earlier-work",
    `nothing was queued, because this would undo the changes of ${describeTask(task)} to ${
      listPaths(paths)
    }`,
    {
      hint:
        `To keep that task as you last submitted it, run ${command}\nTo give those changes up, run ${accept}`,
      details: { ...fieldsFor(task), command },
    },
  );
}
