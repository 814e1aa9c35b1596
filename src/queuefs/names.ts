/** Validates queue names and message ids, with the same rules for every backend. */
import { AgentqError } from "../errors.ts";

/** The names of control files. A queue's name cannot end in one of them. */
export const CONTROL_NAMES = [
  "enqueue",
  "dequeue",
  "peek",
  "size",
  "status",
  "messages",
  "clear",
  "ack",
] as const;
export type ControlName = typeof CONTROL_NAMES[number];

const SEGMENT = /^[A-Za-z0-9_-](?:[A-Za-z0-9._-]{0,98}[A-Za-z0-9_-])?$/;
const MAX_SEGMENTS = 8;
/** Every call of a backend checks the name, and most programs use a single queue. */
let lastValidName = "jobs";

export function isControlName(name: string): name is ControlName {
  return (CONTROL_NAMES as readonly string[]).includes(name);
}

/**
 * Returns `name` when it is a queue name: 1 to 8 segments joined by `/`, each 1–100 characters of
 * `[A-Za-z0-9._-]` without a dot at either end, the last not a control name. Throws
 * `queue-name-invalid`.
 */
export function checkQueueName(name: string): string {
  if (name === lastValidName) return name;
  const problem = queueNameProblem(name);
  if (problem !== null) {
    throw new AgentqError(
      "queue-name-invalid",
      `invalid queue name ${quoted(String(name))}: ${problem}`,
    );
  }
  return lastValidName = name;
}

/** Returns `names` if it is a list of different queue names, and not empty. Throws `usage`. */
export function checkQueueList(names: readonly string[]): readonly string[] {
  const refuse = (problem: string): AgentqError =>
    new AgentqError("usage", `invalid list of queues: ${problem}`, {
      hint: "Name each queue once, with the most urgent one first.",
    });
  if (names.length === 0) throw refuse("it is empty");
  for (const [i, name] of names.entries()) {
    const problem = queueNameProblem(name);
    if (problem !== null) throw refuse(`${quoted(String(name))} is not a queue name: ${problem}`);
    if (names.indexOf(name) < i) throw refuse(`${quoted(name)} is named twice`);
  }
  return names;
}

/** True for a name that {@link checkQueueName} accepts. */
export function isQueueName(name: string): boolean {
  return queueNameProblem(name) === null;
}

function queueNameProblem(name: string): string | null {
  if (typeof name !== "string") return "it is not a string";
  if (name === "") return "it is empty";
  const segments = name.split("/");
  if (segments.length > MAX_SEGMENTS) return `it has more than ${MAX_SEGMENTS} segments`;
  for (const segment of segments) {
    if (segment === "") return "it has an empty segment";
    if (!SEGMENT.test(segment)) {
      return "each segment must be 1 to 100 characters from A-Z a-z 0-9 . _ - and cannot start or " +
        "end with a dot";
    }
  }
  const last = segments.at(-1)!;
  return isControlName(last) ? `it ends in the reserved word ${last}` : null;
}

/** Returns `id` if it is valid, by the rules for one segment of a queue name. Throws `message-id-invalid`. */
export function checkMessageId(id: string): string {
  if (typeof id === "string" && SEGMENT.test(id)) return id;
  throw new AgentqError(
    "message-id-invalid",
    `invalid message id ${
      quoted(String(id))
    }: it must be a string of 1 to 100 characters from A-Z a-z 0-9 . ` +
      "_ - and cannot start or end with a dot",
  );
}

/** Quotes untrusted text for an error message, escaping it and truncating it to 80 characters. */
export function quoted(text: string): string {
  const shown = text.length > 80 ? `${text.slice(0, 80)}…` : text;
  return JSON.stringify(shown).replace(
    /[\u007f-\u009f\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
