/**
 * Converts content between the repository and the work tree: line endings (`text`, `eol`, `crlf`,
 * core.autocrlf, core.eol), `working-tree-encoding` and `ident`.
 *
 *   blob ──ident──▶ ──LF to CRLF──▶ ──encode──▶ ──(smudge filter: never run)──▶ file
 *   file ──(clean filter: never run)──▶ ──decode──▶ ──CRLF to LF──▶ ──ident──▶ blob
 *
 * This module never runs filter programs. A path with a filter is written as its blob, and the caller
 * reports that.
 */
import { Buffer } from "node:buffer";
import type { Attributes } from "./attributes.ts";
import { asBuffer } from "../objects/oid.ts";
import { decodeToUtf8, encodeFromUtf8 } from "./text-encoding.ts";
import type { Oid } from "../types.ts";

/** The settings that conversions depend on. */
export interface EolSettings {
  /** core.autocrlf. */
  readonly autocrlf: boolean | "input";
  /** core.eol, with `native` resolved: the default line ending of text files. */
  readonly eol: "lf" | "crlf";
}

type LineEnds = "binary" | "text-lf" | "text-crlf" | "auto-lf" | "auto-crlf";

/** How one path is converted. */
export interface Conversion {
  readonly lineEnds: LineEnds;
  /** working-tree-encoding, unless it is UTF-8. */
  readonly encoding: string | null;
  readonly ident: boolean;
  /** The name of the filter driver that git would run here. */
  readonly filter: string | null;
}

const NONE: Conversion = { lineEnds: "binary", encoding: null, ident: false, filter: null };

/** Determines the conversion from a path's attributes and the settings. */
export function conversionFor(attributes: Attributes, settings: EolSettings): Conversion {
  if (attributes.size === 0 && settings.autocrlf === false) return NONE;
  const encoding = attributes.get("working-tree-encoding");
  const filter = attributes.get("filter");
  return {
    lineEnds: lineEndsFor(attributes, settings),
    encoding: typeof encoding === "string" && !/^utf-?8$/i.test(encoding) && encoding !== ""
      ? encoding
      : null,
    ident: attributes.get("ident") === true,
    filter: typeof filter === "string" && filter !== "" ? filter : null,
  };
}

/** What the values of `text`, and of its old name `crlf`, declare. Any other value declares nothing. */
const DECLARATIONS = new Map<unknown, { content: "text" | "binary" | "auto"; ending?: "lf" }>([
  [true, { content: "text" }],
  [false, { content: "binary" }],
  ["auto", { content: "auto" }],
  ["input", { content: "text", ending: "lf" }],
]);

/** Answers two separate questions: whether the file is text, and which ending it has in the work tree. */
function lineEndsFor(attributes: Attributes, { autocrlf, eol }: EolSettings): LineEnds {
  const [declared] = ["text", "crlf"].flatMap((name) =>
    DECLARATIONS.get(attributes.get(name)) ?? []
  );
  const requested = (["lf", "crlf"] as const).find((ending) => ending === attributes.get("eol"));
  const configured = ({ true: "crlf", input: "lf", false: eol } as const)[`${autocrlf}` as const];

  const undeclared = requested ? "text" : autocrlf ? "auto" : "binary";
  const content = declared?.content ?? undeclared;
  const ending = requested ?? declared?.ending ?? configured;
  return content === "binary" ? content : `${content}-${ending}`;
}

/** True if the file and its blob always have the same bytes, apart from filters. */
export function convertsNothing(conversion: Conversion): boolean {
  return conversion.lineEnds === "binary" && conversion.encoding === null && !conversion.ident;
}

/**
 * The bytes to write into the work tree for a blob.
 *
 * Content that can't be written in its working-tree-encoding is left as it is, as git leaves it.
 * @param oid the blob's id, which `ident` shows
 */
export function toWorkTree(blob: Uint8Array, conversion: Conversion, oid: Oid): Uint8Array {
  let data = conversion.ident ? expandIdent(blob, oid) : blob;
  if (conversion.lineEnds.endsWith("-crlf")) data = addCarriageReturns(data, conversion.lineEnds);
  if (conversion.encoding !== null && data.length > 0) {
    data = encodeFromUtf8(data, conversion.encoding) ?? data;
  }
  return data;
}

/** Whether {@link toWorkTree} cannot apply the blob's working-tree-encoding. Git may still support it. */
export function isUnencodable(blob: Uint8Array, { encoding }: Conversion): boolean {
  return encoding !== null && blob.length > 0 && encodeFromUtf8(blob, encoding) === null;
}

