/** Losses of changes that the branch has taken back since. */
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { within } from "../settled.ts";
import { apart, merge, passes, refuses, type Step, step } from "./repo.ts";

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
