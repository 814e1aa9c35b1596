import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { describe, test } from "node:test";
import fc from "fast-check";
import { isAgentqError } from "../../src/errors.ts";
import {
  commitMessage,
  parseCommit,
  parseCommitLinks,
  serializeCommit,
} from "../../src/git/objects/commit.ts";
import { formatIdentity, identitySeconds, parseIdentity } from "../../src/git/objects/identity.ts";
import { openObjectStore } from "../../src/git/objects/odb.ts";
import { hashObject, isOid, oidAt, oidBytes } from "../../src/git/objects/oid.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { peel, taggedObject } from "../../src/git/objects/tag.ts";
import {
  compareTreeEntries,
  MODE,
  parseTree,
  serializeTree,
  type TreeEntry,
} from "../../src/git/objects/tree.ts";
import { commit, git, gitIsAtLeast, makeRepo, tryGit } from "../helpers/git.ts";

const corrupt = (error: unknown) => {
  assert.ok(isAgentqError(error, "repository-corrupt"), String(error));
  return true;
};
const bytes = (text: string) => Buffer.from(text, "latin1");
const TREE = "4b825dc642cb6eb9a060e54bf8d69288fbee4904";
const A = "a".repeat(40);
const B = "b".repeat(40);

describe("object ids", () => {
  test("hashObject() matches git hash-object for small and large content", () => {
    const dir = makeRepo();
    for (const size of [0, 1, 1000, 16_384, 16_385, 200_000]) {
      const data = Buffer.alloc(size, "content ");
      const run = tryGit(dir, ["hash-object", "--stdin"], { input: data });
      assert.equal(hashObject("blob", data), run.stdout.trim());
    }
    assert.equal(hashObject("tree", new Uint8Array()), TREE);
  });

  test("ids convert between hex and bytes, and isOid() rejects malformed ones", () => {
    assert.equal(oidAt(Buffer.concat([bytes("xx"), oidBytes(A)]), 2), A);
    assert.ok(isOid(A));
    for (const text of [A.toUpperCase(), A.slice(1), A + "a", "g".repeat(40), A.slice(1) + "\n"]) {
      assert.equal(isOid(text), false);
    }
  });
});

describe("commits", () => {
  test("commits round-trip byte for byte: encodings, signatures, merge tags, odd messages", () => {
    const dir = makeRepo();
    commit(dir, "one");
    const header = `tree ${TREE}\nparent ${git(dir, "rev-parse", "HEAD")}\n`;
    const who =
      "author Ünïcode <ü@example.com> 1700000000 +0530\ncommitter C <> 1700000001 -1200\n";
    const variants = [
      "\nmessage\n",
      "\n",
      "\nno final newline",
      "\n\n\nleading newlines\n\n",
      "encoding ISO-8859-1\n\n\xfcml\xe4ut\n",
      "gpgsig -----BEGIN PGP SIGNATURE-----\n \n iQEz\n =x\n -----END PGP SIGNATURE-----\n\nsigned\n",
      `mergetag object ${A}\n type commit\n tag v1\n \n text\nHG:extra source\n\nmessage\n`,
      "\nNUL \0 inside\n",
    ];
    for (const rest of variants) {
      const content = bytes(header + Buffer.from(who).toString("latin1") + rest);
      const parsed = parseCommit(content);
      assert.deepEqual(Buffer.from(serializeCommit(parsed)), content);
      assert.equal(parsed.tree, TREE);
      assert.deepEqual(parseCommitLinks(content), {
        tree: TREE,
        parents: parsed.parents,
        time: 1700000001,
      });
      assert.equal(parseIdentity(parsed.author).name, "Ünïcode");
    }
    assert.equal(commitMessage(parseCommit(bytes(header + who + variants[4]))), "ümläut\n");
  });

  test("serializeCommit() matches git commit-tree", () => {
    const dir = makeRepo();
    const parent = commit(dir, "one", { file: "x" });
    const tree = git(dir, "rev-parse", "HEAD^{tree}");
    const env = { GIT_AUTHOR_DATE: "1700000000 +0200", GIT_COMMITTER_DATE: "1700000009 -0330" };
    const run = tryGit(dir, ["commit-tree", tree, "-p", parent, "-m", "ümläut"], { env });
    const author = formatIdentity({
      name: "A U Thor",
      email: "author@example.com",
      seconds: 1700000000,
      timezone: "+0200",
    });
    const committer = formatIdentity({
      name: "C O Mitter",
      email: "committer@example.com",
      seconds: 1700000009,
      timezone: "-0330",
    });
    const data = serializeCommit({
      tree,
      parents: [parent],
      author,
      committer,
      message: "ümläut\n",
    });
    assert.equal(openObjectStore(`${dir}/.git/objects`).write("commit", data), run.stdout.trim());
  });

  test("parseCommitLinks() handles a long author line, and invalid timestamps read as 0", () => {
    const long = bytes(
      `tree ${TREE}\nparent ${A}\nparent ${B}\nauthor ${
        "n".repeat(2000)
      } <> 1 +0000\ncommitter C <> 7 +0000\n\nx`,
    );
    assert.deepEqual(parseCommitLinks(long), { tree: TREE, parents: [A, B], time: 7 });
    for (
      const line of ["C <>", "C <> soon", "C <> -5 +0000", "C <> 99999999999999999999 +0000", ""]
    ) {
      assert.equal(identitySeconds(line), 0);
    }
    assert.equal(identitySeconds("a > b <c> 12 +0000"), 12);
  });

  test("malformed commits throw repository-corrupt", () => {
    const good = `tree ${TREE}\nparent ${A}\nauthor A <> 1 +0000\ncommitter C <> 1 +0000\n\nx`;
    for (
      const bad of [
        "",
        "tree",
        good.slice(1),
        good.replace("tree ", "Tree "),
        good.replace(TREE, TREE.slice(1)),
        good.replace(A, A + "a"),
        good.replace(A, A.toUpperCase()),
        `tree ${TREE}`,
      ]
    ) {
      assert.throws(() => parseCommit(bytes(bad)), corrupt);
      assert.throws(() => parseCommitLinks(bytes(bad)), corrupt);
    }
    for (
      const bad of [good.replace("committer", "comitter"), `tree ${TREE}\n`, `tree ${TREE}\n x\n\n`]
    ) {
      assert.throws(() => parseCommit(bytes(bad)), corrupt);
    }
  });
});

