/**
 * Rewrites `exports` in package.json: `bun scripts/exports.ts [--check]`.
 *
 * The list holds the paths that version 0.2.0 released, and does not grow. A path `src/X.ts` is served
 * from `src/compat/X.ts` if that file exists, so that the original is free to move or change.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

function targetOf(path: string): string {
  if (path === "./package.json") return `"${path}"`;
  const compat = path.replace("./src/", "./src/compat/");
  const source = path === "." ? "./mod.ts" : [compat, path].find(existsSync) ??
    fail(`The released path ${path} has no file. Export its names from ${compat}.`);
  const built = `./dist/lib/${source.slice("./".length, -".ts".length)}`;
  return `{ "types": "${built}.d.ts", "bun": "${source}", "default": "${built}.js" }`;
}

process.chdir(resolve(import.meta.dirname!, ".."));
const before = readFileSync("package.json", "utf8");
const { exports, ...rest } = JSON.parse(before);
const lines = Object.keys(exports).map((path) => `    "${path}": ${targetOf(path)}`);
const after = `${JSON.stringify({ ...rest, exports: {} }, null, 2)}\n`
  .replace('"exports": {}', `"exports": {\n${lines.join(",\n")}\n  }`);

if (!process.argv.includes("--check")) writeFileSync("package.json", after);
else if (after !== before) fail("package.json is out of date. Run: npx bun scripts/exports.ts");
