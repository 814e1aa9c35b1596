/** Special names and submodule URLs get the message ids that `git fsck --strict` gives them. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { checkGitmodules } from "../../src/git/fsck/special-files.ts";
import { checkTree } from "../../src/git/fsck/tree.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { makeRepo, tryGit } from "../helpers/git.ts";
import { Maker } from "./transport-file/fsck-cases.ts";

const LINKS = ["gitattributesSymlink", "gitignoreSymlink", "gitmodulesSymlink", "mailmapSymlink"];

/** The names of symbolic links, as byte strings, with their faults. */
const NAMES: [string[], string[]][] = [
  [["."], ["hasDot"]],
  [[".."], ["hasDotdot"]],
  [[".GIT", "git~1", ".git. ", ".git:x", "a\\.git", ".g\xe2\x80\x8cit", ".git\xff"], ["hasDotgit"]],
  [[".GITMODULES .", "a\\.gitmodules", "a\\b\\.gitmodules:c\\d"], ["gitmodulesSymlink"]],
  [["gitmod~1", "gitmod~4", "gi7eba~1", "gi7eb~12", "\xef\xbb\xbf.gitmodules"], [
    "gitmodulesSymlink",
  ]],
  [["gi7d29~1", "gitatt~4"], ["gitattributesSymlink"]],
  [["gi250a~1", "gitign~1 ."], ["gitignoreSymlink"]],
  [["maba30~1", ".MailMap"], ["mailmapSymlink"]],
  [["~1234567", "~1234567:x"], LINKS],
  [["git~2", ".gitx", "gitmod~5", "gi7eba~0", "gi7eba~10", "~0234567", "~123456", ".git\n"], []],
];

const REFUSED_URLS = [
  ...["-x", "../:a", "..//a", "./../../:a", "..\\:a", "./a%0ab", "./a\nb", "git://h/%0a"],
  ...["https://h/%0a", "https:///a", "http::h/a", "http::file:///a", "http://u@/a"],
];
const ACCEPTED_URLS = [
  "../a",
  ".//a",
  "../a/../:b",
  "https://h/a",
  "h:a",
  "ssh://h/%0a",
  "./%250a",
];

function scratch() {
  const dir = makeRepo();
  const maker = new Maker(openRepository(dir).objects, "", "content");
  /** Runs git once, and returns a function that gives an object's message ids. */
  const runFsck = () => {
    const { stderr } = tryGit(dir, ["fsck", "--strict"]);
    return (oid: string) =>
      [...new Set(Array.from(stderr.matchAll(new RegExp(`${oid}: (\\w+):`, "g")), (m) => m[1]))]
        .sort();
  };
  return { maker, runFsck };
}

const noFiles = () => ({ gitmodules: new Set<string>(), gitattributes: new Set<string>() });

test("a link has the faults of every special name that it stands for", () => {
  const { maker, runFsck } = scratch();
  const cases = NAMES.flatMap(([names, faults]) =>
    names.map((name) => ({ name, faults, oid: maker.tree(maker.entry("120000", name)) }))
  );
  const gitFaults = runFsck();
  for (const { name, faults, oid } of cases) {
    const found: string[] = [];
    checkTree(maker.objects.read(oid).data, (id) => found.push(id), noFiles());
    assert.deepEqual(found.sort(), faults, name);
    assert.deepEqual(gitFaults(oid), faults, `git: ${name}`);
  }
});

test("a file that stands for .gitmodules or .gitattributes has its content checked", () => {
  const oid = "1".repeat(40);
  for (const [names, faults] of NAMES) {
    for (const name of names) {
      const special = noFiles();
      checkTree(Buffer.from(`100644 ${name}\0${"\x11".repeat(20)}`, "latin1"), () => {}, special);
      assert.equal(special.gitmodules.has(oid), faults.includes("gitmodulesSymlink"), name);
      assert.equal(special.gitattributes.has(oid), faults.includes("gitattributesSymlink"), name);
    }
  }
});

test("a submodule URL cannot be an option, carry a line break or lose its host", () => {
  const { maker, runFsck } = scratch();
  const withUrl = (url: string) => `[submodule "x"]\n\turl = ${JSON.stringify(url)}\n`;
  const cases = [
    ...REFUSED_URLS.map((url) => ({ text: withUrl(url), faults: ["gitmodulesUrl"] })),
    ...ACCEPTED_URLS.map((url) => ({ text: withUrl(url), faults: [] })),
    { text: '[submodule "x.url\0"]\n\tother = -x\n', faults: ["gitmodulesUrl"] },
  ];
  for (const { text } of cases) maker.tree(maker.entry("100644", ".gitmodules", maker.blob(text)));
  const gitFaults = runFsck();
  for (const { text, faults } of cases) {
    const found: string[] = [];
    checkGitmodules(Buffer.from(text), (id) => found.push(id));
    assert.deepEqual(found, faults, text);
    // Git 2.39 refuses this URL, and 2.56 accepts it. agentq keeps to the stricter of the two.
    if (text.includes("http::file:")) continue;
    assert.deepEqual(gitFaults(maker.blob(text)), faults, `git: ${text}`);
  }
});
