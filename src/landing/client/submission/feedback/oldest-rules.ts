/** Leads the user of a branch without `requires` to `init`. The hint is no part of any document. */
import { commitsBetween } from "../../../../git/history/history.ts";
import { readReflog } from "../../../../git/refs/reflog.ts";
import type { Context } from "../../call/context.ts";
import { wasCreatedByPush } from "../../call/foreign-branch.ts";
import type { LandingSession } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { requirementIn } from "../../../settings/read-requirement.ts";
import { describeOldestRules, howToGetRules } from "../../../settings/rules-advice.ts";
import { orElse } from "../../../clone/tasks/holdings.ts";
import { isOnBranch, lastTicket } from "../../../clone/tasks/task.ts";
import { upstreamOf } from "../admit/clone-view.ts";
import { branchesWith } from "../admit/other-branch.ts";
import { requirementOf } from "../../call/requirement.ts";
import type { Admitted } from "../admit/types.ts";

/** The calls that have printed the hint. */
const told = new WeakSet<Context>();

/** Prints nothing where `init` cannot run, or has run already, here or on the branch that the settings name. */
export async function hintAtOldestRules(context: Context, session: LandingSession): Promise<void> {
  const workTree = context.repositoryOrNull()?.workTree;
  if (!workTree || told.has(context) || session.queue.defaultBranch?.namedBy) return;
  const saved = requirementIn(workTree);
  if (saved?.requires || (await requirementOf(context, session)).requires) return;
  told.add(context);
  const fact = describeOldestRules(session.queue.names.branchName);
  context.progress.line(`hint: ${fact}. ${howToGetRules(saved !== null)}`);
}

/** Whether refused, cancelled or another branch's work rides along, as far as the clone knows. */
export const carriesOtherWork = (admitted: Admitted): boolean =>
  carriesStoppedTask(admitted) || orElse(false, () => carriesOtherBranch(admitted));

function carriesStoppedTask({ admission, task }: Admitted): boolean {
  if (task === null) return false;
  const store = tasksOf(admission.context);
  return [...task.includes, ...task.below.map(({ name }) => name)]
    .flatMap((name) => store.get(name) ?? [])
    .map((carried) => lastTicket(carried))
    .some((last) => last.reason !== null && !last.replaced && !isOnBranch(last));
}

/** A feature branch that this clone has published is its own work. */
function carriesOtherBranch({ admission, request: { candidate, pr } }: Admitted): boolean {
  const clone = admission.context.repository();
  const upstream = upstreamOf(admission);
  if (upstream === null || pr !== undefined) return false;
  return branchesWith(admission, commitsBetween(clone.objects, upstream, candidate))
    .some(({ ref }) => !wasCreatedByPush(readReflog(clone, ref)));
}
