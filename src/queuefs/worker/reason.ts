/** Describes why a job failed, in a text of bounded length. */
import { type LetterKind, packReason } from "../letter-kind.ts";

/** In characters. The store keeps every reason in its state file, which has a size limit. */
const MAX_REASON = 2000;
const MAX_CAUSES = 4;
const GAP = "\n…\n";

/** Shortens a text by leaving out its middle. Some programs print the error first, and others last. */
export function excerpt(text: string, length: number = MAX_REASON): string {
  if (text.length <= length) return text;
  const half = Math.floor((length - GAP.length) / 2);
  return (text.slice(0, half) + GAP + text.slice(-half)).toWellFormed();
}

/** For each error that quotes a program's output, its message without that output. */
const summaries = new WeakMap<Error, string>();

/** Records what may be published in place of the message of `error`. */
export function withSummary(error: Error, summary: string): Error {
  summaries.set(error, summary);
  return error;
}

const kinds = new WeakMap<Error, LetterKind>();

/** Records the `kind` and `parent` of the dead letter that `error` makes. Each is a name, such as a message's id. */
export function withKind(error: Error, kind: LetterKind): Error {
  kinds.set(error, kind);
  return error;
}

/** What a backend keeps of an error: its reason, with its kind. */
export function reasonToStore(error: unknown, options: { isPublic?: boolean }): string {
  const kind = error instanceof Error ? kinds.get(error) : undefined;
  return packReason(failureReason(error, options), kind);
}

/** The message of what a handler threw, followed by those of its causes. A public reason has no output of a program. */
export function failureReason(
  error: unknown,
  { isPublic = false }: { isPublic?: boolean } = {},
): string {
  const messageOf = (one: Error): string => (isPublic ? summaries.get(one) : null) ?? one.message;
  const messages: string[] = [];
  do {
    messages.push(error instanceof Error ? messageOf(error) : String(error));
    error = error instanceof Error ? error.cause : undefined;
  } while (error !== undefined && messages.length <= MAX_CAUSES);
  return excerpt(messages.join("\ncaused by: "));
}

/**
 * A handler throws this if another attempt cannot help. The message becomes a dead letter at once.
 *
 * @example
 * ```ts
 * import { type Job, PermanentFailure } from "agentq";
 *
 * export function handler(job: Job): void {
 *   if (!job.text().endsWith(".png")) throw new PermanentFailure("not an image");
 * }
 * ```
 */
export class PermanentFailure extends Error {
  override readonly name: string = "PermanentFailure";
}

/**
 * A handler throws this if no job can run for now, as under a usage limit. The message returns to its place without
 * using an attempt. The worker pauses, and tries one job at growing intervals of up to five minutes.
 *
 * @example
 * ```ts
 * import { type Job, PauseRequest } from "agentq";
 *
 * export async function handler(job: Job): Promise<void> {
 *   const response = await fetch(job.text());
 *   if (response.status === 429) throw new PauseRequest("the quota is spent");
 * }
 * ```
 */
export class PauseRequest extends Error {
  override readonly name: string = "PauseRequest";
}

/** A handler throws this if its job must wait. The message returns after `delayMs`, with its token and its attempts. */
export class Deferral extends Error {
  override readonly name: string = "Deferral";
  readonly delayMs: number;
  /** The worker also pauses, and so tries another job next. */
  readonly pausesWorker: boolean;

  constructor(message: string, delayMs: number, { pausesWorker = false } = {}) {
    super(message);
    this.delayMs = delayMs;
    this.pausesWorker = pausesWorker;
  }
}

/** Makes a dead letter that is no failure, and so says nothing about the worker's health. */
export class Dismissal extends PermanentFailure {}

export const isPermanent = (error: unknown): boolean =>
  error instanceof PermanentFailure || error instanceof ProgramFailure && error.isPermanent;

/** A job's program has failed. Unlike a handler in this process, it may have been stopped from outside. */
export class ProgramFailure extends Error {
  /** Its exit status says that another attempt cannot help. */
  readonly isPermanent: boolean;
  /** Null if a signal has ended it. */
  readonly status: number | null;

  constructor(message: string, isPermanent = false, status: number | null = null) {
    super(message);
    this.status = status;
    this.isPermanent = isPermanent;
  }
}
