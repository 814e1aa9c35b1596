/** Reports slow requests to the origin, so that they do not look like a hang. */
import type { Origin } from "../../../git/types.ts";

/** The delay before the first notice and between later ones, in milliseconds. */
const FIRST_MS = 10_000;
const EACH_MS = 30_000;

/** Wraps an origin so that `say` receives a notice about each slow request. */
export function reportingWaits(
  origin: Origin,
  say: (text: string) => void,
  { first = FIRST_MS, each = EACH_MS }: { readonly first?: number; readonly each?: number } = {},
): Origin {
  const told =
    <Args extends unknown[], T>(what: string, ask: (...args: Args) => Promise<T>) =>
    async (...args: Args): Promise<T> => {
      let passed = first;
      let timer = setTimeout(tell, first);
      function tell() {
        say(`${what} ${origin.url}: ${passed / 1000} s so far`);
        passed += each;
        timer = setTimeout(tell, each);
      }
      try {
        return await ask(...args);
      } finally {
        clearTimeout(timer);
      }
    };
  return {
    ...origin,
    refs: told("waiting for", origin.refs),
    readCommits: told("waiting for", origin.readCommits),
    fetch: told("fetching from", origin.fetch),
    push: told("pushing to", origin.push),
  };
}
