/** What deserves a look. A mark is a recorded fact, and refuses nothing. */
import type { Job } from "./fold.ts";

export const MARK_WORDS = {
  "after-failure": "changed only after a failed check",
  "deleted": "deleted",
  "denied": "denied tools",
  "rules": "to allow those, add",
  "processes": "processes that had to be ended",
} as const;

export interface Mark {
  readonly kind: keyof typeof MARK_WORDS;
  readonly items: string[];
}

export function marksOf({ changes, deniedTools, allowRules, endedProcesses }: Job): Mark[] {
  const marks: Mark[] = [
    { kind: "after-failure", items: changes?.afterFailure ?? [] },
    { kind: "deleted", items: changes?.deleted ?? [] },
    { kind: "denied", items: [...deniedTools] },
    { kind: "rules", items: [...allowRules] },
    { kind: "processes", items: [...endedProcesses] },
  ];
  return marks.filter(({ items }) => items.length > 0);
}

interface Shown {
  readonly state: string;
  readonly isDone: boolean;
  readonly isSetAside: boolean;
  readonly marks: readonly unknown[];
}

function rankOf({ state, isDone, isSetAside, marks }: Shown): number {
  const rank = ["needs-person", "failed", "no-change"].indexOf(state);
  if (rank >= 0 && !isDone && !isSetAside) return rank;
  return state === "landed" && marks.length > 0 ? 3 : 4;
}

/** Sorts the jobs that need a person first, and then those that have landed with marks. */
export const byUrgency = (a: Shown, b: Shown): number => rankOf(a) - rankOf(b);
