/**
 * Keeps results below 20,000 tokens, since hosts cut or reject larger ones. A token has at least one byte,
 * so a limit in bytes holds for every tokenizer and language.
 */
import { Buffer } from "node:buffer";
import { shortenLog } from "../../src/landing/client/commands/presentation.ts";

export const MAX_DOCUMENT_BYTES = 18_000;
export const MAX_NOTICE_BYTES = 1_800;
/** The part of a document that a page of a long text can always use. */
const MIN_PAGE_BYTES = 10_000;
/** An excerpt consists of whole lines, and needs room for the longest. */
const MIN_EXCERPT_BYTES = 4096;

type Document = Record<string, unknown>;

const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/** Shortens the longest strings and lists until the document fits, and names them in `truncated`. */
export function fit(document: Document, bytes: number = MAX_DOCUMENT_BYTES): Document {
  let fitted = document;
  for (
    let length = bytes;
    sizeOf(fitted) > bytes && length >= 50;
    length = Math.floor(length * 0.8)
  ) {
    const truncated = new Set<string>();
    const shorten = (name: string, value: unknown): unknown => {
      if (typeof value === "string" && value.length > length) {
        truncated.add(name);
        if (name.endsWith("report") && value.includes("\n") && length >= MIN_EXCERPT_BYTES) {
          return shortenLog(value, { bytes: length });
        }
        return `${value.slice(0, length / 2)}\n[…]\n${value.slice(-length / 2)}`.toWellFormed();
      }
      if (Array.isArray(value)) {
        const kept = value.slice(0, length / 50);
        if (kept.length < value.length) truncated.add(name);
        return kept.map((item) => shorten(name, item));
      }
      if (typeof value !== "object" || value === null) return value;
      return Object.fromEntries(
        Object.entries(value).map((
          [key, item],
        ) => [key, shorten(name ? `${name}.${key}` : key, item)]),
      );
    };
    fitted = { ...shorten("", document) as Document, truncated: [...truncated] };
  }
  return fitted;
}

/**
 * Like {@link fit}, but the text in `field` becomes its page at `offset`, which `page` describes.
 * @param offset in UTF-16 units; a negative one counts from the end
 */
export function fitPage(document: Document, field: string, offset: number): Document {
  const { [field]: text, ...others } = document;
  if (typeof text !== "string") return fit(document);
  const { length } = text;
  const rest = fit(others, MAX_DOCUMENT_BYTES - MIN_PAGE_BYTES);
  const whole = (index: number) => (text.codePointAt(index - 1) ?? 0) > 0xffff ? index - 1 : index;
  const start = whole(offset < 0 ? Math.max(0, length + offset) : Math.min(offset, length));
  for (let count = MAX_DOCUMENT_BYTES;; count = Math.floor(count * 0.9)) {
    const end = whole(Math.min(length, start + count));
    const page = { offset: start, nextOffset: end < length ? end : null, length };
    const paged = { ...rest, [field]: text.slice(start, end), page };
    if (sizeOf(paged) <= MAX_DOCUMENT_BYTES || count < 100) return paged;
  }
}
