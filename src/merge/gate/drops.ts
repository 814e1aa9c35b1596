/** The paths that a ticket names with `--drop`. Findings in these files do not refuse it. */
import { quotePath, shellPath, unquotePath } from "../../git/paths/path-quote.ts";
import { compileWildmatch } from "../../git/paths/wildmatch.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";

/**
 * Tests a path against `drops`. Each is a file, a directory, or a glob in which `*` also matches slashes. A
 * name in double quotes is a path as reports print it, never a glob. Brackets match themselves
 * (`app/[slug]/*`), and are also a character class unless they name something that `exists`.
 */
export function dropMatcher(
  drops: readonly string[],
  exists: (path: string) => boolean = () => false,
): (path: string) => boolean {
  const tests = drops.flatMap((drop) => {
    const pattern = byteString(drop.replace(/^(?:\.\/)+(?=.)|(?<!\/)\/+$/g, ""));
    const bracketed = /^.*\[[^/]*/s.exec(pattern)?.[0];
    const literal = pattern.replace(/\\.|\[/gs, (sign) => sign === "[" ? "\\[" : sign);
    const globs = bracketed === undefined || exists(bracketed) ? [literal] : [literal, pattern];
    const quoted = unquotePath(drop)?.replace(/(?<!\/)\/+$/, "");
    return [
      ...globs.map((glob) => compileWildmatch(glob, { pathname: false })),
      ...[pattern, quoted].filter((path) => path !== undefined).map((named) => (path: string) =>
        path === named || path.startsWith(named + "/")
      ),
    ];
  });
  return (path) => tests.some((test) => test(path));
}

/** The `--drop` flag that matches exactly this path, quoted for a shell. */
export function dropFlag(path: string): string {
  const quoted = quotePath(path);
  const exact = /^"|[*?[\\]/.test(path) && !quoted.startsWith('"') ? `"${quoted}"` : path;
  return `--drop=${shellPath(exact)}`;
}
