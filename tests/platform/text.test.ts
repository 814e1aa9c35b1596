import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { decodeSavedText, savedLines } from "../../src/platform/text.ts";

/** The result must not depend on where the chunks end. */
async function linesOf(bytes: Uint8Array, encoding: BufferEncoding = "utf8") {
  const read = async (chunks: Uint8Array[]) =>
    (await Array.fromAsync(savedLines(chunks))).map(({ data }) =>
      Buffer.from(data).toString(encoding)
    );
  const lines = await read([bytes]);
  assert.deepEqual(await read([...bytes].map((byte) => Uint8Array.of(byte))), lines);
  return lines;
}

test("lines are the same in every encoding and with every line ending", async () => {
  const lines = ["a b", " \u010a é ", "😀"];
  for (const mark of ["", "\ufeff"]) {
    for (const end of ["\n", "\r\n", "\r", "\r\n\r\n", "\n \t\n"]) {
      for (const text of [mark + lines.join(end), mark + end + lines.join(end) + end]) {
        const utf16 = () => Buffer.from(text, "utf16le");
        for (const bytes of [Buffer.from(text), ...mark ? [utf16(), utf16().swap16()] : []]) {
          assert.deepEqual(await linesOf(bytes), lines, bytes.toString("hex"));
        }
      }
    }
  }
});

test("bytes that are not UTF-8 pass through, and so does a CR inside a line", async () => {
  const bytes = Buffer.from("caf\xe9\r\na\rb\n", "latin1");
  assert.deepEqual(await linesOf(bytes, "latin1"), ["caf\xe9", "a\rb"]);
});

test("truncated UTF-16 is refused", async () => {
  const bytes = Buffer.from("\ufeffab", "utf16le").subarray(0, -1);
  await assert.rejects(linesOf(bytes), { code: "payload-invalid" });
});

test("a file with a byte order mark reads like a clean one, and invalid bytes are replaced", () => {
  const text = "é 😀\r\n";
  const utf16 = () => Buffer.from(`\ufeff${text}`, "utf16le");
  for (
    const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}`), utf16(), utf16().swap16()]
  ) {
    assert.equal(decodeSavedText(bytes), text);
  }
  assert.equal(decodeSavedText(Buffer.from("caf\xe9", "latin1")), "caf\ufffd");
});
