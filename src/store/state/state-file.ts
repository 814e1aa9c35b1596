/** Serialises, parses and validates `state.json` and `format.json`. */
import * as z from "zod/mini";
import { AgentqError } from "../../errors.ts";
import { duplicateName, occurrences } from "./duplicates.ts";
import { ENCODINGS } from "../encoding.ts";
import { PROTOCOL, TOKEN_PATTERN, VERSION } from "../layout.ts";
import { isPortableSegment, isQueueName } from "../names.ts";
import {
  emptyState,
  type FailedRecord,
  putSlot,
  type QueueEntry,
  registerQueue,
  type SlotRun,
  type StoreState,
  tidyRuns,
} from "./state.ts";
import type { Reference, Revision, Slot } from "../types.ts";

const token = z.string().check(z.regex(TOKEN_PATTERN));
const decimal = z.string().check(z.regex(/^(?:0|[1-9][0-9]{0,38})$/));
const count = z.int().check(z.minimum(0));
const encoding = z.optional(z.enum(ENCODINGS));
const header = { protocol: z.literal(PROTOCOL), version: z.literal(VERSION), storeId: token };

const reference = z.nullable(z.strictObject({
  generation: token,
  object: token,
  seq: decimal,
  attempts: count,
  ordinal: z.optional(count),
  encoding,
  deliveries: z.optional(count),
  owner: z.optional(z.unknown()),
}));
const slotSchema = z.strictObject({ pending: reference, claimed: reference });
const failedSchema = z.strictObject({
  queue: z.string(),
  id: z.string(),
  generation: token,
  object: token,
  reason: z.string(),
  attempts: z.optional(count),
  encoding,
  deliveries: z.optional(count),
});
const stateSchema = z.strictObject({
  ...header,
  revision: decimal,
  queues: z.unknown(),
  failed: z.unknown(),
});
const formatSchema = z.strictObject({ ...header, openModes: z.optional(z.literal(true)) });

export interface StoreFormat {
  readonly storeId: string;
  /** Created with --allow-open-modes: permission bits and owners are not checked. */
  readonly openModes: boolean;
}

export function serializeFormat(format: StoreFormat): string {
  const { storeId, openModes } = format;
  return JSON.stringify({
    protocol: PROTOCOL,
    version: VERSION,
    storeId,
    ...(openModes ? { openModes } : {}),
  }) + "\n";
}

/** Encodes state.json as a list of pieces, reusing the cached bytes of each unchanged run of slots. */
export function encodeState(state: StoreState): Uint8Array[] {
  const parts: Uint8Array[] = [];
  let text = `{"protocol":"${PROTOCOL}","version":${VERSION},"storeId":"${state.storeId}",` +
    `"revision":"${state.revision}",\n"queues":{`;
  const append = (json: Uint8Array) => {
    if (text !== "") parts.push(utf8.encode(text));
    text = "";
    parts.push(json);
  };
  let first = true;
  for (const [name, entry] of state.queues) {
    text += `${first ? "" : ",\n"}${JSON.stringify(name)}:{`;
    first = false;
    tidyRuns(entry);
    entry.runs.forEach((run, index) => {
      if (index > 0) text += ",\n";
      append(run.json ??= encodeRun(entry, run));
    });
    text += "}";
  }
  text += `},\n"failed":`;
  append(state.failedJson ??= encodeFailed(state.failed));
  parts.push(CLOSING);
  return parts;
}

const utf8 = new TextEncoder();
const CLOSING = utf8.encode("}\n");

function encodeRun(entry: QueueEntry, run: SlotRun): Uint8Array {
  const slots: string[] = [];
  for (const id of run.ids) {
    const { pending, claimed } = entry.slots.get(id)!;
    slots.push(`${JSON.stringify(id)}:${JSON.stringify({ pending, claimed })}`);
  }
  return utf8.encode(slots.join(",\n"));
}

function encodeFailed(failed: Map<string, FailedRecord>): Uint8Array {
  const records: string[] = [];
  for (const [id, record] of failed) {
    records.push(`${JSON.stringify(id)}:${JSON.stringify(record)}`);
  }
  return utf8.encode(`{${records.join(",\n")}}`);
}

/** Reads format.json. Errors: `init-incomplete`, `version-unsupported`, `store-invalid`. */
export function parseFormat(text: string, path: string): StoreFormat {
  const { storeId, openModes } = validated<{ storeId: string; openModes?: true }>(
    formatSchema,
    parseDocument(text, path),
    path,
  );
  return { storeId, openModes: openModes === true };
}

