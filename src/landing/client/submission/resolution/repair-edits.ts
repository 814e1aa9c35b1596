/** A failed check marks no lines, so the two sides' changes have to show which edits belong in its repair. */
import { asBuffer } from "../../../../git/objects/oid.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { isRegular } from "../../../../merge/entry.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import { isExplained } from "../../../lander/train/collisions/explained.ts";
import type { Resolving } from "../../../clone/working-copy/switch/notes.ts";
import type { ChangedText } from "../../../lander/workspace/changed-texts.ts";

const MAX_BYTES = 2 ** 20;

/** The files whose edits are pointless without the other tickets. @throws `object-missing` */
export function explainedPaths(
  objects: Repository["objects"],
  { tree: merged, theirs }: Resolving,
  original: Oid,
  repaired: Oid,
): string[] {
  const trees = treePaths(objects);
  function textsOf(differences: ReturnType<typeof trees.differences>): ChangedText[] {
    return differences.flatMap(({ path, left, right }) => {
      const isLarge = [left, right].some(({ mode, oid }) =>
        isRegular(mode) && objects.stat(oid).size > MAX_BYTES
      );
      if (isLarge) return [];
      const [before = "", after = ""] = [left, right].map(({ mode, oid }) =>
        isRegular(mode) ? asBuffer(objects.read(oid).data).toString("latin1") : ""
      );
      return before === after || before.includes("\0") ? [] : { path, before, after };
    });
  }
  const addedTo = (commit: Oid): ChangedText[] =>
    textsOf(trees.differences(summaryOf(objects, commit).tree, merged));
  const [own, others] = [addedTo(theirs), addedTo(original)];
  const edits = trees.differences(merged, repaired).filter(({ left, right }) =>
    left.mode === right.mode
  );
  return textsOf(edits).filter((edit) => isExplained(edit, own, others)).map(({ path }) => path);
}
