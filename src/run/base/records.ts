/**
 * One durable record for each job: who it is, and a list of events that only grows.
 * A new enqueue of an id is another job, with a record of its own. Only the job's latest delivery may change it.
 */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { AgentqError, attempt } from "../../errors.ts";
import { namesIn, readText } from "../../git/files.ts";
import { withEvents } from "../../migrations/job-records.ts";
import { absolutePath } from "../../platform/fs/directory.ts";
import { replaceFileDurable, writingTo } from "../../platform/fs/durable.ts";
import { hash, randomBytes } from "../../platform/hash.ts";
import type { Delivery, QueueBackend } from "../../queuefs/contract.ts";
import { digestOf } from "./job-text.ts";
import { type Event, eventSchema, type NewEvent } from "../rules/events.ts";
import { fold, type Job } from "../rules/fold.ts";
import { isDeadLetter } from "../rules/view.ts";
import { withKindOfEnding } from "../../migrations/letters.ts";

const targetSchema = z.object({ url: z.string(), namespace: z.string(), branch: z.string() });

const recordSchema = z.object({
  /** The backend's identity. */
  backend: z.string(),
  /** The backend's address, without a password. */
  address: z.string(),
  queue: z.string(),
  id: z.string(),
  /** The message's token, or else the digest of its text. */
  name: z.string(),
  /** The message's token, or else one that only this record knows. */
  token: z.string(),
  title: z.optional(z.string()),
  /** The title without its Markdown marks, if that differs. */
  plainTitle: z.optional(z.string()),
  /** The list that has the job: its path, or what messages call it. */
  list: z.optional(z.string()),
  /** The landing queue. Its URL has no password. */
  target: z.optional(targetSchema),
  /** The lease of the delivery that is at work. It stays set if the worker dies. */
  lease: z.nullable(z.string()),
  startedAt: z.number(),
  events: z.array(eventSchema),
});
type Stored = z.infer<typeof recordSchema>;

export type Target = z.infer<typeof targetSchema>;
export type JobName = Pick<Stored, "queue" | "id" | "name">;

export interface JobRecord extends Readonly<Stored> {
  readonly job: Job;
  /** The directory of the jobs for its origin and branch. */
  readonly directory: string;
}

export interface HeldRecord extends JobRecord {
  /** @throws `stale-delivery` if a later delivery has taken the record */
  update(
    change: Partial<Pick<Stored, "title" | "plainTitle" | "list" | "lease">>,
    ...events: NewEvent[]
  ): void;
}

interface Message {
  readonly queue: string;
  readonly id: string;
  readonly token?: string | undefined;
  readonly data: Uint8Array | null;
}

/** Tells a message or dead letter from others with its id. */
export const nameOf = ({ queue, id, token, data }: Message): JobName => ({
  ...{ queue, id },
  name: token ?? digestOf(data),
});

/** An id is unique only within its queue. */
export const labelOf = ({ queue, id }: Omit<JobName, "name">): string => `${queue} ${id}`;

export const keyOf = (job: JobName): string => `${labelOf(job)} ${job.name}`;

/** Whether the job has become a dead letter, which is not known to be gone. */
export const isUnanswered = ({ job: { ending, isAnswered } }: JobRecord): boolean =>
  ending !== null && !isAnswered && isDeadLetter(ending);

const stamped = (events: readonly NewEvent[]): Event[] =>
  events.map((event) => ({ at: Date.now(), ...event }));

function pathOf(job: JobName & Pick<JobRecord, "backend" | "directory">): string {
  const digest = hash("sha256", JSON.stringify([job.backend, job.queue, job.id, job.name]));
  return join(job.directory, "records", `${digest}.json`);
}

function read(directory: string, path: string): JobRecord | null {
  const stored = attempt(() => recordSchema.parse(withEvents(JSON.parse(readText(path) ?? ""))));
  return stored ? { ...stored, directory, job: fold(stored.events.map(withKindOfEnding)) } : null;
}

function write(record: Omit<JobRecord, "job">): void {
  const folder = join(record.directory, "records");
  writingTo(folder, () => fs.mkdirSync(folder, { recursive: true, mode: 0o700 }));
  replaceFileDurable(pathOf(record), JSON.stringify(recordSchema.parse(record)));
}

export const reread = (record: JobRecord): JobRecord | null =>
  read(record.directory, pathOf(record));

const pathsIn = (directory: string): string[] =>
  namesIn(join(directory, "records")).filter((name) => name.endsWith(".json"))
    .map((name) => join(directory, "records", name));

