/**
 * However files and directories are renamed, what a side wrote is in the merged tree. Agreement with git doesn't
 * show that: git deletes files in some merges, even ones that it reports as clean.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import process from "node:process";
import { describe, test } from "node:test";
import fc from "fast-check";
import { MODE } from "../../src/git/objects/tree.ts";
import type { Oid } from "../../src/git/types.ts";
import { mergeTrees } from "../../src/merge/merge-trees.ts";
import { overlay } from "../../src/merge/overlay.ts";
import { treePaths } from "../../src/merge/tree-paths.ts";
import type { MergeOptions } from "../../src/merge/types.ts";
import { writeTree } from "./histories.ts";
import { size } from "../helpers/size.ts";

type Files = Record<string, string>;

const text = (name: string): string =>
  Array.from({ length: 8 }, (_, i) => `line ${i} of ${name}\n`).join("");

function merge(base: Files, ours: Files, theirs: Files, options: MergeOptions = {}) {
  const missing = (oid: Oid): never => assert.fail(`${oid} is missing`);
  const db = overlay({ read: missing, has: () => false, stat: missing });
  const tree = (files: Files): Oid =>
    writeTree(
      db,
      new Map(
        Object.entries(files).map(([path, all]) => [path, { mode: MODE.file, lines: [all] }]),
      ),
    );
  const merged = mergeTrees(db, tree(base), tree(ours), tree(theirs), options);
  const files: Files = {};
  for (const { path, right } of treePaths(db).differences(tree({}), merged.tree)) {
    files[path] = Buffer.from(db.read(right.oid).data).toString();
  }
  return { clean: merged.clean, files };
}

const [a, b, c] = [text("a"), text("b"), text("c")];

test("a stub at the old name of a file that both sides moved is a conflict, and both stay", () => {
  const [moved, stubbed] = [{ new: a }, { new: a, old: b }];
  for (const [ours, theirs] of [[moved, stubbed], [stubbed, moved]] as const) {
    assert.deepEqual(merge({ old: a }, ours, theirs), { clean: false, files: stubbed });
  }
});

describe("a directory rename", () => {
  for (const [there, placed] of [["new/sub", "old/sub/c"], ["new/sub/b", "new/sub/c"]]) {
    test(`does not overwrite the untouched ${there} with files added in old/sub`, () => {
      const base = { "old/a": a, [there]: b };
      const renamed = { "new/a": a, [there]: b };
      const added = { ...base, "old/sub/c": c, "old/d": "d\n" };
      const files = { ...renamed, [placed]: c, "new/d": "d\n" };
      assert.deepEqual(merge(base, renamed, added), { clean: false, files });
    });
  }

  test("that brings a moved and edited file back to its old name keeps it", () => {
    const base = { "lib/a": a, "lib/c": c, "lib/util/b": b };
    const flattened = { "lib/a": a + "end\n", "lib/c": c, "lib/b": b };
    const moved = { "lib/util/a": "start\n" + a, "lib/c": c, "lib/util/b": b };
    const files = { ...flattened, "lib/a": `start\n${a}end\n` };
    for (const [ours, theirs] of [[flattened, moved], [moved, flattened]] as const) {
      assert.deepEqual(merge(base, ours, theirs), { clean: false, files });
      assert.deepEqual(merge(base, ours, theirs, { directoryRenames: true }), {
        clean: true,
        files,
      });
    }
  });

  test("does not move a new file onto the old name of a renamed file", () => {
    const base = { "new/a": a, "old/b": b };
    const renamed = { "new/a": a + "end\n", "new/b": b };
    const added = { "new/z": a, "old/b": b, "old/a": c };
    const files = { "new/z": a + "end\n", "new/b": b, "old/a": c };
    assert.deepEqual(merge(base, renamed, added), { clean: false, files });
    assert.deepEqual(merge(base, added, renamed), { clean: false, files });
  });
});

// Few names, so that renames run into each other.
const directory = fc.constantFrom("d/", "e/", "d/s/", "f/", "");
const path = fc.tuple(directory, fc.constantFrom("x", "y", "z", "s")).map((parts) =>
  parts.join("")
);
const change = fc.record({
  kind: fc.constantFrom("add", "edit", "edit", "remove", "move", "move", "moveAll", "moveAll"),
  file: fc.nat(11),
  path,
  directory,
});
type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

const isFree = (files: Files, path: string): boolean =>
  Object.keys(files).every((one) =>
    !`${one}/`.startsWith(`${path}/`) && !path.startsWith(`${one}/`)
  );

/** Every line that a side writes has the side's name, and stands nowhere else. */
function changed(base: Files, side: string, changes: readonly Change[]): Files {
  const files = { ...base };
  const move = (from: string, to: string): void => {
    if (!isFree(files, to)) return;
    files[to] = files[from]!;
    delete files[from];
  };
  changes.forEach(({ kind, file, path, directory }, i) => {
    const names = Object.keys(files);
    const from = names[file % names.length];
    if (kind === "add" || from === undefined) {
      if (isFree(files, path)) files[path] = text(`${side} ${i}`);
    } else if (kind === "edit") {
      const line = `edit of ${side} ${i}\n`;
      files[from] = side === "ours" ? line + files[from] : files[from] + line;
    } else if (kind === "remove") delete files[from];
    else if (kind === "move") move(from, path);
    else {
      const old = from.slice(0, from.lastIndexOf("/") + 1);
      for (const name of names) {
        if (name.startsWith(old)) move(name, directory + name.slice(old.length));
      }
    }
  });
  return files;
}