describe("identities", () => {
  test("are cleaned as git cleans them, so that they cannot break a commit", () => {
    const dir = makeRepo();
    for (
      const [name, email] of [
        ["Plain Name", "a@b"],
        ["  spaced  ", " a@b "],
        ["New\nLine <x>", "a<>\n@b"],
        ["'quoted', ", "<a@b>"],
        ["Dr. Ü", "ü@b"],
        ...gitIsAtLeast("2.42") ? [["'quoted.', ", "a@b."], [".NET Jr.", ".a@b"]] : [],
      ] as const
    ) {
      const env = {
        GIT_AUTHOR_NAME: name,
        GIT_AUTHOR_EMAIL: email,
        GIT_AUTHOR_DATE: "1700000000 +0000",
      };
      const wanted = tryGit(dir, ["var", "GIT_AUTHOR_IDENT"], { env }).stdout.trimEnd();
      const line = formatIdentity({ name, email, seconds: 1700000000, timezone: "+0000" });
      assert.equal(Buffer.from(line, "latin1").toString(), wanted);
    }
  });

  test("keep the dot that ends a name", () => {
    const line = formatIdentity({
      name: "Ann Lee, Jr.",
      email: "a@b",
      seconds: 5,
      timezone: "+0000",
    });
    assert.equal(line, "Ann Lee, Jr. <a@b> 5 +0000");
  });

  test("parseIdentity() uses defaults for missing or malformed fields", () => {
    assert.deepEqual(parseIdentity("N <m> 5 +0100"), {
      name: "N",
      email: "m",
      seconds: 5,
      timezone: "+0100",
    });
    assert.deepEqual(parseIdentity("just a name"), {
      name: "just a name",
      email: "",
      seconds: 0,
      timezone: "+0000",
    });
    assert.equal(parseIdentity("N <m> x").seconds, 0);
  });
});

