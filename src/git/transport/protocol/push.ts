/**
 * Git's wire protocol, shared by HTTP, ssh and git://. This file sends the compare-and-swap push,
 * push-outcome.ts interprets the response, and reading.ts lists refs and fetches.
 */
import { Buffer } from "node:buffer";
import { isAgentqError, orElse } from "../../../errors.ts";
import { abortReason, throwIfAborted } from "../../../platform/clock.ts";
import { parseCommitLinks } from "../../objects/commit.ts";
import { withoutCopied } from "../../history/copied-objects.ts";
import { enumerate, type Enumerated } from "../../history/enumerate.ts";
import { withoutMoved } from "../../history/moved-objects.ts";
import { peel } from "../../objects/tag.ts";
import type { Reading, Tips } from "./reading.ts";
import { refuseUnsendable } from "../../objects/missing-blobs.ts";
import { writePack } from "../../pack/pack-write.ts";
import { pktLine, type PktReader } from "../pkt-line.ts";
import type { ObjectReader, Oid, PushOptions, PushOutcome, RefUpdate } from "../../types.ts";
import { afterSending, refusedOrLost } from "./push-outcome.ts";
import {
  assertNoneSkipped,
  pushCommands,
  type PushReport,
  readPushReport,
} from "./receive-pack.ts";
import { assertSameFormat, formatOf, isZeroOid } from "../../objects/object-format.ts";
import { advertisedFormat } from "./advertisement.ts";
import type { RepeatRules } from "./rate-limit.ts";
import { OutdatedPush, rulesForPush } from "./repeated-push.ts";

/** A git-receive-pack that has sent its advertisement. */
export interface PushSession {
  readonly capabilities: ReadonlyMap<string, string>;
  /** The advertised commits, whose whole history the server has. */
  readonly tips: Tips;
  send(
    body: Uint8Array | (() => Iterable<Uint8Array>),
    options: { signal?: AbortSignal; onSent: () => void; rules?: RepeatRules },
  ): Promise<PktReader>;
  /** Abandons the rest of the response after the report. */
  leave(): void;
}

export interface PushWire extends Pick<Reading, "refs" | "common" | "negotiates"> {
  readonly name: string;
  /** @throws `atomic-unsupported` or any connection error */
  prepare(signal?: AbortSignal): Promise<PushSession>;
}

/** Requests up to this size are buffered and sent whole. Larger ones are streamed. */
const WHOLE = 1024 * 1024;
/** Above this request size, a round trip is spent to learn what the server already has. */
const WORTH_ASKING = 32 * 1024;
/** How many of the server's branches are looked up locally, to avoid sending their history. */
const MAX_TIPS = 1024;
/** How many ancestors of the pushed commits are sent in the first round of negotiation. */
const MAX_NEAR = 64;
/** How many are sent in a second round if the server has none of those. With the clone's refs, they fill a request. */
const MAX_FAR = 960;
/**
 * How long the server may be silent after its report. The outcome is known by then, and a process that a hook
 * left running could hold the connection open forever.
 */
const QUIET_MS = 2_000;

/**
 * See {@link PushOutcome}. A ref whose new value is the zero id is deleted.
 * @param outcomeOf reads the report of a push that is meant to fail
 * @throws any error from before the push was sent; `ref-locked` if another push held a lock
 */
