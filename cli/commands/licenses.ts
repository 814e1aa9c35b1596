/** `agentq licenses` */
import { Buffer } from "node:buffer";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import type { Context } from "../context.ts";
import { collectNotices, type LicensesDocument } from "../licenses.ts";

/** compile.sh defines this as the compressed notices, in base64. An installed package reads them from its files. */
declare const AGENTQ_NOTICES: string | undefined;
/** scripts/bundle.ts defines this as the way from a chunk to package.json. */
declare const AGENTQ_PACKAGE_ROOT: string | undefined;

export function run(context: Context): Promise<number> {
  const root = typeof AGENTQ_PACKAGE_ROOT === "string" ? AGENTQ_PACKAGE_ROOT : "../..";
  const notices = typeof AGENTQ_NOTICES === "string"
    ? brotliDecompressSync(Buffer.from(AGENTQ_NOTICES, "base64")).toString()
    : collectNotices(fileURLToPath(new URL(root, import.meta.url)));
  const document: LicensesDocument = { schema: "agentq.licenses/1", text: notices };
  context.print(document, () => notices.trimEnd());
  return Promise.resolve(0);
}
