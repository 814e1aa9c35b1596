/** Step 1: lists what each side changed, and reads as few directories as it can. */
import { MODE, type TreeEntry } from "../../git/objects/tree.ts";
import type { Oid } from "../../git/types.ts";
import { type TreeListing, unsharedEntries } from "../../git/objects/tree-listing.ts";
import { exists, fileIn, isDirectory, NOTHING, sameVersion, type Version } from "../entry.ts";
import {
  type BySide,
  mapThree,
  type MergeJob,
  opposite,
  type Side,
  SIDES,
  type Three,
} from "./model.ts";

export interface Changes {
  /** The files that are not the same in all three trees, except those in unread directories. */
  readonly files: Map<string, Three<Version>>;
  /** Directories that only this side changed, with its version. The merge takes them whole. */
  readonly unread: BySide<Map<string, Version>>;
  /** Directories of the base that this side no longer has, except unread ones. */
  readonly removedDirectories: BySide<Set<string>>;
  /** The sides that removed a path which the other side changed. Only their renames can matter. */
  readonly renamingSides: Set<Side>;
}

/** Lists the changes. Those of a side whose renames can matter are listed completely. */
export function listChanges(job: MergeJob): Changes {
  const changes = compareTrees(job, new Set());
  const { renamingSides } = changes;
  return renamingSides.size === 0 ? changes : compareTrees(job, renamingSides);
}

function compareTrees({ trees, roots }: MergeJob, readWhole: ReadonlySet<Side>): Changes {
  const changes: Changes = {
    files: new Map(),
    unread: { ours: new Map(), theirs: new Map() },
    removedDirectories: { ours: new Set(), theirs: new Set() },
    renamingSides: new Set(),
  };
  const pending = [{ prefix: "", parent: mapThree(roots, asDirectory) }];
  for (let next = pending.pop(); next; next = pending.pop()) {
    const { prefix, parent } = next;
    const listings = mapThree(parent, (one) => trees.listing(exists(one) ? one.oid : null));
    // What was added to a removed directory may have to move, file by file.
    const maySkip = exists(parent.ours) && exists(parent.theirs);
    for (const name of changedNames(listings)) {
      const path = prefix + name;
      const entries = mapThree(listings, (listing) => listing.named(name).at(-1));

      const files = mapThree(entries, fileIn);
      if (sidesThatChanged(files).length > 0) changes.files.set(path, files);
      const directories = mapThree(entries, directoryIn);
      for (const side of SIDES) {
        if (removedWhatChanged(side, files) || removedWhatChanged(side, directories)) {
          changes.renamingSides.add(side);
        }
      }

      const [first, second] = sidesThatChanged(directories);
      if (first === undefined) continue;
      if (second === undefined && maySkip && !readWhole.has(first)) {
        changes.unread[first].set(path, directories[first]);
        continue;
      }
      for (const side of SIDES) {
        if (removed(side, directories)) changes.removedDirectories[side].add(path);
      }
      pending.push({ prefix: `${path}/`, parent: directories });
    }
  }
  return changes;
}

function changedNames(listings: Three<TreeListing>): Set<string> {
  const names = new Set<string>();
  const { base } = listings;
  for (const side of SIDES) {
    const listing = listings[side];
    if (listing === base) continue;
    const [gone, fresh] = unsharedEntries(base, listing);
    for (const { path } of [...fresh, ...gone]) {
      const [old, now] = [base.named(path).at(-1), listing.named(path).at(-1)];
      if (old?.oid !== now?.oid || old?.mode !== now?.mode) names.add(path);
    }
  }
  return names;
}

const asDirectory = (oid: Oid): Version => ({ mode: MODE.tree, oid });

const directoryIn = (entry: TreeEntry | undefined): Version =>
  entry && isDirectory(entry.mode) ? asDirectory(entry.oid) : NOTHING;

export const changed = (side: Side, versions: Three<Version>): boolean =>
  !sameVersion(versions.base, versions[side]);

export const added = (side: Side, versions: Three<Version>): boolean =>
  !exists(versions.base) && exists(versions[side]);

export const removed = (side: Side, versions: Three<Version>): boolean =>
  exists(versions.base) && !exists(versions[side]);

const removedWhatChanged = (side: Side, versions: Three<Version>): boolean =>
  removed(side, versions) && changed(opposite(side), versions);

const sidesThatChanged = (versions: Three<Version>): Side[] =>
  SIDES.filter((side) => changed(side, versions));
