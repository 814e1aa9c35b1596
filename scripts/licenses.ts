/** Writes dist/LICENSES.txt, and prints the same text in the form that compile.sh embeds. With --complete, a missing notice is an error. */
import { execFileSync } from "node:child_process";
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { brotliCompressSync, constants } from "node:zlib";
import { readText } from "../cli/notices/packages.ts";
import { executableNotices } from "./notices/executable.ts";

const root = resolve(import.meta.dirname!, "..");
const node = execFileSync("node", ["-p", "process.execPath"], { encoding: "utf8" }).trim();
const nodeLicence = ["../LICENSE", "../../LICENSE", "../../share/doc/nodejs/LICENSE"].map((path) =>
  resolve(node, path)
).find((path) => existsSync(path));
const sources = {
  nodeLicence: nodeLicence && readText(nodeLicence),
  fetched: join(root, "dist", "notices"),
  debianDocs: "/usr/share/doc",
};
const { text: notices, missing } = executableNotices(root, sources);
if (process.argv.includes("--complete") && missing.length > 0) {
  console.error(`These notices are missing: ${missing.join(", ")}.`);
  console.error(
    "Run npm ci and npx bun scripts/fetch-notices.ts, with a Node.js that has its LICENSE file.",
  );
  process.exit(1);
}
const part = join(root, "dist", `.part-${process.pid}-LICENSES.txt`);
writeFileSync(part, notices);
renameSync(part, join(root, "dist", "LICENSES.txt"));
// Brotli finds the repetitions that gzip misses.
const compressed = brotliCompressSync(notices, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } });
console.log(JSON.stringify(compressed.toString("base64")));
