/** Validates queue names and IDs. They are portable to every file system, although they never become part of a path. */
import { AgentqError } from "../errors.ts";

const SEGMENT = /^(?!\.)[a-z0-9._-]{1,100}(?<!\.)$/;
const WINDOWS_DEVICE = /^(?:con|prn|aux|nul|com[0-9]|lpt[0-9])(?:\.|$)/;
const MAX_SEGMENTS = 8;

/** Whether `text` is a valid message ID, which is also a valid part of a queue name. */
export function isPortableSegment(text: string): boolean {
  return SEGMENT.test(text) && !WINDOWS_DEVICE.test(text);
}

/** Whether `text` is 1 to 8 portable segments joined by slashes. */
export function isQueueName(text: string): boolean {
  const segments = text.split("/");
  return segments.length <= MAX_SEGMENTS && segments.every(isPortableSegment);
}

/** Throws `name-invalid` unless `queue` is a queue name. */
export function assertQueueName(queue: string): void {
  if (typeof queue === "string" && isQueueName(queue)) return;
  throw new AgentqError("name-invalid", `invalid queue name ${JSON.stringify(queue)}`, {
    hint: 'A queue name has 1 to 8 parts separated by "/". Each part is 1 to 100 characters ' +
      "from a-z 0-9 . _ - and cannot start or end with a dot or be a Windows device name.",
  });
}

/** Throws `name-invalid` unless `id` is a message (or dead letter) ID. */
export function assertId(id: string): void {
  if (typeof id === "string" && isPortableSegment(id)) return;
  throw new AgentqError("name-invalid", `invalid ID ${JSON.stringify(id)}`, {
    hint: "An ID is 1 to 100 characters from a-z 0-9 . _ - and cannot start or end with a dot " +
      "or be a Windows device name.",
  });
}

/** Chooses a dead letter's id: the message's id, with the first free numeric suffix if that id is taken. */
export function freeFailedId(id: string, taken: (failedId: string) => boolean): string {
  if (!taken(id)) return id;
  for (let n = 2;; n++) {
    const name = `${id.slice(0, 99 - String(n).length)}.${n}`; // Ids have at most 100 characters.
    if (!taken(name)) return name;
  }
}

/** True when `queue` is `tree` or lies below it. */
export function isInTree(queue: string, tree: string): boolean {
  return queue === tree || queue.startsWith(`${tree}/`);
}
