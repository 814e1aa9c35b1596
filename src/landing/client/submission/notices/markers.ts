/** The gate takes conflict markers in a new file for an example or a test fixture, so the submitter must hear of them. */
import { attributeLookup } from "../../../../git/paths/attributes.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import { treeFiles } from "../../../../git/worktree/work-tree-settings.ts";
import { readText } from "../../../clone/guard/findings.ts";
import { treeOf } from "./changed-files.ts";
import type { Submission } from "./types.ts";

export function markersInNewFiles({ context, task, files }: Submission): string | null {
  const { objects } = context.repository();
  const marked = files.filter(({ before, after }) =>
    before === null && hasConflict(readText(objects, after)?.text ?? "")
  );
  if (marked.length === 0) return null;
  // This attribute is git's way to say that such lines are a file's content.
  const attributes = attributeLookup({ files: treeFiles(objects, treeOf(objects, task!.head)) });
  const paths = marked.map(({ path }) => path).filter((path) =>
    !(Number(attributes.of(path).get("conflict-marker-size")) > 7)
  );
  if (paths.length === 0) return null;
  return `this submit adds conflict markers in ${listPaths(paths)}. ` +
    "Unless they are an example, remove them and submit again.";
}

/** Whether the three markers of a conflict appear in their order. */
function hasConflict(text: string): boolean {
  let rest = text;
  for (const marker of [/^\ufeff?<{7}(?: |$)/m, /^={7}$/m, /^>{7}(?: |$)/m]) {
    const start = rest.search(marker);
    if (start < 0) return false;
    rest = rest.slice(start);
  }
  return true;
}
