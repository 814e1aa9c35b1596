/** Lets a submit start its ticket's run beside the ticket's push. See lander/loop/head-start.ts. */
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import type { Oid } from "../../../git/types.ts";
import type { BesidePush } from "../../clone/enqueue/enqueue.ts";
import type { HeadStart } from "../../lander/loop/head-start.ts";
import type { ElectionOptions, ProgressLine } from "../../lander/loop/lander-options.ts";
import { type LandingSession, recentRepository } from "../call/session.ts";
import type { Pipeline } from "./types.ts";

/** A request that ends sooner leaves no time to gain, and work beside it would only hold up its answer. */
const QUICK_REQUEST_MS = 50;
/** How long a waiting submit goes on preparing once its ticket is queued. Its lander then does so, and renews the lock. */
const PATIENCE_MS = 3000;
/** A checkout of more than about 5,000 files may outlast the push, so a background submit leaves it to its waiter. */
const MAX_INDEX_BYTES = 512 * 1024;

function mayStart({ context, options, budget }: Pipeline): boolean {
  if (options.jobs === 0) return false;
  if (!options.noWait) return budget.left > 0;
  // The first process of a container takes its runs with it.
  if (!options.background || options.noDetach || process.pid === 1) return false;
  const index = fs.statSync(join(context.repository().gitDir, "index"), { throwIfNoEntry: false });
  return (index?.size ?? 0) <= MAX_INDEX_BYTES;
}

/**
 * Prepares the search for secrets, and loads the lander's code, if the origin keeps the submit waiting for its first reads.
 * @returns a function to call once they have ended
 */
export function loadWhileWaiting(pipeline: Pipeline): () => void {
  async function load(): Promise<void> {
    (await import("../../../secrets/token-formats.ts")).prepareTokenSearch();
    if (!mayStart(pipeline)) return;
    await import("../../lander/workspace/clone-workspace.ts");
    await import("../../lander/loop/head-start.ts");
  }
  const timer = setTimeout(() => load().catch(() => {}), QUICK_REQUEST_MS);
  return () => clearTimeout(timer);
}

/** By the signal of the call. */
const prefetched = new WeakMap<AbortSignal, Promise<void>>();

/** Admission fetches the tip into the clone. A shallow clone's run needs it in a private repository, so it is fetched meanwhile. */
export function prefetchTip(pipeline: Pipeline, tip: Oid | null): void {
  const { context } = pipeline;
  if (tip === null || prefetched.has(context.signal)) return;
  if (context.repository().shallow.size === 0 || !mayStart(pipeline)) return;
  const ended = new AbortController();
  context.defer(() => ended.abort());
  const signal = AbortSignal.any([context.signal, ended.signal]);
  async function fetch(): Promise<void> {
    const origin = await context.origin();
    if (origin.objects()) return;
    const { createWorkingObjects } = await import("../../queue/objects/working-objects.ts");
    const { objects } = await recentRepository(context, origin, await origin.shallow?.(signal));
    await createWorkingObjects(origin, objects).ensure([tip!], signal);
  }
  // The lander fetches it again, and reports any error.
  prefetched.set(context.signal, fetch().catch(() => {}));
}

export interface SubmitsHeadStart {
  /** Waits for the tip. Returns the candidate if its run is being prepared without the origin. */
  unpushed(): Promise<Oid | null>;
  besidePush(lander: ElectionOptions): BesidePush | undefined;
  /** See `ElectionOptions.headStart`. */
  join(): Promise<readonly ProgressLine[]>;
  /** Gives up a run that has not begun yet. */
  end(): Promise<void>;
}

export function createHeadStart(pipeline: Pipeline, { queue }: LandingSession): SubmitsHeadStart {
  const isLeft = pipeline.options.noWait === true;
  let candidate: Oid | null = null;
  let begun: Promise<HeadStart> | undefined;

  const besidePush = (lander: ElectionOptions): BesidePush => (snapshot, entries) => {
    async function begin(): Promise<HeadStart> {
      candidate = entries[0]!.message.candidate;
      const { beginHeadStart } = await import("../../lander/loop/head-start.ts");
      return beginHeadStart(queue, snapshot, entries, { ...lander, isLeft });
    }
    const delay = isLeft || !queue.chains.isRemote() ? QUICK_REQUEST_MS : 0;
    const timer = setTimeout(() => begun = begin(), delay);
    return async (isQueued) => {
      clearTimeout(timer);
      await (await begun)?.onPushed(isQueued);
    };
  };

  return {
    async unpushed() {
      await prefetched.get(pipeline.context.signal);
      return candidate;
    },
    besidePush: (lander) => mayStart(pipeline) ? besidePush(lander) : undefined,
    join: async () =>
      await (await begun)?.finish(Math.min(PATIENCE_MS, pipeline.budget.left)) ?? [],
    end: async () => void await (await begun)?.finish(0),
  };
}