/** Whether a side put another file at a path of the base. Trees show that as an edit, and not as a rename. */
const reusesPath = (base: Files, side: Files): boolean =>
  Object.entries(base).some(([path, all]) => path in side && !side[path]!.includes(all));

const changes = fc.array(change, { minLength: 1, maxLength: 6 });
const merges = fc.tuple(
  fc.array(path, { minLength: 2, maxLength: 5 }),
  changes,
  changes,
  fc.boolean(),
)
  .map(([names, hers, his, follow]) => {
    const base: Files = {};
    for (const name of names) if (isFree(base, name)) base[name] = text(name);
    const options: MergeOptions = follow ? { directoryRenames: true } : {};
    return {
      base,
      ours: changed(base, "ours", hers),
      theirs: changed(base, "theirs", his),
      options,
    };
  });
const runs = {
  seed: Number(process.env.AGENTQ_MERGE_SEED ?? 20260102),
  numRuns: Number(process.env.AGENTQ_MERGE_CASES ?? size(2000, 20_000)),
};

test("no line is lost among renames, and a clean merge has exactly both sides' changes", {
  timeout: 600_000,
}, () => {
  let clean = 0;
  fc.assert(
    fc.property(merges, ({ base, ours, theirs, options }) => {
      const merged = merge(base, ours, theirs, options);
      const lines = (files: Files): string[] => Object.values(files).join("").match(/.+/g) ?? [];
      const [old, one, two, now] = [lines(base), lines(ours), lines(theirs), lines(merged.files)];
      const isDeleted = (line: string): boolean =>
        old.includes(line) && !(one.includes(line) && two.includes(line));
      const wanted = [...new Set([...one, ...two])].filter((line) => !isDeleted(line));
      assert.deepEqual(wanted.filter((line) => !now.includes(line)), []);
      if (!merged.clean || reusesPath(base, ours) || reusesPath(base, theirs)) return;
      clean++;
      // Nothing deleted is back, nothing is there twice, and there are no markers.
      assert.deepEqual(now.sort(), wanted.sort());
    }),
    runs,
  );
  assert.ok(clean > runs.numRuns / 5, `only ${clean} merges were clean`);
});

test("swapping the sides gives the same verdict and clean tree", { timeout: 600_000 }, () => {
  fc.assert(
    fc.property(merges, ({ base, ours, theirs, options }) => {
      const [one, two] = [merge(base, ours, theirs, options), merge(base, theirs, ours, options)];
      assert.deepEqual(one.clean && one.files, two.clean && two.files);
    }),
    runs,
  );
});
