/** Chooses the store of a queue if no backend is named. It stops where two projects could be meant. */
import { existsSync } from "node:fs";
import { AgentqError } from "../../../src/errors.ts";
import { namesIn } from "../../../src/git/files.ts";
import { shellWord } from "../../../src/platform/process/shell-word.ts";
import { holdersOf } from "../../../src/queuefs/holders.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { openBackend } from "../../../src/queuefs/open.ts";
import {
  defaultStore,
  defaultStores,
  machineStore,
  PROJECT,
  projectAt,
  projectStores,
  storeOf,
} from "../../../src/run/base/stores.ts";
import { isInTree } from "../../../src/store/names.ts";
import type { Context } from "../../context.ts";
import { formerUrls, urlHasChanged } from "./former-urls.ts";

export const allProjectStores = (context: Context): string[] =>
  namesIn(projectStores(context)).filter((name) => PROJECT.test(name)).sort()
    .map((project) => storeOf(context, project));

export const hasProject = (context: Context): boolean => defaultStores(context).length > 1;

/** A caller without a project, such as cron, sees every queue of the machine. */
export const visibleStores = (context: Context): string[] =>
  hasProject(context)
    ? defaultStores(context)
    : [machineStore(context), ...allProjectStores(context)];

/**
 * @param isOwnOnly the command creates or deletes, so a caller without a project means a queue of the machine
 * @throws `usage`
 */
export async function chooseStore(
  context: Context,
  queues: readonly string[],
  isOwnOnly: boolean,
): Promise<string> {
  if (queues.length === 0) {
    const stores = visibleStores(context);
    return stores.find((root) => existsSync(root)) ?? stores[0]!;
  }
  if (!hasProject(context)) {
    return isOwnOnly ? machineStore(context) : await chooseAmongAll(context, queues);
  }
  for (const url of formerUrls(context)) {
    const former = storeOf(context, projectAt(url));
    const stores = defaultStores(context);
    if (stores.includes(former)) continue;
    const [holder] = await holdersOf([...stores.slice(0, -1), former], queues, context.signal);
    if (holder === former && await hasJobs(context, former, queues)) {
      throw urlHasChanged(context, queues, url);
    }
  }
  return await defaultStore(context, queues);
}

/** Whether the queues, or those below them, have a message or a dead letter. */
async function hasJobs(
  context: Context,
  root: string,
  queues: readonly string[],
): Promise<boolean> {
  const store = await openBackend(`store:${root}`, { signal: context.signal });
  const names = (await store.list()).filter((name) => queues.some((one) => isInTree(name, one)));
  return !await store.complete(names) ||
    (await store.failed.counts(names)).some((count) => count > 0);
}

async function chooseAmongAll(context: Context, queues: readonly string[]): Promise<string> {
  const machine = machineStore(context);
  const stores = visibleStores(context);
  if (stores.length === 1) return machine;
  const [first = machine, ...others] = await holdersOf(stores, queues, context.signal);
  if (others.length === 0) return first;
  const choices = [first, ...others].map((root) => `--backend ${shellWord(`store:${root}`)}`);
  const owners = first === machine ? "this machine and a project each" : "several projects";
  throw new AgentqError("usage", `${owners} have a queue ${quoted(queues.join(","))}`, {
    hint: `Run this in the project's clone, or add --repo DIR, or add ${choices.join(" or ")}.`,
    details: { queue: queues[0]! },
  });
}
