/** Losses of changes that the branch has taken back since. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { within } from "../settled.ts";
import { follow } from "./follow.ts";
import { apart, merge, passes, refused, refuses, type Step, step } from "./repo.ts";

function onMain(dir: string, what: Step): void {
  git(dir, "checkout", "-q", "main");
  step(dir, what);
  git(dir, "checkout", "-q", "feat");
}

test("what the branch reverted isn't missed; what it still has is", () => {
  const [old, bad] = [within("old()\n"), within("bad(feature)\n")];
  const dir = apart({ f: old }, { f: bad, n: "new\n" }, { f: `mine\n${old}` });
  merge(dir, ["-s", "ours"]);
  onMain(dir, { f: `${bad}more\n` });
  refuses(dir, ["f", "n"]);
  onMain(dir, () => void git(dir, "rm", "n"));
  refuses(dir, ["f"]);
  onMain(dir, { f: `${old}more\n` });
  passes(dir);
});

test("a file that the branch renamed since is still missed", () => {
  const dir = apart({}, { n: within("") }, { o: "mine\n" });
  merge(dir, ["-s", "ours"]);
  onMain(dir, () => void git(dir, "mv", "n", "m"));
  merge(dir, [], () => void git(dir, "rm", "-f", "m"));
  refuses(dir, ["n"]);
});

test("a remark put to the old line forgives nothing", () => {
  const dir = apart({ f: within("go(a)\n") }, { f: within("go(a, secure)\n") }, {});
  merge(dir, ["-s", "ours"]);
  step(dir, { f: within("go(a)  # noqa\n") });
  refuses(dir, ["f"]);
});

for (const own of ["", "mine\n"]) {
  const lossy = (): string => {
    const dir = apart({ f: within("") }, { f: `${within("limit(user)\n")}audit(all)\n` }, {
      f: own + within(""),
    });
    merge(dir, ["-s", "ours"]);
    return dir;
  };
  const which = own ? "that both changed" : "of the branch's";

  test(`a file ${which} is judged by the version that was merged last`, () => {
    const dir = lossy();
    const newer = within("quota(account)\n");
    onMain(dir, { f: `${newer}audit(all)\n` });
    merge(dir, [], { f: own + newer });
    refuses(dir, ["f"]);
    step(dir, { f: `${own}${newer}audit(all)\n` });
    passes(dir);
  });

  test(`a file ${which} stays under the gate when the branch renames it`, () => {
    const dir = lossy();
    onMain(dir, () => void git(dir, "mv", "f", "g"));
    merge(dir);
    follow(dir, refused(dir).report);
    assert.equal(git(dir, "ls-files", "f", "g"), "g");
    assert.equal(git(dir, "show", "HEAD:g"), `${own}${within("limit(user)\n")}audit(all)`);
  });
}

test("a file that the branch deleted since isn't asked back", () => {
  const dir = apart({ f: within("") }, { f: within("limit(user)\n") }, { o: "mine\n" });
  merge(dir, ["-s", "ours"]);
  onMain(dir, () => void git(dir, "rm", "f"));
  merge(dir, [], () => void git(dir, "rm", "f"));
  passes(dir);
});
