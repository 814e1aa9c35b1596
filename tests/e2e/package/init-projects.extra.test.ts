/** Runs what `init` writes with the tools that the other tests need too. tests/ecosystems/ has the rest. */
import { resolve } from "node:path";
import { nodeExample, story } from "../../ecosystems/story.ts";
import { commit, makeRepo } from "../../helpers/git.ts";

const path = [resolve("node_modules/.bin")];

story("Bun", () => nodeExample("bun", { path }));

story("Deno", () => ({
  path,
  env: { DENO_NO_UPDATE_CHECK: "1" },
  files: {
    "deno.json": "{}",
    "a_test.ts": 'Deno.test("a", () => { if (2 * 2 !== 4) throw new Error("wrong"); });',
  },
  breaks: [["sed -i s/4/5/ a_test.ts", /wrong/]],
}));

story("a frontend, a backend and a type check in its CI", () => ({
  path,
  env: {
    npm_config_offline: "true",
    npm_config_audit: "false",
    PYTHONPATH: "/usr/lib/python3/dist-packages",
    PIP_NO_INDEX: "1",
  },
  files: {
    "front end/package.json": '{"scripts":{"typecheck":"tsc --noEmit --lib es5 a.ts"}}',
    "front end/a.ts": "export const a: number = 4;",
    "backend/requirements.txt": "",
    "backend/test_a.py": "def test_a():\n    assert 2 * 2 == 4\n",
    ".github/workflows/ci.yml":
      "on: pull_request\njobs:\n  a:\n    steps:\n      - run: cd 'front end' && npm run typecheck\n",
  },
  breaks: [["sed -i s/4/true/ front*/a.ts", /TS2322/], [
    "sed -i s/4/5/ backend/test_a.py",
    /1 failed/,
  ]],
}));

story("a submodule and Git LFS", () => {
  const library = makeRepo();
  commit(library, "Five", { value: "5\n" });
  commit(library, "Four", { value: "4\n" });
  return {
    env: { GIT_CONFIG_NOSYSTEM: "1" },
    files: {
      Makefile: ".PHONY: test\ntest:\n\tdiff vendor/value value.bin\n",
      ".gitattributes": "*.bin filter=lfs -text\n",
    },
    prepare: `git config --global protocol.file.allow always; git submodule add ${library} vendor
      git lfs install --local; echo 4 >value.bin`,
    breaks: [["echo 6 >value.bin", /> 6/], [
      "git -C vendor checkout HEAD~; git commit -am Downgrade; echo >>NOTES.md",
      /< 5/,
    ]],
  };
});
