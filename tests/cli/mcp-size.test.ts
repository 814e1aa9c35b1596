import assert from "node:assert/strict";
import { test } from "node:test";
import { fit, fitPage, MAX_DOCUMENT_BYTES } from "../../cli/mcp/size.ts";

const assertFits = (value) =>
  assert.ok(Buffer.byteLength(JSON.stringify(value)) <= MAX_DOCUMENT_BYTES);

test("a large document keeps its short fields and both ends of its report", () => {
  const files = Array.from({ length: 20_000 }, (_, n) => `src/${n}.ts`);
  const result = { outcome: "refused", report: `start${"語".repeat(100_000)}end`, files };
  const fitted = fit({ ticket: 3, result, warnings: ["one"] });
  assertFits(fitted);
  assert.deepEqual(fitted.truncated, ["result.report", "result.files"]);
  assert.deepEqual([fitted.ticket, fitted.result.outcome, fitted.warnings], [3, "refused", [
    "one",
  ]]);
  assert.match(fitted.result.report, /^start[^]{1000,}end$/);
  assert.deepEqual(fit({ files: files.slice(0, 500) }), { files: files.slice(0, 500) });
});

test("pages fit, split no character, and add up to the text", () => {
  for (const unit of ["line\n", "a😀", "\x1b", '"\\', ""]) {
    const document = { report: "x".repeat(50_000), log: unit.repeat(20_000) };
    let text = "";
    for (let offset = 0; offset !== null;) {
      const paged = fitPage(document, "log", offset);
      assertFits(paged);
      assert.ok(paged.log.isWellFormed());
      text += paged.log;
      offset = paged.page.nextOffset;
    }
    assert.equal(text, document.log);
  }
});

test("an offset may count from the end or lie outside the text", () => {
  const pages = [-2, -99, 99].map((offset) => fitPage({ log: "abcd" }, "log", offset).log);
  assert.deepEqual(pages, ["cd", "abcd", ""]);
});
