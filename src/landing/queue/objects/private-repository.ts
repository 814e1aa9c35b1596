/**
 * The lander's private repository is a cache: a damaged one is replaced.
 *
 *   missing or damaged ──next open──▶ new, with a new id ──damage found in use──▶ marked as damaged
 *
 * A lander that was using the old one sees the new id and stops without a verdict (own-damage.ts).
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { attempt } from "../../../errors.ts";
import { initRepository } from "../../../git/repository/init.ts";
import { withLock } from "../../../git/refs/ref-update.ts";
import { SHA1 } from "../../../git/objects/object-format.ts";
import type { ObjectFormat } from "../../../git/types.ts";
import { ioError, replaceFileDurable, writingTo } from "../../../platform/fs/durable.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { removeAbandoned, temporaryPath } from "../../../platform/fs/temporary.ts";

const ID = "agentq-id";
const DAMAGED = "agentq-damaged";

/** Creates the repository, unless a usable one exists. */
export function ensurePrivateRepository(
  directory: string,
  config: string,
  attributes: string | Uint8Array | null,
  format: ObjectFormat = SHA1,
): void {
  const parent = dirname(directory);
  removeAbandoned(parent, [".new-", ".old-"]);
  if (isUsable(directory, format)) return;
  // Create it under a temporary name and rename it, so that no process sees an incomplete repository.
  const made = temporaryPath(parent, ".new-");
  const old = temporaryPath(parent, ".old-");
  try {
    initRepository(made, { bare: true, branch: "main", config, format });
    writingTo(made, () => fs.writeFileSync(join(made, ID), randomBytes(16).toString("hex")));
    if (attributes) replaceFileDurable(join(made, "info", "attributes"), attributes);
    if (fs.existsSync(directory)) {
      // Without the lock, the slower of two processes could discard the faster one's new repository.
      withLock(`${directory}.lock`, basename(directory), parent, () => {
        if (fs.existsSync(directory) && !isUsable(directory, format)) fs.renameSync(directory, old);
      });
    }
    fs.renameSync(made, directory);
  } catch (error) {
    fs.rmSync(made, { recursive: true, force: true });
    if (!isUsable(directory, format)) throw error;
  }
  // A check may still be writing there. A later run tries again.
  attempt(() => fs.rmSync(old, { recursive: true, force: true }));
}

/** An id that changes when the private repository is recreated. Null for a clone. */
export function repositoryId(directory: string): string | null {
  const path = join(directory, ID);
  try {
    return fs.readFileSync(path, "utf8");
  } catch (error) {
    if ((error as { code?: string }).code === "ENOENT") return null;
    throw ioError("read", path, error);
  }
}

export function markDamaged(directory: string): void {
  replaceFileDurable(join(directory, DAMAGED), "");
}

function isUsable(directory: string, format: ObjectFormat): boolean {
  const has = (name: string) => fs.existsSync(join(directory, name));
  if (has(DAMAGED) || !["HEAD", "config", "refs", "objects/pack"].every(has)) return false;
  // Detect truncated packs now. One that only a check's git reads would make the check fail.
  const packs = join(directory, "objects", "pack");
  try {
    return !fs.readdirSync(packs).some((name) =>
      name.endsWith(".idx") && isTruncated(join(packs, name), format)
    );
  } catch (error) {
    // Another process is replacing it.
    if ((error as { code?: string }).code === "ENOENT") return false;
    throw ioError("list", packs, error);
  }
}

/** A pack ends with its checksum, which its index repeats before its own. */
function isTruncated(index: string, { bytes }: ObjectFormat): boolean {
  try {
    const expected = checksumAt(index, 2 * bytes, bytes);
    return expected === null ||
      expected !== checksumAt(index.replace(/idx$/, "pack"), bytes, bytes);
  } catch {
    // The pack was replaced meanwhile, or is unreadable. Code that needs it will report that.
    return false;
  }
}

function checksumAt(path: string, fromEnd: number, length: number): string | null {
  const fd = fs.openSync(path, "r");
  try {
    const position = fs.fstatSync(fd).size - fromEnd;
    if (position < 0) return null;
    const checksum = Buffer.alloc(length);
    fs.readSync(fd, checksum, 0, checksum.length, position);
    return checksum.toString("hex");
  } finally {
    fs.closeSync(fd);
  }
}
