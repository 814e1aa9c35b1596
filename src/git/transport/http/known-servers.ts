/**
 * Lets a long call that opens its origin many times ask for the server's capabilities once. Only an advertisement of
 * protocol 2 is shared, because it lists no refs.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Advertisement } from "../protocol/advertisement.ts";

/** The advertisements of git-upload-pack, by URL. */
export type KnownServers = Map<string, Extract<Advertisement, { version: 2 }>>;

const storage = new AsyncLocalStorage<KnownServers>();

/** The origins that `work` opens share what their servers have advertised. */
export const rememberingServers = <T>(work: () => T): T => storage.run(new Map(), work);

/** Undefined outside {@link rememberingServers}. */
export const knownServers = (): KnownServers | undefined => storage.getStore();
