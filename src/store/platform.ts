/** A store's platform, limits and waiting policy. Tests can replace the platform. */
import { nodeFiles } from "../platform/fs/files.ts";
import { randomBytes } from "../platform/hash.ts";
import { hostProbe, processIdentity } from "../platform/process/host.ts";
import type { LockWait } from "./lock/lock.ts";
import type { StoreLimits, StoreOptions, StorePlatform } from "./types.ts";

export const DEFAULT_LIMITS: StoreLimits = {
  maxPayloadBytes: 16 * 1024 * 1024,
  maxStateBytes: 8 * 1024 * 1024,
  maxSlots: 10_000,
};

const DEFAULT_LOCK_TIMEOUT_MS = 45_000;

export function storePlatform(options: StoreOptions): StorePlatform {
  const given = options.platform ?? {};
  return {
    files: given.files ?? nodeFiles,
    identity: given.identity ?? processIdentity(),
    probe: given.probe ?? hostProbe(),
    token: given.token ?? randomToken,
    now: given.now,
    sleep: given.sleep ?? ((ms) => new Promise((resolve) => setTimeout(resolve, ms))),
  };
}

/** Returns 128 random bits in hexadecimal. */
const randomToken = (): string => randomBytes(16).toString("hex");

export function storeWait(root: string, options: StoreOptions): LockWait {
  return {
    root,
    timeoutMs: options.lockTimeoutMs ?? DEFAULT_LOCK_TIMEOUT_MS,
    recoverStale: options.recoverStale ?? process.env.AGENTQ_RECOVER_STALE === "1",
    signal: options.signal,
  };
}
