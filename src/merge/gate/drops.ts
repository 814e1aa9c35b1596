/** Losses that a ticket declares with `--drop`. */
import { unquotePath } from "../../git/path-quote.ts";
import { compileWildmatch } from "../../git/wildmatch.ts";
import { byteString } from "../state.ts";
import type { Loss } from "./loss.ts";

/**
 * Whether a path's loss was declared. Globs as in git's pathspecs: `*` matches slashes. A path between double
 * quotes is one as reports give it, and no glob.
 */
export function dropMatcher(drops: readonly string[]): (path: string) => boolean {
  const tests = drops.flatMap((drop) => {
    const pattern = byteString(drop.replace(/^(?:\.\/)+(?=.)|(?<!\/)\/+$/g, ""));
    const matches = compileWildmatch(pattern, { pathname: false });
    const quoted = unquotePath(drop)?.replace(/(?<!\/)\/+$/, "");
    return [
      matches,
      ...[pattern, quoted].filter((path) => path !== undefined).map((named) => (path: string) =>
        path === named || path.startsWith(named + "/")
      ),
    ];
  });
  return (path) => tests.some((test) => test(path));
}

/** Conflict markers are nobody's wish: declared or not, they aren't published. */
export const counts = ({ kind, path }: Loss, declared: (path: string) => boolean): boolean =>
  kind === "markers" || !declared(path);
