/** Installs packages that are too large, or too rarely needed, for `npm ci`. */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join, resolve } from "node:path";

const cache = resolve(import.meta.dirname!, "../../node_modules/.cache");

/** Returns the `node_modules` that has the package. No install script runs. */
export function installPackage(name: string, version: string): string {
  const folder = join(cache, `${name.replace("/", "+")}@${version}`);
  if (!fs.existsSync(folder)) {
    fs.mkdirSync(cache, { recursive: true });
    const partial = fs.mkdtempSync(`${folder}.`);
    try {
      const flags = ["--prefix", partial, "--ignore-scripts", "--no-audit", "--no-fund"];
      execFileSync("npm", ["install", ...flags, `${name}@${version}`], { stdio: "pipe" });
      // Test files run side by side, so the folder must appear in one step.
      if (!fs.existsSync(folder)) fs.renameSync(partial, folder);
    } finally {
      fs.rmSync(partial, { recursive: true, force: true });
    }
  }
  return join(folder, "node_modules");
}
