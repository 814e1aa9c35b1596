/** The lines of output that name a commit's new and deleted files. */
import { shownPath } from "../../git/paths/path-quote.ts";
import type { CommitDocument } from "./schemas.ts";

const LISTED = 10;

export function addedAndDeleted({ files }: CommitDocument): string[] {
  return ["added", "deleted"].flatMap((status) => {
    const paths = files.filter((file) => file.status === status).map(({ path }) => shownPath(path));
    const more = paths.length > LISTED ? ` and ${paths.length - LISTED} more` : "";
    return paths.length === 0 ? [] : `${status}: ${paths.slice(0, LISTED).join(", ")}${more}`;
  });
}
