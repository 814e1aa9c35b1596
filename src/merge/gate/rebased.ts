/**
 * Conflict markers committed without a merge commit: in a rebase, cherry-pick, revert or stash pop. There is no merge to
 * make again, so they are known by the labels that git gives them, which hand-written examples hardly have.
 */
import { AgentqError } from "../../errors.ts";
import { asBuffer } from "../../git/oid.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { isRegular } from "../entry.ts";
import { hasNul } from "../similarity.ts";
import type { Steps } from "../steps.ts";
import { treePaths } from "../tree-paths.ts";

/** Larger files aren't read for this: every landing pays for it. */
const MAX_BYTES = 4 << 20;
const CLOSING = /^>{7,} (?:(?:parent of )?[0-9a-f]{7,40}(?: \(|\.\.\. )|Stashed changes)/;

export interface MarkedFile {
  /** A byte string. */
  readonly path: string;
  /** `first-last`, 1-based lines. */
  readonly regions: readonly string[];
}

/**
 * The files of the tree `before` that have more such conflicts in the tree `after`.
 * @throws `object-missing`, naming in `details.oids` all that a partial clone lacks
 */
export function* markedFiles(db: ObjectReader, before: Oid, after: Oid): Steps<MarkedFile[]> {
  const changed = treePaths(db).differences(before, after).filter(({ left, right }) =>
    isRegular(left.mode) && isRegular(right.mode) && left.oid !== right.oid
  );
  const oids = [...new Set(changed.map(({ right }) => right.oid))].filter((oid) => !db.has(oid));
  if (oids.length > 1) {
    throw new AgentqError("object-missing", `object ${oids[0]} of the candidate is missing`, {
      details: { oid: oids[0]!, oids },
    });
  }
  const marked: MarkedFile[] = [];
  for (const { path, left, right } of changed) {
    yield;
    if (db.stat(right.oid).size > MAX_BYTES) continue;
    const regions = conflictsIn(db.read(right.oid).data);
    if (regions.length > 0 && regions.length > conflictsIn(db.read(left.oid).data).length) {
      marked.push({ path, regions });
    }
  }
  return marked;
}

function conflictsIn(data: Uint8Array): string[] {
  const bytes = asBuffer(data);
  if (!bytes.includes(">>>>>>> ") || hasNul(data)) return [];
  const regions: string[] = [];
  let opened = 0;
  bytes.toString("latin1").split("\n").forEach((line, i) => {
    if (line.startsWith("<<<<<<<")) opened = i + 1;
    if (CLOSING.test(line)) regions.push(`${opened || i + 1}-${i + 1}`);
    if (line.startsWith(">>>>>>>")) opened = 0;
  });
  return regions;
}
