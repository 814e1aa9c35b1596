/** Writes and syncs a transaction's files in order, then deletes released objects (see `transaction.ts`). */
import { AgentqError } from "../../errors.ts";
import { ioError, syncError, withIoError } from "../../platform/fs/durable.ts";
import {
  type Descriptor,
  type FileStat,
  type FileSystem,
  type SyncRequest,
} from "../../platform/fs/files.ts";
import { quietly } from "../../platform/quietly.ts";
import type { Admitted, StoreContext } from "../admission.ts";
import { assertSame, assertUnchanged, changed, lstatOrNull } from "../admit.ts";
import { assertHeld, type ExclusiveFile } from "../lock/exclusive.ts";
import { objectDirectory, payloadPath } from "../layout.ts";
import { makeObjects } from "../payload.ts";
import { replaceState, uncertain } from "./replace-state.ts";
import type { StoreSite } from "../sites.ts";
import type { Token } from "../types.ts";

/**
 * Writes the objects and the new state, renames the state into place, syncs its directory and returns its metadata. An
 * error before the rename undoes everything. An error after it is `commit-uncertain` or `durability-unavailable`.
 */
export async function commit(
  context: StoreContext,
  lock: ExclusiveFile,
  admitted: Admitted,
  objects: ReadonlyMap<Token, Uint8Array>,
  state: readonly Uint8Array[],
): Promise<FileStat> {
  const { paths, platform } = context;
  const { files } = platform;
  let written: FileStat;
  let old: Descriptor | null = null;
  try {
    written = await write(context, lock, objects, state);
    assertHeld(platform, lock);
    // This also detects a replaced root, which would have a different namespace directory.
    assertSame(files, paths.namespace, admitted.namespace);
    // If the file was modified in place, it is no longer the state that this change is based on.
    assertUnchanged(files, paths.state, admitted.stateFile);
    // Hold the old file open until the new one is durable. A power failure in between may restore the old state, and
    // freeing its blocks takes time.
    old = files.hold(paths.state, admitted.stateFile.dev);
    replaceState(context, lock, written, admitted.stateFile, old !== null);
  } catch (error) {
    if (old !== null) files.close(old);
    if (!(error instanceof AgentqError && error.code === "commit-uncertain")) {
      abort(context, objects);
    }
    throw error;
  }
  try {
    files.syncDirectory("state.sync-parent", paths.namespace);
    return assertSame(files, paths.state, written);
  } catch (error) {
    const cause = syncError(paths.namespace, error);
    if (cause.code === "durability-unavailable") throw cause;
    throw cause.code === "identity-changed"
      ? uncertain(paths.state, cause, "was written, but another file has replaced it")
      : uncertain(paths.state, cause);
  } finally {
    if (old !== null) await files.letGo([old]);
  }
}

/** How many payload files are open at once. This stays well below the limit on open files. */
const MAX_OPEN = 100;

/**
 * Writes and syncs the new objects and the new state. The syncs only have to precede the rename, so they run
 * concurrently.
 */
async function write(
  context: StoreContext,
  lock: ExclusiveFile,
  objects: ReadonlyMap<Token, Uint8Array>,
  state: readonly Uint8Array[],
): Promise<FileStat> {
  const { paths } = context;
  const { files } = context.platform;
  const { path: temp, fd } = lock.announcement!;
  // The lock's announcement is still empty, and serves as the temporary file.
  const writeTemp = (): void =>
    withIoError("write", temp, () => files.write("state.write-temp", fd, state));
  if (objects.size === 0) {
    writeTemp();
    withIoError("write", temp, () => files.sync("state.sync-temp", fd));
  }
  const all = [...objects];
  for (let from = 0; from < all.length; from += MAX_OPEN) {
    const made = await makeObjects(files, paths, all.slice(from, from + MAX_OPEN));
    try {
      const syncs: NamedSync[] = [
        ...made.map(({ path, fd }) => ({ site: "object.sync-file", path, fd }) as const),
        ...made.map(({ directory }) => directorySync("object.sync-directory", directory)),
      ];
      if (from + MAX_OPEN >= all.length) {
        writeTemp();
        syncs.push(directorySync("objects.sync", paths.objects));
        syncs.push({ site: "state.sync-temp", path: temp, fd });
      }
      await syncAll(files, syncs);
    } finally {
      for (const { fd } of made) files.close(fd);
    }
  }
  return withIoError("write", temp, () => files.fstat(fd));
}

type NamedSync = SyncRequest<StoreSite> & { readonly path: string };

function directorySync(site: StoreSite, path: string): NamedSync {
  return { site, path, directory: path };
}

/** Waits for all syncs to finish, then throws the first error, if any. */
async function syncAll(
  files: FileSystem<StoreSite>,
  syncs: readonly NamedSync[],
): Promise<void> {
  const errors = await files.syncAll(syncs);
  const failed = errors.findIndex((error) => error !== null);
  if (failed < 0) return;
  const { path } = syncs[failed]!;
  if ("directory" in syncs[failed]!) throw syncError(path, errors[failed]);
  throw ioError("sync", path, errors[failed]);
}

/** Deletes the objects of a failed commit. Any that cannot be deleted are left as orphans for `gc`. */
function abort(context: StoreContext, objects: ReadonlyMap<Token, Uint8Array>): void {
  const { files } = context.platform;
  for (const object of objects.keys()) {
    const directory = objectDirectory(context.paths, object);
    if (!quietly(() => assertObjectDirectory(context, directory))) continue;
    quietly(() => files.unlink("abort.unlink-payload", payloadPath(context.paths, object)));
    quietly(() => files.rmdir("abort.rmdir-object", directory));
  }
}

/** How many deleted objects are held open at once. Each takes two descriptors. */
const MAX_HELD = 50;

/**
 * Throws unless the object is a directory owned by this user, on the same device as `objects/`. If it had been replaced
 * by a symlink, deleting its payload would delete an unrelated file or another message's payload.
 */
function assertObjectDirectory(
  { platform: { files }, paths, policy }: StoreContext,
  directory: string,
): void {
  const found = lstatOrNull(files, directory);
  const isOurs = !policy.strictModes || files.uid === null || found?.uid === files.uid;
  const dev = lstatOrNull(files, paths.objects)?.dev;
  if (found?.kind !== "directory" || found.dev !== dev || !isOurs) throw changed(directory);
}

/**
 * Deletes released objects, under the lock so that no transaction is about to read them. This thread only unlinks the
 * names. Other threads free the blocks, which takes much longer. Failures are ignored.
 */
export async function collect(
  context: StoreContext,
  released: readonly Token[],
  dev: bigint,
): Promise<void> {
  const { platform: { files }, paths } = context;
  for (let from = 0; from < released.length; from += MAX_HELD) {
    const held: (Descriptor | null)[] = [];
    for (const object of released.slice(from, from + MAX_HELD)) {
      const [directory, payload] = [objectDirectory(paths, object), payloadPath(paths, object)];
      if (!quietly(() => assertObjectDirectory(context, directory))) continue;
      held.push(files.hold(payload, dev), files.hold(directory, dev));
      quietly(() => files.unlink("collect.unlink", payload));
      quietly(() => files.rmdir("collect.rmdir", directory));
    }
    await files.letGo(held.filter((fd) => fd !== null));
  }
}
