/** An origin over a persistent connection, shared by ssh and git://. Start here for this folder. */
import { isAgentqError } from "../../../errors.ts";
import type { PktReader } from "../pkt-line.ts";
import { type Advertisement, listedBy, shallowBy } from "../protocol/advertisement.ts";
import { dryRunOver } from "../protocol/dry-run.ts";
import { pushOver, type PushWire } from "../protocol/push.ts";
import { type ReadingOptions, readingOver, tipsOf } from "../protocol/reading.ts";
import { checkPushCapabilities } from "../protocol/receive-pack.ts";
import { hiddenFromReaders, pushShown, type ShownWire } from "../protocol/shown.ts";
import type {
  ObjectReader,
  Oid,
  Origin,
  PushOptions,
  PushOutcome,
  RefUpdate,
} from "../../types.ts";
import type { Dial } from "./channel.ts";
import { openSession, type Session, type SessionLimits } from "./session.ts";
import { uploadsOver } from "./uploads.ts";

export interface StreamOriginOptions extends ReadingOptions {
  readonly limits: SessionLimits;
  /** How long a new ref may be missing from the advertisement. */
  readonly shownMs?: number;
}

export function openStreamOrigin(
  dial: Dial,
  printable: string,
  options: StreamOriginOptions,
): Origin {
  const { limits } = options;
  const uploads = uploadsOver(dial, limits);
  const { common, negotiates, ...reading } = readingOver(uploads, options);
  const pushing = new Set<Session>();
  /** Connections whose push has finished while a hook is still running. */
  const lingering = new Set<Session>();
  let shallow: readonly Oid[] | undefined;

  async function advertise(signal?: AbortSignal): Promise<Advertisement> {
    const session = await openSession(dial, "git-receive-pack", "no", limits, signal);
    session.finish();
    return session.advertisement;
  }

  async function pushOnce(
    updates: readonly RefUpdate[],
    objects: ObjectReader,
    pushOptions: PushOptions,
  ): Promise<PushOutcome> {
    const { signal } = pushOptions;
    const session = await openSession(dial, "git-receive-pack", "no", limits, signal);
    pushing.add(session);
    shallow = shallowBy(session.advertisement);
    try {
      checkPushCapabilities(session.advertisement.capabilities, dial.name);
      const lost = pushOptions.dryRun ? null : lostAlready(updates, session);
      if (lost !== null) {
        session.finish();
        // If the ref is hidden from readers, every retry would lose too.
        const seen = (await reading.refs(lost.refs, signal)).refs;
        const hidden = lost.refs.filter((ref) => !seen.has(ref));
        return hidden.length > 0 ? hiddenFromReaders(hidden) : lost;
      }
      const outcome = await session.limited(
        () =>
          (pushOptions.dryRun ? dryRunOver : pushOver)(
            wire(session),
            updates,
            objects,
            pushOptions,
          ),
        signal,
      );
      if (!lingering.has(session)) session.channel.finish();
      return withStderr(outcome, session);
    } catch (error) {
      session.destroy();
      throw error;
    } finally {
      pushing.delete(session);
    }
  }

  const wire = (session: Session): PushWire => ({
    name: dial.name,
    refs: reading.refs,
    common,
    negotiates,
    prepare: () =>
      Promise.resolve({
        capabilities: session.advertisement.capabilities,
        tips: tipsOf(session.advertisement),
        send: (body, { onSent }) => send(session, body, onSent),
        leave: () => void lingering.add(session),
      }),
  });

  const shown: ShownWire = {
    refs: reading.refs,
    listed: async (signal) => listedBy(await advertise(signal)),
    push: pushOnce,
  };

  return {
    kind: dial.kind,
    url: printable,
    ...reading,
    shallow: async (signal) => shallow ??= shallowBy(await advertise(signal)),
    objects: () => null,
    sinceRateLimit: () => limits.limiter.sinceRateLimit(),
    push: (updates, objects, pushOptions = {}) =>
      pushShown(shown, updates, objects, pushOptions, options.shownMs),
    close() {
      limits.limiter.close();
      uploads.close();
      for (const session of [...pushing, ...lingering]) session.destroy();
      dial.close();
    },
  };
}

/** Sends the request. `onSent` is called just before the last chunk, without which the push cannot take effect. */
async function send(
  session: Session,
  body: Uint8Array | (() => Iterable<Uint8Array>),
  onSent: () => void,
): Promise<PktReader> {
  const chunks = typeof body === "function" ? body() : [body];
  try {
    let waiting: Uint8Array | null = null;
    for (const chunk of chunks) {
      if (waiting !== null) await session.pipe.write(waiting);
      waiting = chunk;
    }
    onSent();
    if (waiting !== null) await session.pipe.write(waiting);
  } catch (error) {
    // A server that stopped reading may have sent a report before it hung up.
    if (!isAgentqError(error, "origin-unreachable")) throw error;
  }
  return untilFlush(session.reader);
}

/** The flush packet ends the report. Do not wait for the connection to close. */
function untilFlush(reader: PktReader): PktReader {
  let over = false;
  return {
    ...reader,
    async packet() {
      if (over) return null;
      const packet = await reader.packet();
      over = packet?.kind === "flush";
      return packet;
    },
  };
}

/** If the advertisement shows that a ref has moved, the push loses without being sent. */
function lostAlready(
  updates: readonly RefUpdate[],
  session: Session,
): Extract<PushOutcome, { status: "lost" }> | null {
  const { advertisement } = session;
  if (advertisement.version === 2) return null;
  const { refs } = advertisement.snapshot;
  // An unlisted ref may be hidden. If all refs have our values, an earlier push arrived.
  const moved = updates.filter(({ ref, old }) => refs.has(ref) && refs.get(ref) !== old);
  if (moved.length === 0 || updates.every((update) => refs.get(update.ref) === update.new)) {
    return null;
  }
  const names = moved.map(({ ref }) => ref);
  return { status: "lost", message: `${names.join(", ")} moved meanwhile`, refs: names };
}

/** Adds the server's stderr to a refusal. */
function withStderr(outcome: PushOutcome, session: Session): PushOutcome {
  const said = session.channel.said();
  if (outcome.status !== "refused" || said === "") return outcome;
  const { remoteOutput } = outcome;
  return {
    ...outcome,
    remoteOutput: remoteOutput === "" || remoteOutput.endsWith("\n")
      ? remoteOutput + said
      : `${remoteOutput}\n${said}`,
  };
}
