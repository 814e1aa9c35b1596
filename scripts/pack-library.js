/**
 * Builds dist/lib, the library as JavaScript with declarations. Deno needs it, because it does not strip
 * types inside node_modules. Bun and the `agentq` command use the TypeScript source.
 *
 * This is the package's `prepare` script, the only one that npm runs for a git dependency. It runs under
 * Node, since Bun's install script may not have run.
 */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

// `npm ci` in a checkout needs no build. A git install has built it with its own `npm install` by now.
if (process.env.npm_command === "ci") process.exit(0);

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const TSC = "node_modules/typescript/bin/tsc";
if (!fs.existsSync(TSC)) {
  // A global install brings no development tools. It is for the command, which needs no build.
  console.error(
    "TypeScript is not installed, so the library was not built for Deno. Run npm ci first.",
  );
  process.exit(process.env.npm_command === "pack" ? 1 : 0);
}

const OUT = "dist/lib";
const filesBelow = (directory, pattern) =>
  fs.readdirSync(directory, { recursive: true }).filter((name) => pattern.test(name))
    .map((name) => join(directory, name));

fs.rmSync(OUT, { recursive: true, force: true });
fs.mkdirSync(OUT, { recursive: true });
const project = join(OUT, "tsconfig.json");
const compilerOptions = {
  ...{ rootDir: "../..", outDir: ".", target: "es2023", module: "preserve", types: ["node"] },
  // `npm test` checks the types.
  ...{ declaration: true, noCheck: true, allowJs: true, rewriteRelativeImportExtensions: true },
};
fs.writeFileSync(
  project,
  JSON.stringify({ compilerOptions, include: ["../../mod.ts", "../../src"] }),
);
execFileSync(process.execPath, [TSC, "-p", project], {
  stdio: ["ignore", 2, 2],
});
fs.rmSync(project);

// TypeScript leaves ".ts" in declarations, and in the URLs of threads and helper processes.
for (const file of filesBelow(OUT, /\.(js|d\.ts)$/)) {
  const code = fs.readFileSync(file, "utf8");
  fs.writeFileSync(file, code.replace(/("\.\.?\/[\w./-]+)\.ts"/g, '$1.js"'));
}
const { version } = JSON.parse(fs.readFileSync("package.json", "utf8"));
fs.writeFileSync(join(OUT, "package.json"), `${JSON.stringify({ type: "module", version })}\n`);