describe("trees", () => {
  const name = fc.uint8Array({ minLength: 1, maxLength: 12 }).map((part) =>
    Buffer.from(part).toString("latin1")
  )
    .filter((path) =>
      !/[/\0]/.test(path) && path !== "." && path !== ".." && path.toLowerCase() !== ".git"
    );
  const entry: fc.Arbitrary<TreeEntry> = fc.record({
    mode: fc.constantFrom(MODE.file, MODE.executable, MODE.symlink, MODE.gitlink, MODE.tree),
    path: fc.oneof(name, fc.constantFrom("a", "a.b", "a-b", "a0", "ab", "A")),
    oid: fc.constantFrom(A, B, "00".repeat(20), "ff".repeat(20)),
  });

  test("serializeTree() matches git mktree and round-trips through parseTree()", () => {
    const dir = makeRepo();
    fc.assert(
      fc.property(
        fc.uniqueArray(entry, { selector: ({ path }) => path, maxLength: 20 }),
        (entries) => {
          const data = serializeTree(entries);
          const input = Buffer.concat(entries.map(({ mode, path, oid }) => {
            const type = mode === MODE.tree ? "tree" : mode === MODE.gitlink ? "commit" : "blob";
            return bytes(`${mode.toString(8).padStart(6, "0")} ${type} ${oid}\t${path}\0`);
          }));
          const run = tryGit(dir, ["mktree", "-z", "--missing"], { input });
          assert.equal(run.status, 0, run.stderr);
          assert.equal(hashObject("tree", data), run.stdout.trim());
          assert.deepEqual(
            parseTree(data),
            [...entries].sort(compareTreeEntries).map((entry) => ({ ...entry })),
          );
        },
      ),
      { numRuns: 100 },
    );
  });

  test("old modes are kept; malformed trees are refused", () => {
    const id = "\x11".repeat(20);
    const good = bytes(`100664 a\0${id}40000 b\0${id}`);
    assert.deepEqual(parseTree(good).map(({ mode }) => mode), [0o100664, 0o40000]);
    assert.deepEqual(Buffer.from(serializeTree(parseTree(good))), good);
    for (
      const bad of [
        `100644 a\0${id.slice(1)}`,
        "100644 a",
        "100644",
        `100644 \0${id}`,
        `10064x a\0${id}`,
        ` a\0${id}`,
        `100644 a/b\0${id}`,
        `777777777777 a\0${id}`,
      ]
    ) assert.throws(() => parseTree(bytes(bad)), corrupt);
  });

  test("serializeTree() rejects duplicate names, invalid names and invalid ids", () => {
    const plain = { mode: MODE.file, path: "a", oid: A };
    for (
      const entries of [
        [plain, { ...plain, mode: MODE.tree }],
        [{ ...plain, path: "a/b" }],
        [{ ...plain, path: "" }],
        [{ ...plain, path: "ü\u0101" }],
        [{ ...plain, oid: "a" }],
      ]
    ) assert.throws(() => serializeTree(entries), (error) => isAgentqError(error, "internal"));
  });
});

describe("tags", () => {
  test("are parsed and peeled, through tags of tags", () => {
    const dir = makeRepo();
    const head = commit(dir, "one");
    git(dir, "tag", "-a", "-m", "message", "v1");
    git(dir, "tag", "-a", "-m", "of a tag", "v2", "v1");
    git(dir, "tag", "-a", "-m", "of a tree", "v3", "HEAD^{tree}");
    const { objects } = openRepository(dir);
    const read = (rev: string) => taggedObject(objects.read(git(dir, "rev-parse", rev)).data);
    assert.equal(read("v1"), head);
    assert.equal(read("v2"), git(dir, "rev-parse", "v1"));
    assert.deepEqual(peel(objects, git(dir, "rev-parse", "v2")), { oid: head, type: "commit" });
    assert.deepEqual(peel(objects, git(dir, "rev-parse", "v3")), {
      oid: git(dir, "rev-parse", "HEAD^{tree}"),
      type: "tree",
    });
  });

  test("taggedObject() accepts a missing tagger or message and rejects malformed tags", () => {
    assert.equal(taggedObject(bytes(`object ${A}\ntype commit\ntag v0\n\nold\n`)), A);
    assert.equal(
      taggedObject(bytes(`object ${A}\ntype commit\ntag v0\ntagger T <> 1 +0000\n`)),
      A,
    );
    for (
      const bad of [
        "",
        `object ${A}\ntype thing\ntag v\n\n`,
        `object a\ntype commit\ntag v\n\n`,
        `type commit\nobject ${A}\n`,
      ]
    ) {
      assert.throws(() => taggedObject(bytes(bad)), corrupt);
    }
  });
});
