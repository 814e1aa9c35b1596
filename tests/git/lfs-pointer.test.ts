/** git-lfs defines what a pointer is. The content of an unrecognised pointer is never uploaded. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { isLfsPointer, lfsPointer } from "../../src/git/objects/lfs-pointer.ts";
import { overlay } from "../../src/merge/overlay.ts";

const sha256 = "ab".repeat(32);
const USUAL = `version https://git-lfs.github.com/spec/v1\noid sha256:${sha256}\nsize 12\n`;

test("pointers are read as git-lfs reads them", () => {
  const db = overlay({ has: () => false, read: () => assert.fail(), stat: () => assert.fail() });
  for (
    const text of [
      USUAL,
      USUAL.trimEnd(),
      `\n ${USUAL}\n`,
      USUAL.replaceAll("\n", "\r\n"),
      USUAL.replaceAll("\n", "\n\n"),
      USUAL.replace("git-lfs.", "hawser."),
      USUAL.replace(/https.*/, "http://git-media.io/v/2"),
      USUAL.replace("oid", `ext-0-foo sha256:${sha256}\noid`),
      USUAL.replace("size ", "size +"),
      USUAL.replace("v1", "v2"),
      USUAL.replace("12", "12x"),
      USUAL.replace("sha256:", "sha256:a"),
    ]
  ) {
    const { status } = spawnSync("git-lfs", ["pointer", "--check", "--stdin"], { input: text });
    const found = lfsPointer(db, db.write("blob", new TextEncoder().encode(text)));
    const original = text.includes("ext-0") && { original: sha256 };
    assert.equal(isLfsPointer(new TextEncoder().encode(text)), status === 0, text);
    assert.deepEqual(found, status === 0 ? { sha256, size: 12, ...original } : null, text);
  }
});

test("a pointer with conflict markers is text, so that the gate finds them", () => {
  const [version, ...rest] = USUAL.split(/(?<=\n)/);
  const marked = [version, "<<<<<<< ours\n", ...rest, "=======\n", ...rest, ">>>>>>> theirs\n"];
  assert.equal(isLfsPointer(new TextEncoder().encode(marked.join(""))), false);
});
