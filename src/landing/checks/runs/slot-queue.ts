/**
 * Gives out the job slots of a state directory first come, first served. A party is one landing queue, or one `try`.
 * The processes of a party share its place, because their lander knows best which run comes next.
 *
 *   runs/waiting/<party>-<process>    when the process began to wait; touched while it waits
 *
 * A party that starts a run goes to the back. One whose processes have left holds nobody up, but keeps its place
 * for a while, because agents wait in short calls. The files only order the waiters: locks guard the slots.
 */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import { namesIn } from "../../../git/files.ts";
import { hash, randomBytes } from "../../../platform/hash.ts";
import { quietly } from "../../../platform/quietly.ts";
import { readJson } from "./state-files.ts";

/** By the age of its file: when a waiter touches it, stops holding others up, and loses its place. */
const AGE_MS = { renew: 1000, absent: 15_000, forgotten: 180_000 } as const;

const waiterSchema = z.object({ since: z.number() });

export interface SlotQueue {
  /** Takes a place, or shows that this process is still waiting. */
  wait(): void;
  /** Lets others go ahead until the next `wait`. */
  stepAside(): void;
  /** Gives up the place of the whole party. */
  served(): void;
  /** Whether no other party that is present has waited longer. */
  isFirst(): boolean;
  /** Whether a process of this party is waiting now. */
  isWaiting(): boolean;
}

export function openSlotQueue(state: string, party: string): SlotQueue {
  const directory = join(state, "runs", "waiting");
  const prefix = `${hash("sha256", party).slice(0, 16)}-`;
  const own = join(directory, prefix + randomBytes(8).toString("hex"));

  function waiters() {
    return namesIn(directory).flatMap((name) => {
      const path = join(directory, name);
      const [waiter, age] = [readJson(path, waiterSchema), ageOf(path)];
      if (waiter === null || age >= AGE_MS.forgotten) return [];
      return { ...waiter, isOurs: name.startsWith(prefix), isPresent: age < AGE_MS.absent };
    });
  }

  const waitingSince = (): number =>
    Math.min(...waiters().filter(({ isOurs }) => isOurs).map(({ since }) => since));

  function setAge(ms: number): boolean {
    const time = new Date(Date.now() - ms);
    return quietly(() => fs.utimesSync(own, time, time));
  }

  return {
    wait() {
      const age = ageOf(own);
      if (age < AGE_MS.renew || age < AGE_MS.forgotten && setAge(0)) return;
      const since = Math.min(Date.now(), waitingSince());
      quietly(() => {
        fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
        fs.writeFileSync(own, JSON.stringify({ since }), { mode: 0o600 });
      });
    },
    stepAside() {
      if (ageOf(own) < AGE_MS.absent) setAge(AGE_MS.absent + AGE_MS.renew);
    },
    served() {
      for (const name of namesIn(directory)) {
        const path = join(directory, name);
        if (name.startsWith(prefix) || ageOf(path) >= AGE_MS.forgotten) {
          quietly(() => fs.unlinkSync(path));
        }
      }
    },
    isFirst() {
      const ours = waitingSince();
      return !waiters().some(({ isOurs, isPresent, since }) =>
        !isOurs && isPresent && since < ours
      );
    },
    isWaiting: () => waiters().some(({ isOurs, isPresent }) => isOurs && isPresent),
  };
}

/** A time in the future counts as old, so that a clock that was set back blocks nobody. */
function ageOf(path: string): number {
  const modified = attempt(() => fs.statSync(path).mtimeMs) ?? -Infinity;
  return Math.abs(Date.now() - modified);
}
