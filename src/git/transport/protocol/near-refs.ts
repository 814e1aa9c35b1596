/**
 * The first, shallow search on a server that neither filters nor serves commits by id.
 *
 * The wanted commit is usually a chain entry just before a head. Its second parents would bring their files, so
 * few generations are requested, and known second parents are sent as haves. That is safe because nothing is
 * built on this pack.
 */
import { parseCommitLinks } from "../../objects/commit.ts";
import type { Oid } from "../../types.ts";
import { type Advertisement, listedBy } from "./advertisement.ts";
import type { FetchRequest } from "./upload-pack.ts";
import type { Listed } from "./upload-wire.ts";
import { OBJECT_FORMATS } from "../../objects/object-format.ts";
import { setNewest } from "../../../platform/recent-entries.ts";

const DEPTHS = [2, 4, 16];
/**
 * The depth for an unknown head. With less, its second parent would be cut off from our haves and bring every
 * file of the project.
 */
const BLIND_DEPTH = 4;
/** How many recent entries are remembered. */
const MAX_KNOWN = 512;

type Look = (used: Advertisement) => Pick<FetchRequest, "wants" | "haves" | "depth">;

export interface NearRefs {
  /** Records a commit that the server sent. */
  learn(oid: Oid, content: Uint8Array): void;
  /** The requests to try in order, except those already made for the same ref values. */
  looks(): Iterable<Look>;
}

export function nearRefs(listed: Listed): NearRefs {
  /** The second parent, if any, of each known chain entry. */
  const known = new Map<Oid, readonly Oid[]>();
  let looked = { tips: "", depth: 0 };
  return {
    learn(oid, content) {
      const others = isEntry(content) ? othersOf(oid, content) : null;
      if (others !== null) setNewest(known, oid, others, MAX_KNOWN);
    },
    *looks() {
      const chains = [...listed.refs].filter(([name, oid]) =>
        known.has(oid) || !name.startsWith("refs/heads/")
      );
      const tips = chains.join();
      for (const depth of chains.length > 0 ? DEPTHS : []) {
        if (looked.tips === tips && depth <= looked.depth) continue;
        yield (used) => {
          const now = listedBy(used) ?? listed.refs;
          const wants = [...new Set(chains.flatMap(([name]) => now.get(name) ?? []))];
          return {
            // The request needs a want even if those refs are gone.
            wants: wants.length > 0 ? wants : [...now.values()].slice(0, 1),
            haves: [...known.values()].flat(),
            depth: wants.every((oid) => known.has(oid)) ? depth : Math.max(depth, BLIND_DEPTH),
          };
        };
        looked = { tips, depth };
      }
    },
  };
}

/** Whether this commit has the empty tree, as chain entries do. */
export const isEntry = (content: Uint8Array): boolean =>
  OBJECT_FORMATS.some(({ digits, emptyTree }) =>
    String.fromCharCode(...content.subarray(0, 5 + digits)) === `tree ${emptyTree}`
  );

function othersOf(oid: Oid, content: Uint8Array): Oid[] | null {
  try {
    return parseCommitLinks(content, oid).parents.slice(1, 2);
  } catch {
    // The chain reader will report the malformed commit.
    return null;
  }
}
