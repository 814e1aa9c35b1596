/** `agentq licenses` */
import { Buffer } from "node:buffer";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import type { Context } from "../context.ts";
import { collectNotices, type LicensesDocument } from "../licenses.ts";

/** compile.sh defines this as the compressed notices, in base64. An installed package reads them from its files. */
declare const AGENTQ_NOTICES: string | undefined;

export function run(context: Context): Promise<number> {
  const notices = typeof AGENTQ_NOTICES === "string"
    ? brotliDecompressSync(Buffer.from(AGENTQ_NOTICES, "base64")).toString()
    : collectNotices(fileURLToPath(new URL("../..", import.meta.url)));
  const document: LicensesDocument = { schema: "agentq.licenses/1", text: notices };
  context.print(document, () => notices.trimEnd());
  return Promise.resolve(0);
}
