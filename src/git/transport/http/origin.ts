/**
 * An origin over smart HTTP. Start here for this folder: smart.ts speaks the protocol, client.ts does HTTP/1.1,
 * connect.ts handles proxies and TLS, and credentials.ts finds credentials.
 */
import { isAgentqError } from "../../../errors.ts";
import { pktReader } from "../pkt-line.ts";
import { isRedirect, retryTransient } from "../protocol/again.ts";
import {
  type Advertisement,
  listedBy,
  readAdvertisement,
  shallowBy,
} from "../protocol/advertisement.ts";
import { dryRunOver } from "../protocol/dry-run.ts";
import { pushOver, type PushWire } from "../protocol/push.ts";
import { type ReadingOptions, readingOver, tipsOf } from "../protocol/reading.ts";
import { checkPushCapabilities } from "../protocol/receive-pack.ts";
import { pushShown, type ShownWire } from "../protocol/shown.ts";
import type { UploadWire } from "../protocol/upload-wire.ts";
import type { Origin } from "../../types.ts";
import { knownServers } from "./known-servers.ts";
import { openSmartHttp, type Service, type SmartHttp, type SmartOptions } from "./smart.ts";

export interface HttpOriginOptions extends SmartOptions, ReadingOptions {
  /** How long a new ref may be missing from the advertisement. */
  readonly shownMs?: number;
}

export function openHttpOrigin(url: URL, printable: string, options: HttpOriginOptions): Origin {
  let server = openSmartHttp(url, options);
  /** The previous session, whose last requests may still be running. */
  let retired: SmartHttp | null = null;
  const known = knownServers();
  /** An earlier origin's advertisement, which serves until a read fails. */
  let borrowed = known?.get(printable);
  let uploads: Promise<Advertisement> | null = null;
  let receives: Promise<Advertisement> | null = null;
  let onAnswer = (): void => {};
  /** Until the first answer, overlapping requests would each follow redirects and search for a credential. */
  const firstAnswer = new Promise<void>((resolve) => onAnswer = resolve);

  /** Retries a read. If it fails at or after a redirect, starts a new session: only first requests follow redirects. */
  async function orFromStart<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const asked = server;
    try {
      return await retryTransient(work, signal);
    } catch (error) {
      // The server may have changed, so the next read begins with its advertisement.
      known?.delete(printable);
      borrowed = undefined;
      const isMoved = asked.isRedirected || isAgentqError(error) && isRedirect(error);
      if (isMoved && asked === server && !signal?.aborted) {
        retired?.close();
        [retired, server] = [server, openSmartHttp(url, options)];
        uploads = receives = null;
      }
      throw error;
    }
  }

  const advertise = (service: Service, signal?: AbortSignal): Promise<Advertisement> =>
    orFromStart(() => advertiseOnce(service, signal), signal);

  async function advertiseOnce(service: Service, signal?: AbortSignal): Promise<Advertisement> {
    const reader = pktReader(await server.advertise(service, signal), server.name);
    try {
      const advertisement = await readAdvertisement(reader, service, server.name, true);
      // Reading to the end lets the connection be used again.
      while (await reader.packet() !== null);
      // Only a request for an advertisement follows a redirect, so such a server is asked each time.
      if (advertisement.version === 2 && !server.isRedirected) known?.set(printable, advertisement);
      return advertisement;
    } catch (error) {
      await reader.close();
      throw error;
    }
  }

  /** The server's capabilities, cached. Protocol 0 also lists refs, which must be fresh. */
  async function uploadPack(fresh: boolean, signal?: AbortSignal): Promise<Advertisement> {
    if (borrowed) return borrowed;
    if (uploads && fresh && (await uploads).version !== 2) uploads = null;
    const asking = uploads ??= advertise("git-upload-pack", signal);
    asking.then(onAnswer, () => {
      if (uploads === asking) uploads = null;
    });
    return asking;
  }

  async function receivePack(signal?: AbortSignal): Promise<Advertisement> {
    const asking = receives ??= advertise("git-receive-pack", signal);
    asking.catch(() => {
      if (receives === asking) receives = null;
    });
    return asking;
  }

  const wire: UploadWire = {
    get name() {
      return server.name;
    },
    isStateless: true,
    describe: (signal) => uploadPack(false, signal),
    list: (signal) => uploadPack(true, signal),
    offer: (signal) => uploadPack(true, signal),
    ask: (_asking, advertisement, request, read, signal) =>
      orFromStart(async () => {
        const answer = await server.call("git-upload-pack", request(advertisement), {
          ...(advertisement.version === 2 ? { version: advertisement.version } : {}),
          signal,
        });
        const reader = pktReader(answer, server.name);
        try {
          const result = await read(reader, advertisement);
          while (await reader.packet() !== null);
          onAnswer();
          return result;
        } finally {
          await reader.close();
        }
      }, signal),
  };
  // `bringsFiles` is never true over HTTP, so it is not worth a request.
  const { common, negotiates, bringsFiles: _, ...reading } = readingOver(wire, options);
  /** Ends the requests that nobody waits for, such as a response in which a hook is still printing. */
  const closing = new AbortController();
  const lingering = new Set([closing]);

  const pushing: PushWire = {
    get name() {
      return server.name;
    },
    refs: reading.refs,
    common,
    negotiates,
    async prepare(signal) {
      const advertisement = await receivePack(signal);
      const { capabilities } = advertisement;
      checkPushCapabilities(capabilities, server.name);
      const ending = new AbortController();
      return {
        capabilities,
        tips: tipsOf(advertisement),
        async send(body, sendOptions) {
          const { signal: asked } = sendOptions;
          const signal = asked ? AbortSignal.any([asked, ending.signal]) : ending.signal;
          return pktReader(
            await server.call("git-receive-pack", body, { ...sendOptions, signal }),
            server.name,
          );
        },
        leave: () => void lingering.add(ending),
      };
    },
  };
  const shown: ShownWire = {
    refs: reading.refs,
    listed: async (signal) => listedBy(await advertise("git-receive-pack", signal)),
    push: (updates, objects, options) =>
      (options.dryRun ? dryRunOver : pushOver)(pushing, updates, objects, options),
  };

  return {
    kind: "http",
    url: printable,
    async login(signal, { fresh = false } = {}) {
      if (fresh) receives = null;
      // A public server asks for credentials only on a push.
      await receivePack(signal);
      return server.login();
    },
    async expectPush(signal) {
      await firstAnswer;
      // The next read goes first, so that it gets the open connection.
      await new Promise((resolve) => setImmediate(resolve));
      receives ??= advertise("git-receive-pack", AbortSignal.any([signal, closing.signal]));
      // A failure is kept until `receivePack` has reported it, because a rejected login must not be repeated.
      receives.catch(() => {});
    },
    ...reading,
    shallow: async (signal) => shallowBy(await receivePack(signal)),
    objects: () => null,
    sinceRateLimit: () => options.limiter.sinceRateLimit(),
    push: (updates, objects, pushOptions = {}) =>
      pushShown(shown, updates, objects, pushOptions, options.shownMs),
    close() {
      options.limiter.close();
      for (const ending of lingering) ending.abort();
      retired?.close();
      server.close();
    },
  };
}
