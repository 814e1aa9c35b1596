/** Applies the limit of one message to each line of the input while it arrives. */
import { Buffer } from "node:buffer";
import { AgentqError, isAgentqError } from "../../../src/errors.ts";
import { encodingOf } from "../../../src/platform/text.ts";

type Check = (chunk: Uint8Array) => void;

/** Every backend accepts a line of this many bytes, so shorter ones are not checked. */
const SHORT_LINE = 1024;
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/;
/** `savedLines` skips a line without such a byte, however long it is. */
const NOT_BLANK = /[^ \t\r\xef\xbb\xbf]/;

/**
 * Returns a check for the chunks of a file, which finds the lines as `savedLines` does. Its errors name the line,
 * counting blank ones too.
 * @param messageCheck returns a new check for the pieces of one message
 */
export function eachLine(messageCheck: () => Check): Check {
  const decode = createByteDecoder();
  let number = 1;
  let hasLineFeed = false;
  /** A CR at the end of a chunk may be half of a CRLF. */
  let carried = "";
  /** The start of the current line, until it is worth a check. */
  let unchecked = "";
  let isBlank = true;
  let check: Check | null = null;

  function extendLine(piece: string): void {
    if (check === null) {
      unchecked += piece;
      isBlank &&= !NOT_BLANK.test(piece);
      if (isBlank || unchecked.length <= SHORT_LINE) return;
      check = messageCheck();
      piece = unchecked.replace(BYTE_ORDER_MARK, "");
    }
    try {
      check(Buffer.from(piece, "latin1"));
    } catch (error) {
      throw inLine(number, error);
    }
  }

  function endLine(): void {
    number++;
    unchecked = "";
    isBlank = true;
    check = null;
  }

  return (chunk) => {
    const text = carried + decode(chunk);
    carried = text.endsWith("\r") ? "\r" : "";
    if (!hasLineFeed && text.includes("\n")) {
      // A lone CR ends a line only in a file that has no LF, so this is still the first line.
      hasLineFeed = true;
      number = 1;
    }
    const ending = hasLineFeed ? "\n" : "\r";
    const last = text.length - carried.length;
    let start = 0;
    for (
      let end = text.indexOf(ending);
      end >= 0 && end < last;
      end = text.indexOf(ending, start)
    ) {
      const isShort = unchecked.length + end - start <= SHORT_LINE && check === null;
      if (!isShort) extendLine(text.slice(start, end).replace(/\r$/, ""));
      endLine();
      start = end + 1;
    }
    extendLine(text.slice(start, last));
  };
}

/** Converts the chunks of a file to strings with one character for each byte of a message. UTF-16 becomes UTF-8. */
function createByteDecoder(): (chunk: Uint8Array) => string {
  let start: Uint8Array = new Uint8Array();
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  return (chunk) => {
    if (decoder === undefined) {
      chunk = start = Buffer.concat([start, chunk]);
      if (start.length < 2) return "";
      decoder = new TextDecoder(encodingOf(start));
    }
    if (decoder.encoding === "utf-8") return Buffer.from(chunk).toString("latin1");
    return Buffer.from(decoder.decode(chunk, { stream: true })).toString("latin1");
  };
}

function inLine(line: number, error: unknown): unknown {
  if (!isAgentqError(error, "limit-exceeded")) return error;
  return new AgentqError(error.code, `line ${line} is too long: ${error.message}`, {
    hint: error.hint,
    details: { ...error.details, line },
  });
}
