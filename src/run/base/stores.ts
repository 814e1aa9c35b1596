/**
 * The stores that keep job queues unless a backend is named.
 *
 *   STATE/stores/ORIGIN/   a project's, for every clone of that origin
 *   STATE/store/           the machine's
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { isAgentqError, orElse } from "../../errors.ts";
import type { GitConfig } from "../../git/config/config.ts";
import { withoutPassword } from "../../git/repository/borrowed-login.ts";
import type { Repository } from "../../git/repository/repository.ts";
import { parseRemoteUrl, resolveRemote } from "../../git/transport/remote.ts";
import type { Context } from "../../landing/client/call/context.ts";
import { hash } from "../../platform/hash.ts";
import { openBackend } from "../../queuefs/open.ts";

/** Names the project of the worker that started this process, so that a handler finds its queues in any directory. */
export const WORKER_PROJECT = "AGENTQ_WORKER_PROJECT";

/** Where a remote leads, as one URL or absolute path. It may have a password. */
export function locate(
  config: GitConfig,
  remote: string,
  base: string,
): { whole: string; isLocal: boolean } {
  const { pushUrl } = resolveRemote(config, remote, base);
  const location = parseRemoteUrl(pushUrl, base, process.env);
  const isLocal = location.kind === "file";
  return { whole: isLocal ? location.path : pushUrl, isLocal };
}

/** The URL of a clone's remote, without a password. Null if it has no such remote. */
export const urlOfRemote = (clone: Repository, remote: string): string | null =>
  orElse(
    null,
    () => withoutPassword(locate(clone.config, remote, clone.workTree ?? clone.gitDir).whole),
  );

export const projectAt = (url: string): string => hash("sha256", url).slice(0, 12);

/** Null outside a clone, and in one without a usable remote. */
export function projectOf(context: Context): string | null {
  const clone = orElse(null, context.repositoryOrNull);
  const url = clone && urlOfRemote(clone, context.remote);
  return url && projectAt(url);
}

export const projectStores = ({ stateDirectory }: Context): string =>
  join(stateDirectory, "stores");

export const machineStore = ({ stateDirectory }: Context): string => join(stateDirectory, "store");

/** The stores in which a queue is looked for, in order. The first gets new queues. */
export function defaultStores(context: Context): string[] {
  const inherited = /^[0-9a-f]{12}$/.exec(process.env[WORKER_PROJECT] ?? "")?.[0] ?? null;
  const projects = [...new Set([projectOf(context), inherited])].filter((one) => one !== null);
  return [...projects.map((one) => join(projectStores(context), one)), machineStore(context)];
}

/** Includes removed queues that have left dead letters. */
export async function queuesIn(root: string, { signal }: Context): Promise<string[]> {
  if (!existsSync(root)) return [];
  try {
    const store = await openBackend(`store:${root}`, { signal });
    return [...await store.list(), ...await store.failed.left?.() ?? []];
  } catch (error) {
    if (isAgentqError(error, "backend-missing")) return [];
    throw error;
  }
}

/** The first store that has one of the queues, or else a queue below one. Without queues, the first that exists. */
export async function defaultStore(context: Context, queues: readonly string[]): Promise<string> {
  const stores = defaultStores(context);
  const existing = stores.filter((root) => existsSync(root));
  if (queues.length === 0) return existing[0] ?? stores[0]!;
  if (existing.every((root) => root === stores[0])) return stores[0]!;
  let withSubqueue: string | undefined;
  for (const root of existing) {
    const names = await queuesIn(root, context);
    if (queues.some((queue) => names.includes(queue))) return root;
    if (queues.some((queue) => names.some((name) => name.startsWith(`${queue}/`)))) {
      withSubqueue ??= root;
    }
  }
  return withSubqueue ?? stores[0]!;
}