/** The records of all backends, and null for each one that cannot be read. */
export const listRecords = (directory: string): (JobRecord | null)[] =>
  pathsIn(directory).map((path) => read(directory, path));

/** The readable records in these directories, oldest first. */
export const recordsIn = (directories: readonly string[]): JobRecord[] =>
  directories.flatMap(listRecords).filter((record) => record !== null)
    .sort((a, b) => a.startedAt - b.startedAt);

/** The directories of the jobs for all origins and branches. */
export const directoriesIn = (state: string): string[] =>
  namesIn(join(state, "jobs")).map((name) => join(state, "jobs", name));

/** This machine's records of some queues, whatever their origin and branch. */
export function recordsOfQueues(
  state: string,
  backend: QueueBackend,
  queues: readonly string[],
): JobRecord[] {
  return recordsIn(directoriesIn(state))
    .filter((record) => queues.includes(record.queue) && record.backend === backend.identity());
}

/** Adds events to a record, or removes it. Returns false if it has changed since it was read. */
export function amend(old: JobRecord, events: readonly NewEvent[] | "remove"): boolean {
  const now = reread(old);
  if (now?.lease !== old.lease || now.events.length !== old.events.length) return false;
  if (events === "remove") writingTo(pathOf(old), () => fs.rmSync(pathOf(old), { force: true }));
  else write({ ...now, events: [...now.events, ...stamped(events)] });
  return true;
}

/** The backend's label, with a path that holds in any directory. */
const addressOf = ({ kind, label }: QueueBackend): string =>
  kind === "store" || kind === "sqlite"
    ? `${kind}:${absolutePath(label.slice(kind.length + 1))}`
    : label;

interface Place {
  readonly directory: string;
  readonly backend: QueueBackend;
  readonly target: Target;
}

/** The newest record with the message's token in another directory, unless its own has one. */
export function recordElsewhere(
  state: string,
  job: Parameters<typeof pathOf>[0],
): JobRecord | undefined {
  if (fs.existsSync(pathOf(job))) return undefined;
  return directoriesIn(state).filter((one) => one !== job.directory)
    .flatMap((directory) =>
      pathsIn(directory).filter((path) => attempt(() => readText(path))?.includes(job.name))
        .flatMap((path) => read(directory, path) ?? [])
    )
    .filter((record) => record.token === job.name && keyOf(record) === keyOf(job))
    .sort((a, b) => a.startedAt - b.startedAt).at(-1);
}

export function moveRecord(old: JobRecord, { backend, ...place }: Place, event: NewEvent): void {
  const events = [...old.events, ...stamped([event])];
  write({ ...old, ...place, backend: backend.identity(), address: addressOf(backend), events });
  writingTo(pathOf(old), () => fs.rmSync(pathOf(old), { force: true }));
}

function find(job: Parameters<typeof pathOf>[0], delivery: Delivery): JobRecord | null {
  const found = read(job.directory, pathOf(job));
  const { ending, retry } = found?.job ?? {};
  const isOver = ending && !isDeadLetter(ending) &&
    (delivery.manualRetries ?? 0) <= (retry?.retries ?? 0);
  if (delivery.token !== undefined || !isOver) return found;
  // Without a token, nothing shows that this is the message whose job has ended.
  write({ ...found!, name: found!.token });
  return null;
}

/** @param inherited gives the events with which a new record begins */
export function holdRecord(
  place: Place,
  delivery: Delivery & { readonly queue: string },
  inherited: () => unknown[],
  onUpdate: (record: JobRecord) => void,
): HeldRecord {
  const { directory, backend, target } = place;
  const { lease, token = randomBytes(16).toString("hex") } = delivery;
  const identity = { ...nameOf(delivery), backend: backend.identity(), directory };
  const found = find(identity, delivery) ?? {
    ...{ ...identity, token, address: addressOf(backend), lease: null, startedAt: Date.now() },
    events: z.array(eventSchema).parse(inherited()),
  };
  const events = [...found.events, ...stamped(found.lease === null ? [] : [{ type: "died" }])];
  const held: HeldRecord = {
    ...{ ...found, target, lease, events, job: fold(events.map(withKindOfEnding)) },
    update(change, ...more) {
      if ((reread(held) ?? { lease }).lease !== lease) {
        throw new AgentqError("stale-delivery", `another worker has taken ${held.id}`);
      }
      const added = stamped(more);
      const now = { ...change, events: [...held.events, ...added] };
      write({ ...held, ...now });
      Object.assign(held, now, { job: fold(added, held.job) });
      onUpdate(held);
    },
  };
  write(held);
  return held;
}
