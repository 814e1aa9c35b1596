/** The eight states of a job. */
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
