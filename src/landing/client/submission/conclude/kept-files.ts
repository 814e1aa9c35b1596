/** Adds to a refusal the folder in which this machine has kept the new files of the failed run. */
import type { Context } from "../../call/context.ts";
import { stateOrNull } from "../../call/session.ts";
import { isRunId, logPath } from "../../../checks/runs/logs.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";

export async function withKeptFiles<Document extends ResultDocument>(
  context: Context,
  { message: { landed, agentq } }: ResultEntry,
  document: Document,
): Promise<Document> {
  const [state, id = ""] = [stateOrNull(context), agentq?.run?.id];
  if (landed || state === null || !isRunId(id)) return document;
  const { readKeptFiles } = await import("../../../checks/runs/kept-files.ts");
  const keptFiles = readKeptFiles(logPath(state, id));
  return keptFiles ? { ...document, keptFiles } : document;
}
