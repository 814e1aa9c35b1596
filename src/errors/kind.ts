import type { PlacedCommand } from "../advice/text.ts";

/** What a code means: its default hint, whether trying the same thing again can help, its exit code. */
export interface ErrorKind {
  /** What the person or agent reading it should do next. */
  readonly hint: string;
  /** The commands in the hint. An error spells them with the flags of its call. */
  readonly commands?: readonly PlacedCommand[];
  /** True when the same call may succeed later without any change. */
  readonly retryable?: boolean;
  /** Process exit code; 2 (the run failed) unless given. `signal`: 128 and the number of the signal. */
  readonly exit?: 1 | 2 | 3 | 64 | "signal";
}
