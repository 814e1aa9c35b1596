/** Shortens a list for a warning. */
const LISTED = 5;

export const listed = (items: readonly string[]): string =>
  items.slice(0, LISTED).join(", ") +
  (items.length > LISTED ? ` and ${items.length - LISTED} more` : "");
