/** The reminder of commands that do not follow tasks. It reads only the clone's records, and changes none. */
import { orElse } from "../../../../../errors.ts";
import type { Call } from "../../../call/options.ts";
import { unseenRefusals } from "./reminders.ts";

export function withKnownRefusals<Document extends { warnings: string[] }>(
  context: Call<unknown>,
  document: Document,
): Document {
  // The command has done its work, which needs no record of a task.
  const reminders = orElse([], () => unseenRefusals(context));
  return { ...document, warnings: [...reminders, ...document.warnings] };
}
