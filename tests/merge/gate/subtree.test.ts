/** Another project merged in below a directory, with files named like the top's. */
import { describe, test } from "node:test";
import { git, tryGit } from "../../helpers/git.ts";
import { apart, merge, passes, refuses, type Step, step } from "./repo.ts";

const CODE = "def parse(text):\n    return split(text)\n";
const SHIFT = ["--allow-unrelated-histories", "-X", "subtree=vendor/lib"];

/** `feat` has taken in the branch `lib`, which then makes a change. */
function vendored(upstream: Step): string {
  const dir = apart({ README: "Our web shop\n", LICENSE: "MIT License\n" }, {}, { own: "x\n" });
  git(dir, "switch", "-q", "--orphan", "lib");
  step(dir, { README: "Tiny parser\n", LICENSE: "MIT License\n", "lib.py": CODE });
  git(dir, "switch", "-q", "feat");
  git(dir, "merge", "-q", "--no-commit", "-s", "ours", "--allow-unrelated-histories", "lib");
  git(dir, "read-tree", "-u", "--prefix=vendor/lib", "lib");
  step(dir, {}, "add");
  git(dir, "switch", "-q", "lib");
  step(dir, upstream);
  git(dir, "switch", "-q", "feat");
  return dir;
}

function pull(dir: string, settle: Step = {}): string {
  tryGit(dir, ["merge", "-q", "--no-commit", "--no-ff", ...SHIFT, "lib"]);
  step(dir, settle, "pull");
  return dir;
}

describe("a subtree merge", () => {
  test("passes as git makes it", () => {
    passes(pull(vendored((dir) => void git(dir, "rm", "-q", "README"))));
    passes(pull(vendored({ LICENSE: "GNU General Public\n", "more/new.py": "import lib\n" })));
  });

  test("is refused, at its own paths, for what it loses", () => {
    const dir = vendored({ LICENSE: "GNU General Public\n", "lib.py": `${CODE}check_limits()\n` });
    pull(dir, { "vendor/lib/LICENSE": "MIT License\n" });
    refuses(dir, ["vendor/lib/LICENSE"], /-X subtree=vendor\/lib /);
  });

  test("is refused for one side of a conflict, and for a loss outside its directory", () => {
    const dir = vendored({ "lib.py": CODE.replace("split", "tokenize"), new: "y\n" });
    const patched = { "vendor/lib/lib.py": CODE.replace("split(text)", "split(text.strip())") };
    step(dir, patched);
    pull(dir, (at) => {
      git(at, "checkout", "--ours", "vendor/lib/lib.py");
      git(at, "rm", "-q", "own");
    });
    refuses(dir, ["own", "vendor/lib/lib.py"]);
  });

  test("is none where one project's files were only moved into a directory", () => {
    const base = { a: "alpha\n", b: "beta\n", c: "gamma\n", old: "unsafe\n" };
    const dir = apart(base, (at) => void git(at, "rm", "-q", "old"), (at) => {
      for (const name of ["a", "b", "c"]) git(at, "rm", "-q", name);
      step(at, { "sub/a": base.a, "sub/b": base.b, "sub/c": base.c });
    });
    merge(dir, ["-s", "ours"], { "sub/new": "delta\n" });
    refuses(dir, ["old"]);
  });
});
