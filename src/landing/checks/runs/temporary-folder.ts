/** The `TMPDIR` of an attempt. It lies in the machine's own, because a sandbox may allow no other. */
import fs from "node:fs";
import { dirname, join, resolve } from "node:path";
import { attempt } from "../../../errors.ts";
import { nodeOs } from "../../../platform/builtins.ts";
import { errnoOf } from "../../../platform/fs/durable.ts";
import { hash, randomBytes } from "../../../platform/hash.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { removeCheckout } from "../checkouts/checkouts.ts";
import { hasMount, recordSetAside } from "../checkouts/unremovable.ts";
import { quietly } from "../../../platform/quietly.ts";

/** It is short, because the path of a Unix socket may have only about 100 bytes. */
export const FOLDER_NAME = /^aq[0-9a-z]{4}$/;
const nameFrom = (hex: string): string =>
  `aq${parseInt(hex.slice(0, 10), 16).toString(36).padStart(4, "0").slice(-4)}`;

const MAX_NAMES = 20;

/**
 * A checkout gets the same name each time if that is free, because Go's test cache and others depend on `TMPDIR`.
 * Where no folder can be made, the path only marks processes.
 */
export function makeFolder(checkout: string): { folder: string; hasFolder: boolean } {
  const parent = resolve(nodeOs().tmpdir());
  let folder = join(parent, nameFrom(hash("sha256", checkout)));
  for (let tries = 0; tries < MAX_NAMES; tries++) {
    try {
      fs.mkdirSync(folder, { mode: 0o700 });
    } catch (error) {
      folder = join(parent, nameFrom(randomBytes(8).toString("hex")));
      if (errnoOf(error) === "EEXIST") continue;
      break;
    }
    openToOthers(folder);
    linkSockets(folder);
    return { folder, hasFolder: true };
  }
  return { folder, hasFolder: false };
}

/** Root's checks may start a server as another user, who must be able to use the folder too. */
function openToOthers(folder: string): void {
  if (process.geteuid?.() !== 0) return;
  quietly(() => fs.chmodSync(folder, fs.statSync(dirname(folder)).mode));
}

function isOwnFolder(folder: string): boolean {
  const stat = attempt(() => fs.lstatSync(folder));
  return stat?.isDirectory() === true && stat.uid === process.geteuid?.();
}

/** A service that runs on the machine may listen at the top of its folder. */
function linkSockets(folder: string): void {
  quietly(() => {
    for (const entry of fs.readdirSync(dirname(folder), { withFileTypes: true })) {
      if (!entry.isSocket()) continue;
      quietly(() => fs.symlinkSync(join(dirname(folder), entry.name), join(folder, entry.name)));
    }
  });
}

/** A sandbox may hide the folder behind an empty one, or run the check as another user. */
export function sandboxPrelude(folder: string): string {
  const [own, parent] = [shellWord(folder), shellWord(dirname(folder))];
  return `[ "\${TMPDIR-}" != ${own} ] || [ -w ${own} ] || mkdir ${own} 2>/dev/null || TMPDIR=${parent}; `;
}

/** Also removes read-only folders. It leaves a folder that is another user's, or below which something is mounted. */
export function removeFolder(folder: string, state: string | null): void {
  quietly(() => {
    if (!isOwnFolder(folder)) return;
    if (quietly(() => fs.rmdirSync(folder))) return;
    if (hasMount(folder)) return;
    fs.chmodSync(folder, 0o700);
    fs.rmSync(join(folder, ".git"), { recursive: true, force: true });
    fs.writeFileSync(join(folder, ".git"), "", { flag: "wx" });
    if (!removeCheckout(folder)) recordSetAside(state, [dirname(folder)]);
  });
}
