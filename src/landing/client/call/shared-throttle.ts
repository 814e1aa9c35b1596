/**
 * Tells the other processes of a state directory that an origin throttles. The command whose ticket got the 429 is
 * seldom the one that posts its claim. The note holds back no request, and errors are ignored.
 */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../errors.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { hash } from "../../../platform/hash.ts";

/** A longer pause is noted as this long, so that a wrong clock or an old credential has no lasting effect. */
const MAX_PAUSE_MS = 60_000;

export interface SharedThrottle {
  notePause(ms: number): void;
  /** Like `Origin.sinceRateLimit`, but never 0, which would mean that this process's requests wait. */
  sinceRateLimit(): number;
}

/** The note is an empty directory, whose modification time is the end of the pause. */
export function sharedThrottle(stateDirectory: () => string, url: string): SharedThrottle {
  let known: string | undefined;
  const path = (): string =>
    known ??= join(stateDirectory(), "hints", `throttled-${hash("sha256", url).slice(0, 16)}`);
  return {
    notePause(ms) {
      const end = new Date(Date.now() + Math.min(ms, MAX_PAUSE_MS));
      // After a failure, the others find out with their next push.
      attempt(() => {
        makeBelow(stateDirectory(), path(), 0o700);
        fs.lutimesSync(path(), end, end);
      });
    },
    sinceRateLimit() {
      const end = attempt(() => fs.lstatSync(path(), { throwIfNoEntry: false })?.mtimeMs);
      const since = Date.now() - Math.floor(end ?? -Infinity);
      return since < -MAX_PAUSE_MS ? Infinity : Math.max(1, since);
    },
  };
}
