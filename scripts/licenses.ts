/** Writes dist/LICENSES.txt, and prints the same text in the form that compile.sh embeds. */
import { execFileSync } from "node:child_process";
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { gzipSync } from "node:zlib";
import { collectNotices } from "../cli/licenses.ts";
import { readText } from "../cli/notices/packages.ts";

const root = resolve(import.meta.dirname!, "..");
const node = execFileSync("node", ["-p", "process.execPath"], { encoding: "utf8" }).trim();
const nodeLicence = ["../LICENSE", "../../LICENSE", "../../share/doc/nodejs/LICENSE"].map((path) =>
  resolve(node, path)
).find((path) => existsSync(path));
const notices = collectNotices(root, nodeLicence && readText(nodeLicence));
const part = join(root, "dist", `.part-${process.pid}-LICENSES.txt`);
writeFileSync(part, notices);
renameSync(part, join(root, "dist", "LICENSES.txt"));
console.log(JSON.stringify(gzipSync(notices).toString("base64")));
