/** `commit` and `diff` against real git, on generated edits. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { chmodSync, lstatSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import fc from "fast-check";
import { isAgentqError } from "../../src/errors.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { commit, diff } from "../../src/landing/clone/working-copy/mod.ts";
import { git, makeRepo, tempDir, tryGit } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";

const slow = { timeout: 600_000 };
const path = fc.constantFrom(
  ..."a|a.txt|d|d-|d.o|d/a|d/e|d/e/f.txt|d/x.o|sub/x.txt|ü x|-n".split("|"),
);
const lines = fc.array(fc.constantFrom("1\n", "2\n", "3\r\n", "$Id: x $\n", "end", "\0"), {
  maxLength: 5,
});
const edit = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("write"),
      path,
      text: lines.map((all) => all.join("")),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constantFrom("remove", "chmod", "link", "mkdir"),
      path,
      text: path,
    }),
  },
  fc.record({
    kind: fc.constant("write"),
    path: fc.constantFrom(".gitignore", "d/.gitignore"),
    text: fc.constantFrom("*.o\n", "d/\n", "*\n!*.txt\n!*/\n", "e\n!x.o\n", "/a\n"),
  }),
);
const attributes = fc.constantFrom(
  "",
  "* text=auto\n",
  "*.txt text\n",
  "*.txt eol=crlf\nd/* -text\n",
  "* ident\n",
);
const setting = fc.constantFrom(
  "core.autocrlf=false",
  "core.autocrlf=input",
  "core.fileMode=false",
);

function apply(dir: string, { kind, path, text }: { kind: string; path: string; text: string }) {
  const full = join(dir, path);
  for (let end = path.indexOf("/"); end > 0; end = path.indexOf("/", end + 1)) {
    const above = join(dir, path.slice(0, end));
    if (lstatSync(above, { throwIfNoEntry: false })?.isDirectory() === false) rmSync(above);
  }
  mkdirSync(dirname(full), { recursive: true });
  const stat = lstatSync(full, { throwIfNoEntry: false });
  if (kind === "chmod") return stat?.isFile() && chmodSync(full, stat.mode ^ 0o111);
  if (kind !== "write" || !stat?.isFile()) rmSync(full, { recursive: true, force: true });
  if (kind === "write") writeFileSync(full, text);
  if (kind === "link") symlinkSync(text, full);
  if (kind === "mkdir") mkdirSync(full);
}

function withIdentity(dir: string): string {
  writeFileSync(join(dir, ".git/config"), "[user]\nname = A\nemail = a@example.com\n", {
    flag: "a",
  });
  return dir;
}

test("commit writes the same tree as git add -A && git commit", slow, async () => {
  const rounds = fc.array(fc.array(edit, { minLength: 2, maxLength: 10 }), {
    minLength: 2,
    maxLength: 4,
  });
  await fc.assert(
    fc.asyncProperty(rounds, attributes, setting, async (rounds, rules, setting) => {
      const [ours, theirs] = [withIdentity(makeRepo()), makeRepo()];
      for (const dir of [ours, theirs]) {
        git(dir, "config", ...setting.split("="));
        writeFileSync(join(dir, ".gitattributes"), rules);
      }
      const repository = openRepository(ours);
      for (const edits of rounds) {
        for (const dir of [ours, theirs]) for (const one of edits) apply(dir, one);
        git(theirs, "add", "-A");
        const { status } = tryGit(theirs, ["commit", "-qm", "m"]);
        const made = await commit(repository, { message: "m" }).catch((error) => {
          if (!isAgentqError(error, "nothing-to-commit")) throw error;
        });
        assert.equal(
          made?.tree,
          status === 0 ? git(theirs, "rev-parse", "HEAD^{tree}") : undefined,
        );
        assert.equal(git(ours, "status", "--porcelain"), git(theirs, "status", "--porcelain"));
      }
      git(ours, "fsck", "--strict");
      repository.close();
    }),
    { numRuns: size(12, 600) },
  );
});

test("git applies the output of diff and gets the tree that commit writes", slow, async () => {
  const text = fc.array(fc.constantFrom("a\n", "b\n", "c\r\n", "\xff\n"), {
    maxLength: 40,
    size: "max",
  });
  const change = fc.tuple(
    fc.nat(40),
    fc.nat(2),
    fc.constantFrom("", "x\n", "y\nz\n", "no newline"),
  );
  await fc.assert(
    fc.asyncProperty(
      text,
      fc.array(change, { maxLength: 4 }),
      fc.array(edit),
      fc.array(edit),
      async (old, changes, ...edits) => {
        const dir = withIdentity(makeRepo());
        const repository = openRepository(dir);
        const [first, second] = edits.map((all) => all.filter((one) => !one.text.includes("\0")));
        for (const one of first!) apply(dir, one);
        writeFileSync(join(dir, "long.txt"), old.join(""), "latin1");
        await commit(repository, { message: "first" });
        const now: string[] = [...old];
        for (const [at, removed, added] of changes) now.splice(at, removed, added);
        writeFileSync(join(dir, "long.txt"), now.join(""), "latin1");
        for (const one of second!) apply(dir, one);

        const patches: Uint8Array[] = [];
        const { files } = await diff(repository, { onPatch: (patch) => patches.push(patch) });
        const env = { GIT_INDEX_FILE: join(tempDir(), "index") };
        tryGit(dir, ["read-tree", "HEAD"], { env });
        const applied = tryGit(dir, ["apply", "--cached", "--allow-empty"], {
          env,
          input: Buffer.concat(patches),
        });
        assert.equal(applied.status, 0, applied.stderr);
        const made = await commit(repository, { amend: true });
        assert.equal(tryGit(dir, ["write-tree"], { env }).stdout.trim(), made.tree);
        assert.deepEqual(files.map(({ path, status }) => ({ path, status })), made.files);
        repository.close();
      },
    ),
    { numRuns: size(10, 400) },
  );
});
