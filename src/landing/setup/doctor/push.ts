/** Tests write access to the origin with a harmless push: another "free" entry on a free lock. */
import { spell } from "../../../advice/spell.ts";
import type { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { lockCommit, readControl } from "../../queue/lease/control.ts";
import { type Check, check, failed } from "./check.ts";
import { holderOf, REPLICA_AGAIN_MS, REPLICA_MS } from "../../queue/lease/held-lock.ts";
import { faultOf, isTurnedDown, pushOnce, wordsOf } from "../../queue/chain/push.ts";
import { openQueue, type Queue, type Snapshot } from "../../queue/chain/snapshot.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";

export interface PushCheckOptions {
  readonly namespace: string;
  readonly branch: string | null;
  readonly by: string;
  readonly signal?: AbortSignal;
}

/** How many times to push if the response is lost or another process moves the lock first. */
const PUSHES = 2;

/** Pushes, reads the lock to see the effect, and retries once if the outcome is inconclusive. */
export async function pushCheck(
  queue: Queue,
  first: Snapshot,
  options: PushCheckOptions,
): Promise<Check> {
  const { names, origin } = queue;
  let snapshot = first;
  try {
    for (let pushes = 1;; pushes++) {
      if (holderOf(snapshot.lock) !== null) {
        return check(
          "push",
          "skip",
          `not tried: ${describeProcess(holderOf(snapshot.lock)!)} holds the lock`,
          `Run ${spell("doctor")} again when the lock is free.`,
        );
      }
      const old = snapshot.lockHead;
      const control = await readControl(queue, snapshot.lock, options.signal);
      const entry = await lockCommit(old, {
        holder: null,
        by: options.by,
        at: systemClock.wall(),
        control,
      }, queue.format);
      const pushed = await pushOnce(queue, {
        updates: [{ ref: names.lock, old, new: entry.oid }],
        commits: [entry],
        ...(options.signal && { signal: options.signal }),
      });
      if (pushed.status === "won") {
        return await isKept(queue, old, options)
          ? check("push", "ok", `an atomic push to ${names.lock} succeeded`)
          : check(
            "push",
            "fail",
            `the origin reported a push to ${names.lock} as done, and ${
              REPLICA_MS / 1000
            } s later the ref has not moved`,
            "Ask the origin's administrator whether something reverts pushes, or a replica is lagging.",
          );
      }
      const fault = faultOf(pushed);
      if (fault && isFinal(fault)) return check("push", "fail", wordsOf(fault), fault.hint);
      ({ snapshot } = await openQueue(origin, options));
      if (snapshot.lockHead === entry.oid) return tookEffect(queue, fault);
      if (pushes < PUSHES) continue;
      return pushed.status === "unknown"
        ? hadNoEffect(queue, fault)
        : snapshot.lockHead === old
        ? stuck(queue)
        : check("push", "skip", "not tried: other landers keep changing the lock");
    }
  } catch (error) {
    options.signal?.throwIfAborted();
    return failed("push", error);
  }
}

/** Whether the lock has moved from `old`. Waits for a lagging replica as long as a lander would. */
async function isKept(
  { origin, names }: Queue,
  old: Oid | null,
  { signal }: PushCheckOptions,
): Promise<boolean> {
  const until = systemClock.monotonic() + REPLICA_MS;
  for (;;) {
    const { refs } = await origin.refs([names.lock], signal);
    if ((refs.get(names.lock) ?? null) !== old) return true;
    if (systemClock.monotonic() >= until) return false;
    await systemClock.sleep(REPLICA_AGAIN_MS, signal);
  }
}

/** Whether the failure is definite: the server rejected the push, or the ref stayed locked. */
function isFinal(fault: AgentqError): boolean {
  return isTurnedDown(fault) || fault.code === "ref-locked";
}

const because = (fault: AgentqError | undefined) => fault ? `: ${wordsOf(fault)}` : "";

function tookEffect({ names, origin }: Queue, fault: AgentqError | undefined): Check {
  return origin.kind === "file"
    ? check(
      "push",
      "warn",
      `a push to ${names.lock} took effect, but then reported an error${because(fault)}`,
      `Check the origin's disk, then run ${spell("doctor")} again.`,
    )
    : check(
      "push",
      "warn",
      `a push to ${names.lock} took effect, but the response was lost`,
      `Check the connection, then run ${spell("doctor")} again.`,
    );
}

function hadNoEffect({ names, origin }: Queue, fault: AgentqError | undefined): Check {
  return origin.kind === "file"
    ? check(
      "push",
      "fail",
      `pushes to ${names.lock} have no effect${because(fault)}`,
      fault?.hint ?? "Check the origin's disk: it may be full or read-only.",
    )
    : check(
      "push",
      "fail",
      `pushes to ${names.lock} have no effect, and the origin gives no reason${because(fault)}`,
      "Check the connection and the origin's log. Its disk may be full or read-only.",
    );
}

/** The condition that other commands report as `origin-stuck`. */
function stuck({ names }: Queue): Check {
  return check(
    "push",
    "fail",
    `the origin rejects pushes to ${names.lock} as out of date, although the ref has not moved`,
    "Look for a stale *.lock file among the origin's refs.",
  );
}
