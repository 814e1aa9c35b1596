/** What a list says besides its open jobs. */

export interface ListSource {
  /** What messages call the list. */
  readonly name: string;
  /** The decoded text of a Markdown or plain list. Null for JSON. */
  readonly text: string | null;
  /** The ids of its ticked or closed items. */
  readonly closed: readonly string[];
}

export const MAX_JOBS = 10_000;

/** Whether a tracker has named the item, so that its id does not depend on its words. */
export const isIssue = (id: string): boolean => id.startsWith("issue-");
