/**
 * Bundles in-process.ts for command-server.ts: `bun bundle.ts OUTFILE`.
 *
 * The result is one CommonJS function. Each call of it makes a new copy of every module, libraries included.
 */
import { readFileSync, renameSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { REPLACEMENTS } from "./replacements.ts";

/** CommonJS has neither `import.meta` nor the top-level `await` with which a module starts as a program. */
const asCommonJs = (path) =>
  readFileSync(path, "utf8")
    .replace(/^if \(import\.meta\.main\b.*/m, "")
    .replaceAll("import.meta", () => `(${JSON.stringify({ url: pathToFileURL(path) })})`);

function setup(build): void {
  build.onResolve({ filter: /^\..*\.ts$/ }, ({ path, importer }) => {
    const original = resolve(importer, "..", path);
    const replacement = REPLACEMENTS.get(original) ?? original;
    return { path: importer === replacement ? original : replacement };
  });
  build.onLoad({ filter: /in-process\/mocks\.ts$/ }, () => ({ contents: "" }));
  build.onLoad({ filter: /\.ts$/ }, ({ path }) => ({ contents: asCommonJs(path) }));
}

const { outputs } = await Bun.build({
  entrypoints: [resolve(import.meta.dirname, "../in-process.ts")],
  target: "bun",
  format: "cjs",
  external: ["cpu-features"],
  plugins: [{ name: "replacements", setup }],
});
// Several runners may share a checkout.
const part = `${process.argv[2]}.${process.pid}`;
await Bun.write(part, outputs[0]);
renameSync(part, process.argv[2]);
