/** Starts an empty private repository with a boundary commit of the clone, so that a server sends only differences. */
import { isAgentqError } from "../../../errors.ts";
import { parseCommitLinks } from "../../../git/objects/commit.ts";
import { copyBlobs } from "../../../git/objects/copy-blobs.ts";
import type { ObjectStore } from "../../../git/objects/odb.ts";
import { isGitlinkMode, isTreeMode, parseTree } from "../../../git/objects/tree.ts";
import type { Enumerated } from "../../../git/history/enumerate.ts";
import { storePack } from "../../../git/pack/pack-store.ts";
import { fetchedList } from "../../../git/refs/fetched-list.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import type { Oid } from "../../../git/types.ts";

/** The zlib level. Trees consist mostly of ids, which do not compress. */
const STORED = 0;

/** A partial store gets no blobs yet, because many commands never read them. */
export async function seedFromClone(store: ObjectStore, signal?: AbortSignal): Promise<void> {
  const { nearby: clone, isPartial } = store;
  const fetched = fetchedList(store);
  if (!clone || !store.depth || fetched.list().length > 0) return;
  try {
    const [commit] = clone.shallow?.() ?? [];
    if (commit === undefined) return;
    const pause = pacer(signal);
    const trees = new Set([parseCommitLinks(clone.read(commit).data, commit).tree]);
    const blobs: Oid[] = [];
    for (const tree of trees) {
      for (const { mode, oid } of parseTree(clone.read(tree).data, tree)) {
        if (isTreeMode(mode)) trees.add(oid);
        else if (!isPartial && !isGitlinkMode(mode)) blobs.push(oid);
      }
      await pause();
    }
    if ((await copyBlobs(clone, blobs, store, signal)).length > 0) return;
    // One pack makes them visible together. The presence of a tree is taken to mean that its subtrees are present.
    const list = [...trees].map((oid): Enumerated => ({ oid, type: "tree" }));
    list.push({ oid: commit, type: "commit" });
    storePack(store.packDirectory, clone, list, { promisor: isPartial === true, level: STORED });
    store.refresh();
    fetched.add([commit], []);
  } catch (error) {
    // If the clone was deleted or is damaged, the origin sends everything.
    if (signal?.aborted || !isAgentqError(error)) throw error;
  }
}