/**
 * Returns the blob that `git add` would store for a file. Returns null if the file is invalid in its
 * working-tree-encoding, in which case git refuses to add it.
 * @param staged reads the path's blob from the index. Automatic conversion skips a file that was committed with CRLF.
 */
export function toRepository(
  file: Uint8Array,
  conversion: Conversion,
  staged: () => Uint8Array | null,
): Uint8Array | null {
  let data = file;
  if (conversion.encoding !== null && data.length > 0) {
    const decoded = decodeToUtf8(data, conversion.encoding);
    if (decoded === null) return null;
    data = decoded;
  }
  if (conversion.lineEnds !== "binary") {
    data = removeCarriageReturns(data, conversion.lineEnds, staged);
  }
  return conversion.ident ? contractIdent(data) : data;
}

const [LF, CR] = [0x0a, 0x0d];

/** Counts the line endings of each kind. */
function countLineEnds(data: Uint8Array): { lf: number; crlf: number } {
  const count = { lf: 0, crlf: 0 };
  for (let at = data.indexOf(LF); at >= 0; at = data.indexOf(LF, at + 1)) {
    count[data[at - 1] === CR ? "crlf" : "lf"]++;
  }
  return count;
}

/** Text may have one control character for this many other characters, not counting line endings. */
const TEXT_PER_CONTROL = 128;

/** What each byte adds to the evidence that a file is text. */
const TEXT_SCORES = Int16Array.from({ length: 256 }, (_, byte) => {
  if (byte === LF || byte === CR) return 0;
  const isControl = byte < 0x20 || byte === 0x7f;
  return isControl && !"\b\t\f\x1b".includes(String.fromCharCode(byte)) ? -TEXT_PER_CONTROL : 1;
});

/** Whether `text=auto` treats the content as text. It agrees with what `git ls-files --eol` shows. */
function isText(data: Uint8Array): boolean {
  if (data.includes(0)) return false;
  for (let at = data.indexOf(CR); at >= 0; at = data.indexOf(CR, at + 1)) {
    if (data[at + 1] !== LF) return false;
  }
  // DOS programs end a text file with Ctrl-Z.
  const length = data.at(-1) === 0x1a ? data.length - 1 : data.length;
  let score = 0;
  for (let at = 0; at < length; at++) score += TEXT_SCORES[data[at]!]!;
  return score >= 0;
}

/** Turns each LF without a CR into CRLF. Automatic conversion changes only text that has no CRLF yet. */
function addCarriageReturns(data: Uint8Array, lineEnds: LineEnds): Uint8Array {
  const { lf, crlf } = countLineEnds(data);
  if (lf === 0 || (lineEnds.startsWith("auto-") && (crlf > 0 || !isText(data)))) return data;
  const result = new Uint8Array(data.length + lf);
  for (let from = 0, to = 0; from < data.length; from++) {
    if (data[from] === LF && data[from - 1] !== CR) result[to++] = CR;
    result[to++] = data[from]!;
  }
  return result;
}

/** Turns each CRLF into LF. Automatic conversion changes only text, and not if the index has it with CRLF. */
function removeCarriageReturns(
  data: Uint8Array,
  lineEnds: LineEnds,
  staged: () => Uint8Array | null,
): Uint8Array {
  const { crlf } = countLineEnds(data);
  const isWanted = (): boolean =>
    lineEnds.startsWith("text-") || (isText(data) && !isCrlfText(staged()));
  if (crlf === 0 || !isWanted()) return data;
  const result = new Uint8Array(data.length - crlf);
  for (let from = 0, to = 0; from < data.length; from++) {
    if (data[from] !== CR || data[from + 1] !== LF) result[to++] = data[from]!;
  }
  return result;
}

const isCrlfText = (data: Uint8Array | null): boolean =>
  data !== null && countLineEnds(data).crlf > 0 && isText(data);

/** Puts the blob's id into `$Id$` and `$Id: word $`. An ident of several words is another system's, and stays. */
function expandIdent(data: Uint8Array, oid: Oid): Uint8Array {
  return replaceIdents(data, /\$Id(?:: ?[^$\n ]* ?)?\$/g, `$Id: ${oid} $`);
}

/** `$Id: anything$` on one line becomes `$Id$`. */
function contractIdent(data: Uint8Array): Uint8Array {
  return replaceIdents(data, /\$Id:[^$\n]*\$/g, "$Id$");
}

function replaceIdents(data: Uint8Array, ident: RegExp, replacement: string): Uint8Array {
  const bytes = asBuffer(data);
  if (!bytes.includes("$Id")) return data;
  return Buffer.from(bytes.toString("latin1").replace(ident, () => replacement), "latin1");
}
