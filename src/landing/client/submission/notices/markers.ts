/** The gate takes conflict markers in a new file for an example or a test fixture, so the submitter must say whether they are. */
import { treeOf } from "../../../../git/objects/commit.ts";
import { attributeLookup } from "../../../../git/paths/attributes.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import { treeFiles } from "../../../../git/worktree/work-tree-settings.ts";
import type { Notice } from "../../../clone/enqueue/unlanded-secrets.ts";
import { findingId } from "../../../clone/guard/suspects.ts";
import { readText } from "../../../clone/guard/findings.ts";
import type { Submission } from "./types.ts";

export function markersInNewFiles({ objects, request, files }: Submission): Notice[] {
  const marked = files.filter(({ before, after }) =>
    before === null && hasConflict(readText(objects, after)?.text ?? "")
  );
  if (marked.length === 0) return [];
  // This attribute is git's way to say that such lines are a file's content.
  const attributes = attributeLookup({
    files: treeFiles(objects, treeOf(objects, request.candidate)),
  });
  const paths = marked.map(({ path }) => path).filter((path) =>
    !(Number(attributes.of(path).get("conflict-marker-size")) > 7)
  );
  return paths.map((path) => ({
    id: findingId("markers", path, null),
    path,
    problem: `the new file ${quotePath(path)} has conflict markers`,
    remedy: "Resolve the conflict, commit the file, and submit again.",
    condition: "the markers are an example or a fixture",
  }));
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
