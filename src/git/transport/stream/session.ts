/** One connection to one git service, with its advertisement and its timeouts. */
import type { Buffer } from "node:buffer";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { abortReason, throwIfAborted } from "../../../platform/clock.ts";
import { openPipe, type Pipe, type PipeLimits } from "../pipe.ts";
import { FLUSH, type Packet, type PktReader, pktReader } from "../pkt-line.ts";
import { type Advertisement, readAdvertisement } from "../protocol/advertisement.ts";
import { isTemporaryMessage } from "../protocol/again.ts";
import type { RateLimiter } from "../protocol/rate-limit.ts";
import type { Asking } from "../protocol/upload-wire.ts";
import type { SilenceWatch } from "../silence.ts";
import type { Channel, Dial, Service, Version2 } from "./channel.ts";

export interface Session {
  readonly advertisement: Advertisement;
  readonly reader: PktReader;
  readonly pipe: Pipe;
  readonly channel: Channel;
  /** The requests made so far. */
  readonly asked: Asking[];
  /** Whether the last packet read was a flush packet. */
  flushed(): boolean;
  /** Runs `work`, and closes the connection if the signal is aborted or `totalMs` passes. */
  limited<T>(work: () => Promise<T>, signal: AbortSignal | undefined): Promise<T>;
  /** Ends the session gracefully. */
  finish(): void;
  destroy(): void;
}

export interface SessionLimits extends PipeLimits {
  /** The time for one request and its response, in milliseconds. */
  readonly totalMs: number;
  readonly limiter: RateLimiter;
  readonly silence?: SilenceWatch | undefined;
}

/** Connects as soon as the rate limit allows it. @throws an error that says why there is no advertisement */
export const openSession: typeof connect = (dial, service, version2, limits, signal) =>
  limits.limiter.run(() => connect(dial, service, version2, limits, signal), signal);

async function connect(
  dial: Dial,
  service: Service,
  version2: Version2,
  limits: SessionLimits,
  signal: AbortSignal | undefined,
): Promise<Session> {
  throwIfAborted(signal);
  const { name } = dial;
  const open = (limited?: AbortSignal) => dial.open(service, version2, limited);
  const channel = await (limits.silence?.connecting(open, signal) ?? open(signal));
  const wire = openPipe(channel, name, limits);
  let receivedBefore = 0;

  async function* source(): AsyncGenerator<Buffer, void, undefined> {
    for (;;) {
      const chunk = await wire.read();
      if (chunk !== null) yield chunk;
      // The stream ended without a response, so ask the channel why.
      else if (wire.received() === receivedBefore) throw await channel.explain(wire.received() > 0);
      else return;
    }
  }

  const packets = pktReader(source(), name);
  let last: Packet | null = null;
  const reader: PktReader = {
    async packet() {
      last = await packets.packet();
      return last;
    },
    rest: () => packets.rest(),
    close: () => packets.close(),
  };

  async function limited<T>(work: () => Promise<T>, aborting: AbortSignal | undefined): Promise<T> {
    throwIfAborted(aborting);
    receivedBefore = wire.received();
    const onAbort = () => wire.destroy(abortReason(aborting!));
    const timer = setTimeout(() => {
      const seconds = limits.totalMs / 1000;
      wire.destroy(new AgentqError("origin-timeout", `${name} took more than ${seconds} s.`));
    }, Math.min(limits.totalMs, 0x7fffffff));
    aborting?.addEventListener("abort", onAbort, { once: true });
    // Whatever follows the advertisement of receive-pack is a push.
    const isRead = service === "git-upload-pack" || receivedBefore === 0;
    const transfer = { bytes: wire.received, isWaiting: wire.isWaiting };
    const stopListening = isRead ? limits.silence?.during(transfer, wire.destroy) : undefined;
    try {
      return await work();
    } finally {
      clearTimeout(timer);
      stopListening?.();
      aborting?.removeEventListener("abort", onAbort);
    }
  }

  try {
    const advertisement = await limited(
      () => readAdvertisement(reader, service, name, false),
      signal,
    );
    return {
      advertisement,
      reader,
      pipe: wire,
      channel,
      asked: [],
      flushed: () => last?.kind === "flush",
      limited,
      finish() {
        // A flush in place of a request ends upload-pack and receive-pack without a complaint.
        wire.write(FLUSH).catch(() => {});
        channel.finish();
      },
      destroy: () => channel.destroy(),
    };
  } catch (error) {
    channel.destroy();
    throw advertisementError(error, dial, service, channel);
  }
}

/** Explains an `ERR` packet or stray output in place of the advertisement. */
function advertisementError(
  error: unknown,
  dial: Dial,
  service: Service,
  channel: Channel,
): unknown {
  if (isAgentqError(error, "server-error") && !isTemporaryMessage(error)) {
    const remoteOutput = String(error.details?.remoteOutput ?? "");
    const said = JSON.stringify(remoteOutput.slice(0, 1000));
    const details = { remoteOutput };
    return service === "git-upload-pack"
      ? new AgentqError(
        "origin-not-found",
        `${dial.name} did not provide the repository: ${said}.`,
        {
          details,
        },
      )
      : new AgentqError("forbidden", `${dial.name} does not accept pushes: ${said}.`, {
        details,
        ...(dial.kind === "git"
          ? {
            hint: "A git daemon accepts pushes only with --enable=receive-pack. Use ssh or https.",
          }
          : {}),
      });
  }
  if (isAgentqError(error, "protocol-error") && !error.retryable && dial.kind === "ssh") {
    return new AgentqError("protocol-error", error.message, {
      cause: error,
      hint:
        "A login script on the server may be printing to standard output. Check that `ssh HOST true` prints nothing.",
      ...(channel.said() === "" ? {} : { details: { remoteOutput: channel.said() } }),
    });
  }
  return error;
}
