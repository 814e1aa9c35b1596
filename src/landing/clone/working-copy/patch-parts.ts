/** Finds one file's part in a diff that patch.ts has written. */
import { quotePath } from "../../../git/paths/path-quote.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { groupBy } from "../../../platform/group-by.ts";

/** Returns a lookup by path. A part begins after `diff --git`, and is empty if the diff lacks the file. */
export function partsOf(diff: string): (path: string) => string {
  const parts = `\n${diff}`.split("\ndiff --git ").slice(1);
  // A file that became a link has two parts.
  const byHeader = groupBy(parts, (part) => part.split("\n", 1)[0]!);
  return (path) => {
    const bytes = byteString(path);
    const header = `${quotePath(`a/${bytes}`)} ${quotePath(`b/${bytes}`)}`;
    return byHeader.get(header)?.join("\ndiff --git ") ?? "";
  };
}
