/** How a revert is merged into a file that has `merge=union`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { mergeLineByLine } from "../../../../src/landing/integrate/revert-merge.ts";

const bytes = (text) => Buffer.from(text.replaceAll(" ", "\n"));

for (
  const [name, landed, branch, revert, expected] of [
    ["a line was added below", "a x ", "a x y ", "a ", "a y "],
    ["a line was added above", "a x ", "a y x ", "a ", "a y "],
    ["a line was added between the ticket's", "a x1 x2 ", "a x1 y x2 ", "a ", "a y "],
    ["the ticket deleted a line", "a ", "a y ", "a x ", "a x y "],
    ["the ticket edited a line", "a x2 ", "a x2 y ", "a x1 ", "a x1 y "],
    ["the line is gone already", "a x b ", "a b y ", "a b ", "a b y "],
    ["the edit is undone already", "x2 b ", "x1 b y ", "x1 b ", "x1 b y "],
    ["the file has no final newline", "a x", "a x y", "a", "a y"],
    ["lines end in CRLF", "a\r x\r ", "a\r x\r y\r ", "a\r ", "a\r y\r "],
    ["the branch edited the line", "a x ", "a x! ", "a ", null],
    ["the branch moved the line", "x a b c ", "a b c x ", "a b c ", null],
    ["the file is binary", "\0 x ", "\0 x y ", "\0 ", null],
  ]
) {
  test(`a union file, where ${name}`, () => {
    const merged = mergeLineByLine(bytes(landed), bytes(branch), bytes(revert));
    assert.equal(merged && Buffer.from(merged).toString().replaceAll("\n", " "), expected);
  });
}
