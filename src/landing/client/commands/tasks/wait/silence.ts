/** How long `wait` stays for an origin that sends nothing. */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../../../errors.ts";
import type { SilenceLimit } from "../../../../../git/transport/silence.ts";
import { systemClock } from "../../../../../platform/clock.ts";
import { makeBelow } from "../../../../../platform/fs/make-below.ts";
import { hash } from "../../../../../platform/hash.ts";
import type { Context } from "../../../call/context.ts";

/** A busy git server sends a keep-alive packet every 5 s. */
const PATIENCE_MS = 10_000;
/** For a `wait` with nothing to follow, during an outage that an earlier one has found. */
const OUTAGE_PATIENCE_MS = 3000;
/** After this long, an origin that has come back slow gets its full time again. */
const OUTAGE_MS = 15 * 60_000;

/** The limit of a call that begins now. Until its timeout has passed, only the transport's limits apply. */
export function silenceAfter(timeoutSeconds: number): SilenceLimit {
  const deadline = systemClock.monotonic() + timeoutSeconds * 1000;
  return (silentMs) => silentMs >= PATIENCE_MS && systemClock.monotonic() >= deadline;
}

export interface Outage {
  /** How long a `wait` with nothing to follow stays for the origin's next byte. */
  readonly patienceMs: number;
  note(): void;
  end(): void;
}

/** The note is an empty directory, made when the origin was first silent. Errors are ignored. */
export function outageOf(context: Context, url: string): Outage {
  const path = (): string =>
    join(context.stateDirectory, "hints", `silent-${hash("sha256", url).slice(0, 16)}`);
  const began = attempt(() => fs.lstatSync(path(), { throwIfNoEntry: false })?.mtimeMs);
  const isKnown = began !== undefined && Math.abs(Date.now() - began) < OUTAGE_MS;
  function end(): void {
    if (began !== undefined) attempt(() => fs.rmdirSync(path()));
  }
  return {
    patienceMs: isKnown ? OUTAGE_PATIENCE_MS : PATIENCE_MS,
    note() {
      if (isKnown) return;
      end();
      attempt(() => makeBelow(context.stateDirectory, path(), 0o700));
    },
    end,
  };
}
