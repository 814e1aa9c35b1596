/** Lists the tags together with a call's first refs, for a run that is about to need them. That saves a round trip. */
import type { Origin, RefSnapshot } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";

const TAGS = "refs/tags/";
/** A run that begins later lists the tags itself. */
const FRESH_MS = 2000;

export function listingTagsAhead(origin: Origin): Origin {
  let first: { prefixes: readonly string[]; listing: RefSnapshot; at: number } | undefined;

  const refs: Origin["refs"] = async (prefixes, signal, onListed) => {
    if (first === undefined) {
      const [all, at] = [[...prefixes, TAGS], systemClock.monotonic()];
      first = { prefixes: all, listing: await origin.refs(all, signal, onListed), at };
      return only(prefixes, first.listing);
    }
    const { prefixes: listed, listing, at } = first;
    const isListed = prefixes.includes(TAGS) && prefixes.every((one) => listed.includes(one));
    return isListed && systemClock.monotonic() - at < FRESH_MS
      ? only(prefixes, listing)
      : await origin.refs(prefixes, signal);
  };
  return { ...origin, refs };
}

const only = (prefixes: readonly string[], listing: RefSnapshot): RefSnapshot => ({
  ...listing,
  refs: new Map([...listing.refs].filter(([name]) => prefixes.some((one) => name.startsWith(one)))),
});
