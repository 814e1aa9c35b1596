/** The submission that this process is pushing. It has its own file because every command loads it. */

/** The ids of new submissions that this process is pushing now. */
export const pushing = new Set<string>();

/** The ids of earlier submissions that this process is delivering now. */
export const delivering = new Set<string>();

/** The submission that may or may not have a ticket if the process ends now. */
export function submissionInDoubt(): string | null {
  return [...pushing, ...delivering][0] ?? null;
}
