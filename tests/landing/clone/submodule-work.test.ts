/** Which files in a submodule are unsubmitted work. Add every new case to the table, on whichever side it falls. */
import assert from "node:assert/strict";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import {
  type SubmoduleWork,
  uncommittedWork,
} from "../../../src/landing/clone/working-copy/uncommitted.ts";
import { commit, git, makeRepo, write } from "../../helpers/git.ts";

/** The parent has the submodules `ui` and `ui/inner`, and `absent`, which is not checked out. */
function makeParent(): string {
  const parent = makeRepo();
  const inner = join(parent, "ui/inner");
  mkdirSync(inner, { recursive: true });
  commit(makeRepo(inner), "Inner", { "dist/index.c": "source" });
  const ui = makeRepo(join(parent, "ui"));
  const head = commit(ui, "UI", {
    ".gitignore": "*.tmp\n!kept.o\n",
    "lib/button.js": "source",
    "package.json": "{}",
    "tools/target/list.py": "source",
  });
  commit(parent, "Parent");
  git(parent, "update-index", "--add", "--cacheinfo", `160000,${head},absent`);
  git(parent, "commit", "-qm", "Absent");
  return parent;
}

type Case = readonly [what: string, rules: string, file: string, SubmoduleWork["kind"] | null];

const CASES: readonly Case[] = [
  ["a new file without a rule", "", "ui/new.c", "untracked"],
  ["source in a tracked folder", "build/ lib/", "ui/lib/slider.js", "untracked"],
  ["source below a tracked folder", "lib/", "ui/lib/forms/input.js", "untracked"],
  ["source of a tracked type", "*.js", "ui/forms/input.js", "untracked"],
  ["source that several rules hide", "lib/ *.js /ui/lib/*", "ui/lib/slider.js", "untracked"],
  ["source in a deeper tracked folder", "target/", "ui/tools/target/new.py", "untracked"],
  ["source in another deep folder of that name", "target/", "ui/docs/target/new.py", "untracked"],
  ["a new folder where everything is ignored", "/ui/*", "ui/forms/input.js", "untracked"],
  ["source in a nested submodule", "dist/", "ui/inner/dist/new.c", "untracked"],
  ["a file that the submodule includes again", "*.o", "ui/kept.o", "untracked"],
  ["an edit of an ignored file", "lib/ *.js", "ui/lib/button.js", "edits"],
  ["a file in an empty folder", "*.o", "absent/src/new.c", "stray"],

  ["an object file", "*.o", "ui/button.o", null],
  ["an object file in a tracked folder", "lib/ *.o", "ui/lib/button.o", null],
  ["a build folder", "build/ lib/", "ui/build/button.js", null],
  ["a build folder with the name of a deeper tracked one", "target/", "ui/target/built", null],
  ["a build folder by its path", "/ui/out/", "ui/out/built", null],
  ["a rule with an exception for the tracked file", "*.json !package.json", "ui/stats.json", null],
  ["a rule that only matches the parent's folder", "ui/ *.o", "ui/button.o", null],
  ["output that the submodule ignores", "lib/", "ui/lib/button.tmp", null],
  ["output in a nested submodule", "*.o", "ui/inner/index.o", null],
  ["a folder that only the outer submodule tracks", "lib/", "ui/inner/lib/built", null],
  ["output in an empty folder", "*.o", "absent/old.o", null],
];

test("a parent's ignore rules hide build output in a submodule, but no source", () => {
  const parent = makeParent();
  const found = CASES.map(([what, rules, file]) => {
    write(parent, ".gitignore", rules.replaceAll(" ", "\n"));
    write(parent, file, "new");
    const repository = openRepository(parent);
    const { submodules } = uncommittedWork(repository);
    repository.close();
    if (file === "ui/lib/button.js") write(parent, file, "source");
    else rmSync(join(parent, file));
    return [what, submodules[0]?.kind ?? null];
  });
  assert.deepEqual(found, CASES.map(([what, , , kind]) => [what, kind]));
});
