/** Tells the resolution of a conflict from other edits in its file. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { differsOnlyIn } from "../../../src/landing/client/submission/resolution/other-edits.ts";

const CONFLICT = "<<<<<<<\na\n=======\nb\n>>>>>>>\n";
const MARKED = `top\n${CONFLICT}one\ntwo\n${CONFLICT}end\n`;
const isResolution = (words: string): boolean =>
  differsOnlyIn(["2-6", "9-13"], MARKED, `${words.replaceAll(" ", "\n")}\n`);

test("anything may stand in the place of a conflict", () => {
  for (const words of ["top a b one two b a end", "top one two end", "top one one two end end"]) {
    assert.ok(isResolution(words), words);
  }
});

test("an edit before, between or after the conflicts is other work", () => {
  for (
    const words of [
      "new top a one two b end",
      "top a one new two b end",
      "top a one two b end new",
      "top a two b end",
    ]
  ) assert.ok(!isResolution(words), words);
});