export async function pushOver(
  wire: PushWire,
  updates: readonly RefUpdate[],
  objects: ObjectReader,
  options: PushOptions,
  outcomeOf?: (report: PushReport) => PushOutcome,
): Promise<PushOutcome> {
  const { signal } = options;
  throwIfAborted(signal);
  const session = await wire.prepare(signal);
  const { capabilities, tips: { branches, tags, others } } = session;
  const format = advertisedFormat(capabilities, wire.name);
  for (const update of updates) assertSameFormat(formatOf(update.new), format, wire.name);
  const olds = updates.flatMap(({ old }) => old ?? []);
  const told = [...(options.remoteHas ?? []), ...olds, ...branches.slice(0, MAX_TIPS)];
  const haves = [...new Set(told)].filter((oid) => objects.has(oid));
  const wants = updates.map((update) => update.new).filter((oid) => !isZeroOid(oid));
  const hasMovedOn = haves.length < new Set(told).size;
  // Other refs matter only if we push their commit again, as when a tag or pull request is submitted.
  const recent = recentAncestors(objects, wants, haves);
  const pushed = new Set(recent);
  const peeled = tags.slice(-MAX_TIPS).filter((oid) => objects.has(oid)).map((oid) =>
    peel(objects, oid).oid
  );
  const again = new Set([branches, tags, peeled, others].flat().filter((oid) => pushed.has(oid)));
  haves.push(...again);
  const commands = pushCommands(updates, capabilities);
  const thin = !capabilities.has("no-thin");

  /** Asks the server which of the commits it has. */
  async function negotiate(): Promise<Oid[]> {
    const near = again.size === 0 ? recent : recentAncestors(objects, wants, haves);
    const common = near.length > 0 ? [...await wire.common(near, signal)] : [];
    if (near.length < MAX_NEAR || near.some((oid) => common.includes(oid))) return common;
    const far = recentAncestors(objects, wants, [...haves, ...common], MAX_FAR)
      .filter((oid) => !near.includes(oid));
    return far.length > 0 ? [...common, ...await wire.common(far, signal)] : common;
  }

  function requestWithout(common: readonly Oid[], shallow: readonly Oid[] = []) {
    // The push can win only if the server has the old values, so we need not be able to read them.
    const boundary = [...haves, ...olds, ...common, ...shallow];
    const added = [...enumerate(objects, wants, boundary)];
    const lacked = withoutMoved(objects, withoutCopied(objects, added, options.remoteHas ?? []));
    const list = options.resemblesOld ? basedOnOld(lacked, updates) : lacked;
    if (options.partial) refuseUnsendable(list, objects);
    const body = bounded(function* () {
      for (const oid of shallow) yield pktLine(`shallow ${oid}\n`);
      yield commands;
      // A push that only deletes refs has no pack.
      if (wants.length > 0) yield* writePack(objects, list, { thin, format });
    });
    return { list, body, isLarge: typeof body === "function" || body.length > WORTH_ASKING };
  }

  /** A request that names the clone's boundary makes the server check that it has the history below. */
  async function requestAfterAsking(): Promise<ReturnType<typeof requestWithout>> {
    const common = await negotiate();
    try {
      return requestWithout(common);
    } catch (error) {
      const shallow = options.shallow?.filter((oid) => objects.has(oid)) ?? [];
      if (!isAgentqError(error, "object-missing") || shallow.length === 0) throw error;
      if (await wire.negotiates(signal)) throw error;
      return requestWithout(common, shallow);
    }
  }

  // If the server has moved on, we would send all history unless we ask what it has.
  // We must also ask if the history ends first: a shallow clone cannot see that a commit below its boundary is on the branch.
  const unasked = hasMovedOn ? null : orElse(null, () => requestWithout([]), "object-missing");
  let request = unasked ?? await requestAfterAsking();
  if (unasked?.isLarge) {
    // We may have only a ref's newest commits, while a queue's older entries hold earlier submissions.
    const common = new Set(await negotiate());
    if (request.list.some(({ oid }) => common.has(oid))) request = requestWithout([...common]);
  }

  let sent = false;
  let report: PushReport;
  try {
    const rules = rulesForPush(wire, updates, options);
    const reader = await session.send(request.body, { signal, rules, onSent: () => sent = true });
    let left = false;
    try {
      report = await readPushReport(reader, capabilities, wire.name);
      left = !await drainResponse(report);
    } finally {
      if (left) session.leave();
      else await reader.close();
    }
  } catch (error) {
    if (error instanceof OutdatedPush) return error.outcome;
    if (!sent) throw signal?.aborted ? abortReason(signal) : error;
    return await afterSending(wire, error, updates, signal);
  }
  if (outcomeOf) return outcomeOf(report);
  if (report.unpack === "ok" && report.refused.length === 0) {
    const ok = new Set(report.ok);
    if (updates.every(({ ref }) => ok.has(ref))) return { status: "won" };
    return { status: "unknown", message: `${wire.name} did not report on every ref` };
  }
  assertNoneSkipped(report, wire.name);
  return await refusedOrLost(wire, updates, report, signal);
}

/** Names the old value of each ref as the delta base of its new value. */
function basedOnOld(list: readonly Enumerated[], updates: readonly RefUpdate[]): Enumerated[] {
  return list.map((item) => {
    const base = updates.find((update) => update.new === item.oid)?.old;
    return base ? { ...item, base } : item;
  });
}

/** Reads the rest of the response while output keeps coming. Returns false on a timeout. */
async function drainResponse(report: PushReport): Promise<boolean> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  // A broken connection no longer changes the outcome.
  const ended = report.rest().then(() => true, () => true);
  try {
    for (;;) {
      const said = report.remoteOutput().length;
      const quiet = new Promise<boolean>((resolve) => {
        timer = setTimeout(() => resolve(false), QUIET_MS);
      });
      if (await Promise.race([ended, quiet])) return true;
      clearTimeout(timer);
      if (report.remoteOutput().length === said) return false;
    }
  } finally {
    clearTimeout(timer);
  }
}

/** The ancestors of `wants`, nearest first. The walk stops at `haves`, or after the level that reaches `limit`. */
function recentAncestors(
  objects: ObjectReader,
  wants: readonly Oid[],
  haves: readonly Oid[],
  limit = MAX_NEAR,
): Oid[] {
  const known = new Set(haves);
  const found = new Set<Oid>();
  for (let level = wants; level.length > 0 && found.size < limit;) {
    const parents: Oid[] = [];
    for (const oid of level) {
      if (known.has(oid) || !objects.has(oid)) continue;
      const object = objects.read(oid);
      if (object.type === "commit") parents.push(...parseCommitLinks(object.data, oid).parents);
    }
    level = [...new Set(parents)].filter((oid) => !found.has(oid) && objects.has(oid));
    for (const oid of level) if (!known.has(oid)) found.add(oid);
  }
  return [...found];
}

/** Returns the whole request if it is small, or otherwise the function that generates its chunks. */
function bounded(body: () => Iterable<Buffer>): Uint8Array | (() => Iterable<Uint8Array>) {
  const chunks: Buffer[] = [];
  let size = 0;
  for (const chunk of body()) {
    chunks.push(chunk);
    if ((size += chunk.length) > WHOLE) return body;
  }
  return Buffer.concat(chunks);
}
