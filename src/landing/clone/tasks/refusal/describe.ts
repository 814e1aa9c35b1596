/** Says why one of a clone's tasks has stopped. */
import { listPaths } from "../../../../git/paths/path-quote.ts";
import { byteString } from "../../../../platform/fs/path-bytes.ts";
import { describeTask } from "../naming.ts";
import { lastTicket, type Task } from "../task.ts";

export function describeRefusal(task: Task): string {
  const { reason, closed, needsChanges, files = [] } = lastTicket(task);
  if (closed && !task.mark) {
    const fact = needsChanges ? "needs changes" : "will not land";
    return `${describeTask(task)} ${fact}: ${JSON.stringify(closed)}`;
  }
  if (task.mark === "reopened") return `${describeTask(task)} is reopened`;
  const paths = files.length > 0 ? ` (${listPaths(files.map((file) => byteString(file)))})` : "";
  return `${describeTask(task)} was refused: ${reason}${paths}`;
}

export const whyClosed = (task: Task): string =>
  lastTicket(task).closed ?? `Somebody cancelled ticket ${lastTicket(task).ticket}.`;
