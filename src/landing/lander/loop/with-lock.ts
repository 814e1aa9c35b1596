/** The decisions about the lock that every step shares. */
import type { Action, Turn, View } from "./view.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";

/** `actions` if this process holds the lock, the action that takes it, or null if it cannot be had now. */
export function withLock(
  { lock, isYielding }: View,
  actions: Action[],
  lazily = false,
): Action[] | null {
  if (lock.state === "ours") return actions;
  return lock.state === "taken" || isYielding ? null : [{ do: "take", lazily }];
}

export function notNow(because: string, atMostMs?: number): Action & { do: "sleep" } {
  return { do: "sleep", turn: { why: "not-now", because }, atMostMs };
}

export function waitForLock({ lock }: View): Action[] {
  const because = lock.state === "taken"
    ? `${describeProcess(lock.holder)} is landing`
    : "leaving the ticket to other landers for a moment";
  return [notNow(because)];
}

export function releaseAndSleep({ lock }: View, turn: Turn): Action[] {
  return [...lock.state === "ours" ? [{ do: "release" } as const] : [], { do: "sleep", turn }];
}
