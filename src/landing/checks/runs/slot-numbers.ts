/**
 * The numbers in `AGENTQ_SLOT`, from which checks and the agents of `run` derive their ports and databases. They limit
 * nothing, unlike job slots.
 *
 * A number is in use while its lock is held, or while a process has that lock's path in its environment. So a command
 * that outlives its killed owner keeps the number, and so does a daemon that a check has left.
 */
import fs from "node:fs";
import { join } from "node:path";
import { writingTo } from "../../../platform/fs/durable.ts";
import { listEnvironments } from "../../../platform/process/marked.ts";
import { quietly } from "../../../platform/quietly.ts";
import { takeLock } from "./locks.ts";

export interface SlotNumber {
  readonly env: { readonly AGENTQ_SLOT: string; readonly AGENTQ_SLOT_LOCK: string };
  release(): void;
}

/** Takes the lowest free number, from 1. @throws `io-error` */
export function takeSlotNumber(state: string): SlotNumber {
  const given = join(state, "slot-numbers");
  writingTo(given, () => fs.mkdirSync(given, { recursive: true, mode: 0o700 }));
  const directory = fs.realpathSync(given);
  for (let number = 1;; number++) {
    const lock = takeLock(join(directory, `${number}.lock`), directory);
    if (lock === null) continue;
    const release = (): void => void quietly(lock.release);
    if (!isInherited(lock.path)) {
      return { env: { AGENTQ_SLOT: String(number), AGENTQ_SLOT_LOCK: lock.path }, release };
    }
    release();
  }
}

function isInherited(lock: string): boolean {
  const variable = `AGENTQ_SLOT_LOCK=${lock}\0`;
  return listEnvironments()?.some(({ environment }) => environment.includes(variable)) ?? false;
}
