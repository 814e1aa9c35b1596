/**
 * What the hook says of landings that changed the files which the worktree has edited. It makes no request, so it knows
 * the landings of the clone's other worktrees, and those whose results and objects are at hand.
 */
import fs from "node:fs";
import { attempt } from "../../../../errors.ts";
import { eitherOf } from "../../../../git/objects/either-of.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { Oid } from "../../../../git/types.ts";
import { readDeclared } from "../../../clone/inventory/declared.ts";
import { declaredBranch } from "../../../clone/inventory/target.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import { firstTicket } from "../../../clone/tasks/naming.ts";
import { lastTicket, type Task } from "../../../clone/tasks/task.ts";
import { lastSeenTip } from "../../../clone/working-copy/switch/lines.ts";
import type { Context } from "../../call/context.ts";
import { guessedBranch, worktreeName } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import {
  type Change,
  changesOf,
  type Landed,
  MAX_TASKS,
  pathsOfCommits,
  recentLandings,
} from "./changes.ts";
import { editedIn } from "./edited.ts";
import { ofOthers } from "./others.ts";

const MAX_NAMED = 5;
const MAX_REMEMBERED = 4 * MAX_TASKS;

export interface OverlapNotice {
  readonly lines: readonly string[];
  markTold(): void;
}

/**
 * It names no title, because agent programs give the text the authority of an instruction, and others wrote the titles.
 * @param views the queues that the hook has read
 */
export async function overlapNotice(
  context: Context,
  views: readonly QueueView[],
): Promise<OverlapNotice | null> {
  const clone = context.repository();
  const head = clone.head().oid;
  const branch = declaredBranch(readDeclared(clone, context.remote)) ?? guessedBranch(context);
  if (head === null || branch === null) return null;
  const path = `${clone.gitDir}/agentq-overlaps`;
  const told = attempt(() => fs.readFileSync(path, "utf8").split("\n")) ?? [];
  const tasks = tasksOf(context).list();
  const view = views.find(({ queue }) => queue.names.branchName === branch);
  const known = [
    ...landedInClone(context, tasks, branch, head),
    ...view ? await landedInQueue(context, view, head) : [],
  ];
  const untold = [...new Map(known.map((change) => [change.landed, change])).values()]
    .filter(({ landed }) => !told.includes(landed!))
    .filter(ofOthers(context, tasks, branch, head));
  if (untold.length === 0) return null;
  const tip = lastSeenTip(clone, context.remote, branch);
  const news = await editedIn(clone, tasks, { head, tip }).among(untold);
  if (news.length === 0) return null;
  const lines = news.slice(0, MAX_NAMED).map(({ number, paths }) =>
    `task ${number} has landed, and changed files that you have edited: ${listPaths(paths)}.`
  );
  if (news.length > MAX_NAMED) {
    lines.push(`${news.length - MAX_NAMED} more such tasks have landed.`);
  }
  return {
    lines,
    markTold() {
      const all = [...told, ...news.map(({ landed }) => landed)].slice(-MAX_REMEMBERED);
      attempt(() => fs.writeFileSync(path, all.join("\n")));
    },
  };
}

function landedInClone(
  context: Context,
  tasks: readonly Task[],
  branch: string,
  head: Oid,
): Change[] {
  const clone = context.repository();
  const worktree = worktreeName(context);
  const others = tasks.filter((task) => task.worktree !== worktree && task.branch === branch);
  return others.slice(-MAX_TASKS).flatMap((task) => {
    const [{ landed }, number] = [lastTicket(task), firstTicket(task)];
    if (!landed || number === undefined || holds(clone, head, landed)) return [];
    const paths = attempt(() => pathsOfCommits(clone.objects, task.commits)) ?? [];
    return [{ number, title: task.title, candidate: task.head, landed, paths }];
  });
}

async function landedInQueue(context: Context, view: QueueView, head: Oid): Promise<Change[]> {
  const clone = context.repository();
  const { queue: { origin }, snapshot: { tip } } = view;
  const direct = origin.objects();
  const objects = direct ? eitherOf(direct, clone.objects) : clone.objects;
  if (tip === null || !objects.has(tip)) return [];
  // With this signal, a result that has not been read yet is not requested.
  const signal = direct ? context.signal : AbortSignal.abort();
  const isHeld = (landed: Oid): boolean => holds(clone, head, landed);
  const landings: Landed[] = [];
  try {
    for await (const one of recentLandings(view, isHeld, signal)) landings.push(one);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return changesOf(objects, { head, tip }, landings, []);
}
