/** Says in a few words why the first conflict of a block stays. */
import * as merging from "./merge-blocks.ts";
import type { LineMerge, Three } from "./merge-blocks.ts";
import { type Block, renderEntries, STATEMENT_CLAIM } from "./outline.ts";

/** By the first word of the claim. */
const SHARED: Readonly<Record<string, string>> = {
  [STATEMENT_CLAIM]: "both sides add a value",
  number: "both sides add a name with the same number",
  annotation: "both sides add the same annotation",
};

/** Returns null if the scanner does not know. */
export function conflictReason(blocks: Three<Block>, mergeLines: LineMerge): string | null {
  const lists = merging.numbered(blocks);
  for (const chunk of merging.splitAtUnchanged(lists)) {
    const texts = merging.mapThree(chunk, (entries) => renderEntries(entries, blocks[0].separator));
    if (mergeLines(texts) !== null) continue;
    const [base, left, right] = merging.mapThree(chunk, merging.byId);
    if ([...base.keys()].some((id) => !left.has(id) || !right.has(id))) return null;
    for (const [id, entry] of base) {
      const versions = [entry, left.get(id)!, right.get(id)!] as const;
      if (mergeLines(merging.mapThree(versions, ({ text }) => text)) !== null) continue;
      const [before, one, other] = versions.map((version) => version.open?.());
      if (!before || !one || !other) return "both sides change the same declaration";
      const reason = conflictReason([before, one, other], mergeLines);
      if (reason !== null) return reason;
    }
    const added = [...chunk[1], ...chunk[2]].filter(({ id }) => !base.has(id));
    if (added.some(({ kind, isInert }) => kind === "statement" || isInert)) {
      return "the order of the new lines may matter";
    }
    const claims = merging.sharedClaims(chunk).map((claim) => claim.split(" ", 1)[0]!);
    if (claims.some((word) => !Object.hasOwn(SHARED, word))) return "both sides add the same name";
    if (claims.length > 0) return `${SHARED[claims.sort()[0]!]} here`;
  }
  return null;
}
