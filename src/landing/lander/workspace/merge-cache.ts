/**
 * Keeps a workspace's merges for all the trains and forecasts of a process.
 *
 * A merge also depends on which tickets were refused or cancelled, and its key cannot name them all. So it serves
 * another train only while the queue has the same results. The user that had it in its last train keeps it regardless.
 */
import { setNewest } from "../../../platform/recent-entries.ts";

/** How many merges are kept for other users. */
const MAX_SHARED = 256;

export interface SharedMerges<T> {
  results: string;
  /** The least recently used comes first. */
  readonly byKey: Map<string, T>;
}

export interface MergeCache<T> {
  /** Begins a train. `results` changes whenever a ticket gets a result. */
  begin(results: string): void;
  get(key: string, merge: () => Promise<T>): Promise<T>;
  /** Ends a train, and forgets this user's merges that it did not ask for. */
  end(): void;
  values(): Iterable<T>;
}

export function createMergeCache<T>(shared: SharedMerges<T>): MergeCache<T> {
  const own = new Map<string, T>();
  let unused = new Set<string>();
  let results = "";

  function share(key: string, value: T): void {
    if (shared.results !== results) shared.byKey.clear();
    shared.results = results;
    setNewest(shared.byKey, key, value, MAX_SHARED);
  }

  return {
    begin(now) {
      results = now;
      unused = new Set(own.keys());
    },
    async get(key, merge) {
      const known = own.get(key) ?? (shared.results === results ? shared.byKey.get(key) : null);
      const value = known ?? await merge();
      unused.delete(key);
      own.set(key, value);
      share(key, value);
      return value;
    },
    end() {
      for (const key of unused) own.delete(key);
    },
    values: () => own.values(),
  };
}
