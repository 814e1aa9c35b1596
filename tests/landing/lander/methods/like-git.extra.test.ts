/** On generated histories, squash and rebase give the trees that git gives. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { tryGit } from "../../../helpers/git.ts";
import { size } from "../../../helpers/size.ts";
import { newBranch } from "./branch.ts";

const edit = fc.record({
  kind: fc.constantFrom("edit", "edit", "edit", "edit", "insert", "add", "delete", "rename"),
  file: fc.nat(3),
  line: fc.nat(24),
  text: fc.constantFrom("x", "y"),
});
const commits = fc.array(fc.array(edit, { minLength: 1, maxLength: 2 }), {
  minLength: 1,
  maxLength: 3,
});
const content = (name: string) => Array.from({ length: 25 }, (_, i) => `${name} ${i}\n`).join("");
const START = Object.fromEntries(["a", "b", "dir/c", "dir/d"].map((name) => [name, content(name)]));

/** Commits each list of edits in turn. `files` follows the working tree. */
function grow(branch, parent: string, files: Record<string, string>, history): string {
  for (const edits of history) {
    const before = { ...files };
    for (const { kind, file, line, text } of edits) {
      const names = Object.keys(files).sort();
      const name = names[file % names.length];
      if (kind === "add" || name === undefined) files[`dir/new${line % 3}`] = content(text);
      else if (kind === "edit" || kind === "insert") {
        const removed = kind === "edit" ? 1 : 0;
        files[name] = files[name].split("\n").toSpliced(line, removed, text).join("\n");
      } else {
        if (kind === "rename") files[`${name}.${text}`] = files[name];
        delete files[name];
      }
    }
    const gone = Object.keys(before).filter((name) => !(name in files)).map((name) => [name, null]);
    parent = branch.commit(parent, `edit ${++made}`, { ...files, ...Object.fromEntries(gone) });
  }
  return parent;
}
let made = 0;

for (const method of ["squash", "rebase"]) {
  test(`${method} gives the same trees as git, also for a stacked change`, async () => {
    const branch = await newBranch({ method, gate: "off" });
    const start = branch.commit(branch.base, "start", START);
    const treesAfter = (from: string, to: string) =>
      branch.git("log", "--format=%T", `${from}..${to}`).split("\n");
    const treeOf = (commit: string) => branch.git("rev-parse", `${commit}^{tree}`);
    let compared = 0;

    /** Lands `fork..candidate`, and returns whether it landed. */
    async function compare(fork: string, candidate: string): Promise<boolean> {
      const { tip } = branch;
      // This stand-in has the tip's tree and the merge base that a person would tell git to use.
      const standIn = branch.git("commit-tree", "-p", fork, "-m", "tip", `${tip}^{tree}`);
      const merged = tryGit(branch.dir, ["merge-tree", "--write-tree", standIn, candidate]);
      const tree = merged.stdout.slice(0, 40);
      if (merged.status !== 0 || tree === treeOf(tip)) {
        const expected = merged.status === 0 ? "nothing to land" : "merge refused";
        assert.equal((await branch.merge(candidate)).reason, expected);
        return false;
      }
      let expected = { method: "squash", trees: [tree] };
      if (method === "rebase") {
        const args = ["rebase", "-q", "--reapply-cherry-picks", "--onto", tip, fork, candidate];
        if (tryGit(branch.dir, args).status !== 0) branch.git("rebase", "--abort");
        else if (treeOf("HEAD") === tree) expected = { method, trees: treesAfter(tip, "HEAD") };
      }
      const landed = await branch.land(candidate);
      assert.deepEqual({ method: landed.method, trees: treesAfter(tip, branch.tip) }, expected);
      compared++;
      return true;
    }

    await fc.assert(
      fc.asyncProperty(commits, commits, commits, async (others, lower, upper) => {
        branch.push(grow(branch, start, { ...START }, others));
        const files = { ...START };
        const parent = grow(branch, start, files, lower);
        if (await compare(start, parent)) await compare(parent, grow(branch, parent, files, upper));
      }),
      { numRuns: size(8, 500), endOnFailure: true },
    );
    assert.ok(compared >= 5, `only ${compared} candidates landed`);
  });
}
