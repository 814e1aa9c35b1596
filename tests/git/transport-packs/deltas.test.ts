/** A repository in which nobody runs `git gc` stays small, because its packs are combined with deltas. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { git, makeRepo } from "../../helpers/git.ts";

const digest = (text) => createHash("sha256").update(text).digest("base64");

/** Stores each edit of two unrelated files of the same size as one pack, and reads everything back. */
function storeEdits(lines: number, edits: number) {
  const dir = makeRepo();
  const { objects } = openRepository(dir);
  const files = ["a", "b"].map((name) => Array.from({ length: lines }, (_, i) => digest(name + i)));
  const written = new Map();
  for (let edit = 0; edit < edits; edit++) {
    objects.batch(() => {
      for (const file of files) {
        file.splice(edit * 37 % lines, 0, `edit ${edit}`);
        const data = Buffer.from(file.join("\n"));
        written.set(objects.write("blob", data), data);
      }
    });
  }
  for (const [oid, data] of written) assert.ok(data.equals(objects.read(oid).data));
  const packs = readdirSync(objects.packDirectory).filter((name) => name.endsWith(".pack"))
    .map((name) => join(objects.packDirectory, name));
  const chains = git(dir, "verify-pack", "-v", ...packs).matchAll(/chain length = (\d+)/g);
  return {
    bytes: packs.reduce((sum, path) => sum + statSync(path).size, 0),
    depth: Math.max(...[...chains].map(([, length]) => Number(length))),
  };
}

test("22 versions of large files take little more room than one", () => {
  const { bytes } = storeEdits(6000, 22);
  assert.ok(bytes < 450_000, `${bytes} bytes`);
});

test("chains of deltas stay short when packs are combined again and again", () => {
  const { depth } = storeEdits(200, 130);
  assert.ok(depth > 1 && depth <= 50, `a chain of ${depth}`);
});
