/** Lets the commands that list queues show those of all default stores. */
import { isAgentqError } from "../../../src/errors.ts";
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { openBackend } from "../../../src/queuefs/open.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { machineStore } from "../../../src/run/base/stores.ts";
import type { Flags } from "../../args/spec.ts";
import type { Context } from "../../context.ts";
import { hasProject, visibleStores } from "./choose-store.ts";
import { withBackend } from "./common.ts";

/** Has only the calls that list and count. `holderOf` gives the backend in which a queue's name is found. */
export interface Listing extends Pick<QueueBackend, "list" | "statuses"> {
  readonly failed: Pick<QueueBackend["failed"], "list" | "counts" | "left">;
  holderOf(queue: string): QueueBackend;
}

/** Runs a command whose first argument, if any, names a queue or a tree of them. */
export function withListing(
  context: Context,
  flags: Flags,
  queue: string | undefined,
  work: (listing: Listing, backend: QueueBackend) => Promise<void>,
): Promise<number> {
  return withBackend(context, flags, async (backend) => {
    const stores = flags.backend === undefined ? await openStores(context, backend) : [];
    const alone = { ...backend, holderOf: () => backend };
    await work(stores.length > 1 ? await joined(context, stores) : alone, backend);
    return 0;
  }, { queue });
}

/** A store needs no closing. */
async function openStores(context: Context, opened: QueueBackend): Promise<QueueBackend[]> {
  const stores: QueueBackend[] = [];
  for (const root of visibleStores(context)) {
    const address = `store:${root}`;
    try {
      const { signal } = context;
      stores.push(address === opened.label ? opened : await openBackend(address, { signal }));
    } catch (error) {
      if (!isAgentqError(error, "backend-missing")) throw error;
    }
  }
  return stores;
}

/** A queue hides those with its name in later stores. A caller without a project sees no name that several projects have. */
async function joined(context: Context, stores: readonly QueueBackend[]): Promise<Listing> {
  const holders = new Map<string, QueueBackend>();
  const left: string[] = [];
  const unclear = new Set<string>();
  const isOfOtherProject = ({ label }: QueueBackend): boolean =>
    label !== `store:${machineStore(context)}` && !hasProject(context);
  for (const store of stores) {
    const removed = await store.failed.left?.() ?? [];
    left.push(...removed.filter((queue) => !holders.has(queue)));
    for (const queue of [...await store.list(), ...removed]) {
      const first = holders.get(queue);
      if (first === undefined) holders.set(queue, store);
      else if (isOfOtherProject(first)) unclear.add(queue);
    }
  }
  for (const queue of unclear) {
    context.progress.warn(
      `${quoted(queue)} is left out, because several projects have it. Name one with --repo DIR.`,
    );
  }
  const holderOf = (queue: string): QueueBackend => holders.get(queue) ?? stores[0]!;
  /** Asks each store once, and keeps its answers about the queues that it holds. */
  async function gather<T>(
    ask: (store: QueueBackend, held: (queue: string) => boolean) => Promise<Iterable<[string, T]>>,
  ): Promise<Map<string, T>> {
    const all: [string, T][] = [];
    for (const store of stores) {
      const held = (queue: string): boolean => holderOf(queue) === store && !unclear.has(queue);
      all.push(...[...await ask(store, held)].filter(([queue]) => held(queue)));
    }
    return new Map(all.sort(([a], [b]) => a < b ? -1 : 1));
  }
  return {
    holderOf,
    async list(prefix) {
      const found = await gather(async (store) =>
        (await store.list(prefix)).map((queue): [string, null] => [queue, null])
      );
      return [...found.keys()];
    },
    statuses: (queues) => gather((store, held) => store.statuses(queues?.filter(held))),
    failed: {
      list: (queue, limit) => holderOf(queue).failed.list(queue, limit),
      counts: async (queues) =>
        (await Promise.all(queues.map((queue) => holderOf(queue).failed.counts([queue])))).flat(),
      left: async () => left.filter((queue) => !unclear.has(queue)),
    },
  };
}
