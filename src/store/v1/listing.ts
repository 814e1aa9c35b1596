/** Lists a v1 queue's messages by their file names, without locking or changing anything. */
import { lstatSync } from "node:fs";
import { join } from "node:path";
import { entriesOf, v1Contents } from "./contents.ts";
import { isSame, lookAt, messageFiles } from "./leftovers.ts";

export interface V1Counts {
  readonly pending: number;
  readonly processing: number;
}

export interface V1Listing {
  /** Counts the messages in one listing of the directory. */
  counts(): V1Counts;
  /** The IDs in one listing, oldest pending first. A claimed ID is also pending if a newer message has that ID. */
  unacked(): { readonly pending: string[]; readonly processing: string[] };
  /** IDs that can be claimed, the oldest first. */
  pending(): string[];
  processing(): string[];
  failed(): string[];
}

export function v1Listing(
  queueDir: string,
  failedDir: string,
  isId: (id: string) => boolean,
): V1Listing {
  const listed = () => {
    const { messages: files } = v1Contents(queueDir);
    const withSuffix = (suffix: string) =>
      files.filter((name) => name.endsWith(suffix))
        .map((name) => name.slice(0, -suffix.length))
        .filter(isId);
    return { json: withSuffix(".json"), processing: withSuffix(".processing") };
  };
  const oldestFirst = (ids: string[]) =>
    ids.map((id) => ({ id, at: publishedAt(join(queueDir, `${id}.json`)) }))
      .sort((a, b) => a.at === b.at ? (a.id < b.id ? -1 : 1) : a.at < b.at ? -1 : 1)
      .map(({ id }) => id);
  /** Whether a claimed ID also has a newer message, as opposed to one message having two names during a claim. */
  const isAnother = (id: string) => {
    const files = messageFiles(queueDir, failedDir, id);
    // A claim moves aside a message that is enqueued while it runs, and leaves it there if it is killed.
    const json = lookAt(files.pending) ?? lookAt(files.retired);
    return json !== undefined && !isSame(json, lookAt(files.processing));
  };
  const unacked = () => {
    const { json, processing } = listed();
    const claimed = new Set(processing);
    const pending = [...json.filter((id) => !claimed.has(id)), ...processing.filter(isAnother)];
    return { processing, pending, claimed };
  };
  const pending = () => {
    const { pending, claimed } = unacked();
    return oldestFirst(pending.filter((id) => !claimed.has(id)));
  };
  return {
    counts() {
      const { pending, processing } = unacked();
      return { pending: pending.length, processing: processing.length };
    },
    unacked() {
      const { pending, processing } = unacked();
      return { pending: oldestFirst(pending), processing };
    },
    pending,
    processing: () => listed().processing,
    failed: () =>
      entriesOf(failedDir).map(({ name }) => name).filter((name) => name.endsWith(".json"))
        .map((name) => name.slice(0, -".json".length)),
  };
}

/** The file's mtime in nanoseconds, used only to order pending messages. */
function publishedAt(path: string): bigint {
  return lstatSync(path, { bigint: true, throwIfNoEntry: false })?.mtimeNs ?? 0n;
}
