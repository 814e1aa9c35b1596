/** Gives the caller the ending of a submit or a wait. */
import type { ResultDocument } from "../../reports/documents/schemas.ts";
import type { Call } from "../call/options.ts";
import type { Ending } from "../submission/ending.ts";

export type Receiver = Call<ResultDocument>["report"];

export async function reportEnding(ending: Ending, receive: Receiver): Promise<ResultDocument> {
  await ending.settle(await receive(ending.document, ending.details));
  return ending.document;
}
