/** The eight states of a job, and their words. */
export const STATE_WORDS = {
  "waiting": "waiting",
  "working": "working",
  "landing": "landing",
  "landed": "landed",
  "no-change": "no change",
  "needs-person": "needs a person",
  "failed": "failed",
  "removed": "removed",
} as const;
export type State = keyof typeof STATE_WORDS;

function wordsFor(state: State, count: number): string {
  if (state === "no-change") return "with no change";
  return state === "needs-person" && count > 1 ? "need a person" : STATE_WORDS[state];
}

/** For example, `3 of 9 jobs landed, 2 working, 4 waiting`. */
export function describeStates(counts: Readonly<Partial<Record<State, number>>>): string {
  const total = Object.values(counts).reduce((sum, count) => sum + count, 0);
  const others = (Object.keys(STATE_WORDS) as State[])
    .filter((state) => state !== "landed" && counts[state])
    .map((state) => `, ${counts[state]} ${wordsFor(state, counts[state]!)}`);
  return `${counts.landed ?? 0} of ${total} ${total === 1 ? "job" : "jobs"} landed${
    others.join("")
  }`;
}
