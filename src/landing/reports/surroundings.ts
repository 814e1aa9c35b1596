/**
 * What `status` reads besides the queue's refs: `agentq.json` at the tip, and this machine's runs. Both
 * begin with a cheap test, so that the common case loads no more code and makes no request.
 */
import { Buffer } from "node:buffer";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { isAgentqError } from "../../errors.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { ObjectReader, Oid, Origin } from "../../git/types.ts";
import type { Input } from "../../platform/fs/inputs.ts";
import type { Queue } from "../chain/snapshot.ts";
import type { TipConfig } from "../status.ts";
import type { RunInProgress } from "./activity.ts";

/** Null if the tip's files are not on this machine and `mayFetch` is false, or if they cannot be read. */
export async function configAtTip(
  origin: Origin,
  tip: Oid,
  options: { clone: Repository | null; mayFetch: boolean; signal: AbortSignal },
): Promise<TipConfig | null> {
  const here = origin.objects() ?? options.clone?.objects;
  if (!here) return null;
  try {
    const mentioned = mentionsConfig(here, tip);
    if (mentioned === false) return { batch: 1, error: null };
    if (mentioned === null && !options.mayFetch) return null;
    const { branchConfigAt } = await import("../checks/branch-config.ts");
    const read = (objects: ObjectReader) => {
      const { batch, parallel } = branchConfigAt(objects, tip);
      return { batch, parallel, error: null };
    };
    if (origin.objects() || !options.mayFetch) return read(here);
    const { readingTip } = await import("../workspace/read-tip.ts");
    return await readingTip(origin, tip, options, read);
  } catch (error) {
    options.signal.throwIfAborted();
    if (!isAgentqError(error)) throw error;
    return error.code === "pins-invalid" ? { batch: 1, error: error.message } : null;
  }
}

/** Whether the bytes of the root tree contain the file's name. Null if the tree is not here. */
function mentionsConfig(objects: ObjectReader, tip: Oid): boolean | null {
  try {
    const tree = /^tree (\w{40})/.exec(
      Buffer.from(objects.read(tip).data).toString("latin1", 0, 45),
    );
    return tree && Buffer.from(objects.read(tree[1]!).data).includes(" agentq.json\0");
  } catch (error) {
    if (isAgentqError(error, "object-missing")) return null;
    throw error;
  }
}

const slotsIn = (state: string): string => join(state, "runs", "slots");

/** While this input is unchanged, a state directory without runs in progress still has none. */
export const idleInput = (state: string): Input => ["names", slotsIn(state), ""];

/** This queue's runs in progress in the state directory. Null if no job slot is taken for any queue. */
export async function localRuns(state: string, queue: Queue): Promise<RunInProgress[] | null> {
  try {
    if (!readdirSync(slotsIn(state)).some((name) => name.endsWith(".lock"))) return null;
  } catch {
    return null;
  }
  const { openRunStore, queueKey } = await import("../runs/run-store.ts");
  const runs = openRunStore(state, queueKey(queue.origin.url, queue.names.lock))?.list();
  return (runs ?? []).filter(({ outcome }) => outcome === null).map((run) => {
    const { subject: { first, last, control }, machine, startedAt } = run;
    return { first, last, control, machine, startedAt, expiresAt: null };
  });
}
