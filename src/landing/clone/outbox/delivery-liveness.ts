/**
 * Liveness markers of the processes that hold a submission, in `<state>/deliveries`. A claim stores its marker as
 * `life`, so that a holder that was killed in another container can be proved dead.
 */
import { join } from "node:path";
import {
  askLife,
  endedLives,
  type Life,
  LIFE_MARK,
  showLife,
} from "../../../platform/process/liveness.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import type { Json } from "../../../store/types.ts";

const directoryIn = (stateDirectory: string) => join(stateDirectory, "deliveries");

/**
 * Creates this process's liveness marker, and removes the markers of dead processes that no claim in `notes` refers to.
 * Returns null if no marker can be created. This process's claims then expire by age.
 */
export async function startLiveness(
  stateDirectory: string,
  notes: () => Promise<Json[]>,
): Promise<Life | null> {
  const directory = directoryIn(stateDirectory);
  try {
    makeBelow(stateDirectory, directory, 0o700);
    const ended = endedLives(directory);
    try {
      const needed = ended.length === 0 ? [] : (await notes()).map(markIn);
      for (const one of ended) if (!needed.includes(one.mark)) one.forget();
    } finally {
      for (const one of ended) one.leave();
    }
    return showLife(directory, () => 0o600);
  } catch {
    return null;
  }
}

/** Whether the liveness marker proves that the holder with this claim note has ended. */
export function hasEnded(stateDirectory: string, note: Json | null): boolean {
  const mark = markIn(note);
  return mark !== null && askLife(directoryIn(stateDirectory), mark) === "gone";
}

function markIn(note: Json | null): string | null {
  const life = (note as { life?: unknown } | null)?.life;
  return typeof life === "string" && LIFE_MARK.test(life) ? life : null;
}
