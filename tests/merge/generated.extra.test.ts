/** Generated histories, each merged by git and by us. AGENTQ_MERGE_CASES sets how many. */
import assert from "node:assert/strict";
import process from "node:process";
import { describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import fc from "fast-check";
import { mergeCommits } from "../../src/merge/merge-commits.ts";
import { overlay } from "../../src/merge/overlay.ts";
import type { MergeOptions } from "../../src/merge/types.ts";
import { size } from "../helpers/size.ts";
import { type Compared, mergeBothWays } from "./compared.ts";
import { attributeFiles, bothEdit } from "./generated-attributes.ts";
import { histories, writeHistory } from "./histories.ts";

const CASES = Number(process.env.AGENTQ_MERGE_CASES ?? size(200, 1500));
const SEED = Number(process.env.AGENTQ_MERGE_SEED ?? 20260101);
const ATTRIBUTES = "*.u merge=union\n*.bin -merge\n*.m conflict-marker-size=11\nd/z.c -diff\n";

type Agreement = "same" | "other conflicts" | "conflict only here" | "other clean result";

/** Conflict markers may differ. Where git fails an assertion, any conflict counts as its answer. */
function agreement({ git, own }: Compared): Agreement {
  if (own.clean) return git?.clean && git.tree === own.tree ? "same" : "other clean result";
  if (git === null) return "same";
  if (git.clean) return "conflict only here";
  return isDeepStrictEqual(own.stages, git.stages) ? "same" : "other conflicts";
}

/**
 * The histories are full of equal files, changes of kind and colliding renames, where more than one answer is
 * right. renames-keep-work.extra.test.ts and text.extra.test.ts check that ours loses nothing.
 */
function assertMostAgree(all: readonly Agreement[]): void {
  const allowed = {
    "other clean result": 0.005,
    "conflict only here": 0.02,
    "other conflicts": 0.1,
  };
  for (const [kind, share] of Object.entries(allowed)) {
    const cases = all.flatMap((one, index) => one === kind ? [index] : []);
    assert.ok(cases.length <= Math.ceil(all.length * share), `${kind}: ${cases} of ${all.length}`);
  }
}

function compareAll(seed: number, count: number, options: MergeOptions, config: string[]): void {
  // git can't renormalize in a bare repository: it fails an assertion.
  const bare = !config.includes("merge.renormalize=true");
  const setting = { options, config, bare, attributes: { ".git/info/attributes": ATTRIBUTES } };
  assertMostAgree(
    mergeBothWays(fc.sample(histories, { seed, numRuns: count }), setting, agreement),
  );
}

test("swapping the sides of a generated history gives the same verdict and clean tree", () => {
  const missing = (oid: string): never => assert.fail(`${oid} is missing`);
  fc.assert(
    fc.property(histories, (history) => {
      const db = overlay({ read: missing, has: () => false, stat: missing });
      const [ours, theirs] = writeHistory(db, history);
      const [one, two] = [mergeCommits(db, ours, theirs), mergeCommits(db, theirs, ours)];
      assert.equal(one.clean && one.tree, two.clean && two.tree);
    }),
    { seed: SEED, numRuns: CASES * 2 },
  );
});

describe("merges of generated histories agree with git", () => {
  test("with the default settings", () => compareAll(SEED, CASES, {}, []));
  test("with diff3 markers", () =>
    compareAll(SEED + 1, Math.ceil(CASES / 5), { style: "diff3" }, [
      "merge.conflictStyle=diff3",
      "core.abbrev=7",
    ]));
  test("with zdiff3 markers", () =>
    compareAll(SEED + 2, Math.ceil(CASES / 5), { style: "zdiff3" }, [
      "merge.conflictStyle=zdiff3",
      "core.abbrev=7",
    ]));
  test("without directory renames", () =>
    compareAll(SEED + 3, Math.ceil(CASES / 5), { directoryRenames: false }, [
      "merge.directoryRenames=false",
    ]));
  test("with directory renames applied", () =>
    compareAll(SEED + 4, Math.ceil(CASES / 5), { directoryRenames: true }, [
      "merge.directoryRenames=true",
    ]));
  test("with merge.renormalize", () =>
    compareAll(SEED + 6, Math.ceil(CASES / 5), { renormalize: (_, data) => data }, [
      "merge.renormalize=true",
    ]));
  test("with a rename limit", () =>
    compareAll(SEED + 5, Math.ceil(CASES / 5), { renameLimit: 1 }, ["merge.renameLimit=1"]));

  test("with generated attributes, in info/attributes and in .gitattributes at any depth", () => {
    const from = fc.oneof(histories, bothEdit, bothEdit);
    const sets = fc.sample(attributeFiles, { seed: SEED + 8, numRuns: Math.ceil(CASES / 40) });
    let decided = 0;
    const all = sets.flatMap((attributes, n) => {
      const seed = SEED + 100 + n;
      return mergeBothWays(fc.sample(from, { seed, numRuns: 20 }), { attributes }, (one) => {
        if (!isDeepStrictEqual(one.again({ attributes: () => new Map() }), one.own)) decided++;
        return agreement(one);
      });
    });
    assertMostAgree(all);
    assert.ok(decided > sets.length * 4, `attributes mattered to ${decided} merges only`);
  });
});