/** Reads state.json. Errors as {@link parseFormat}. */
export function parseState(text: string, path: string): StoreState {
  const document = validated<z.infer<typeof stateSchema>>(
    stateSchema,
    parseDocument(text, path),
    path,
  );
  const state = emptyState(document.storeId);
  state.revision = document.revision;
  const seen: SeenTokens = { path, generations: new Set(), objects: new Set() };
  for (const [queue, slots] of entriesOf(document.queues, path, "queues")) {
    if (!isQueueName(queue)) throw invalid(path, `queue name ${JSON.stringify(queue)}`);
    const entry = registerQueue(state, queue);
    for (const [id, value] of entriesOf(slots, path, `queue ${queue}`)) {
      if (!isPortableSegment(id)) throw invalid(path, `ID ${JSON.stringify(id)} in ${queue}`);
      const slot = validated<Slot>(slotSchema, value, path, `${queue}/${id}`);
      const pending = toReference(slot.pending, seen, state.revision);
      const claimed = toReference(slot.claimed, seen, state.revision);
      if (pending === null && claimed === null) {
        throw invalid(path, `${queue}/${id} has neither a pending nor a claimed message`);
      }
      putSlot(entry, id, { pending, claimed });
      state.slots++;
    }
  }
  for (const [failedId, value] of entriesOf(document.failed, path, "failed")) {
    const record = validated<FailedRecord>(failedSchema, value, path, `failed/${failedId}`);
    if (!isPortableSegment(failedId) || !isPortableSegment(record.id)) {
      throw invalid(path, `failed ID ${JSON.stringify(failedId)}`);
    }
    if (!isQueueName(record.queue)) {
      throw invalid(path, `failed/${failedId} has an invalid queue name`);
    }
    once(seen, record.generation, record.object);
    state.failed.set(failedId, record);
  }
  // A duplicate key hides a reference, whose payload `gc` would take for an orphan. Every reference has one generation,
  // so the slow search is needed only if the text has a different number of them than were parsed.
  if (occurrences(text, '"generation":"') !== seen.generations.size) {
    const twice = duplicateName(text);
    if (twice !== null) throw invalid(path, `duplicate key ${JSON.stringify(twice)}`);
  }
  return state;
}

interface SeenTokens {
  readonly path: string;
  readonly generations: Set<string>;
  readonly objects: Set<string>;
}

/** Rejects a duplicate token. If two references shared one, either could release the other's payload. */
function once(seen: SeenTokens, generation: string, object: string): void {
  if (seen.generations.has(generation)) {
    throw invalid(seen.path, `duplicate generation ${generation}`);
  }
  if (seen.objects.has(object)) throw invalid(seen.path, `duplicate object ${object}`);
  seen.generations.add(generation);
  seen.objects.add(object);
}

function toReference(
  value: Reference | null,
  seen: SeenTokens,
  revision: Revision,
): Reference | null {
  if (value === null) return null;
  once(seen, value.generation, value.object);
  const later = value.seq.length - revision.length || (value.seq > revision ? 1 : 0);
  if (later > 0) throw invalid(seen.path, `seq ${value.seq} is after revision ${revision}`);
  return value;
}

function parseDocument(text: string, path: string): unknown {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (cause) {
    const state = text === "" ? "empty" : "not complete JSON";
    throw new AgentqError("init-incomplete", `${path} is ${state}`, { cause, details: { path } });
  }
  const found = document as { protocol?: unknown; version?: unknown } | null;
  if (typeof found !== "object" || found === null || found.protocol !== PROTOCOL) {
    throw new AgentqError("init-incomplete", `${path} is not a v2 store file`, {
      details: { path },
    });
  }
  if (found.version !== VERSION) {
    const version = JSON.stringify(found.version) ?? "none";
    throw new AgentqError("version-unsupported", `${path} has version ${version}, not ${VERSION}`, {
      details: { path },
    });
  }
  return document;
}

/** Returns the value itself, not zod's copy, so that it is written back with its keys in order. */
function validated<T>(schema: z.ZodMiniType, value: unknown, path: string, where = ""): T {
  const issue = schema.safeParse(value).error?.issues[0];
  if (issue === undefined) return value as T;
  const unknownKey = issue.code === "unrecognized_keys" ? issue.keys.slice(0, 1) : [];
  const place = [where, ...issue.path, ...unknownKey].filter((part) => part !== "").join("/");
  throw invalid(path, `${place || "document"} is missing, unexpected or invalid`);
}

/** Own keys only, so that an ID such as `__proto__` is a name like any other. */
function entriesOf(value: unknown, path: string, where: string): [string, unknown][] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw invalid(path, `${where} isn't an object`);
  }
  return Object.entries(value);
}

function invalid(path: string, what: string): AgentqError {
  return new AgentqError("store-invalid", `${path} is malformed: ${what}`, { details: { path } });
}
