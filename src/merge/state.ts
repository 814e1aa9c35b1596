/** Paths as text. */
import { Buffer, isUtf8 } from "node:buffer";
import { quotePath } from "../git/paths/path-quote.ts";

/**
 * Decodes a byte string as UTF-8. A name that is not UTF-8, or that starts with a double quote, is quoted as
 * git does it (`"\377\376"`), so the bytes can always be recovered.
 */
export function pathText(path: string): string {
  if (path.startsWith('"')) return quotePath(path);
  // deno-lint-ignore no-control-regex
  if (/^[\x00-\x7f]*$/.test(path)) return path;
  const bytes = Buffer.from(path, "latin1");
  return isUtf8(bytes) ? bytes.toString("utf8") : quotePath(path);
}
