/**
 * Builds dist/bundle, the command as the npm package runs it. Bun then reads a few files where the sources have hundreds,
 * so a command starts about four times as fast. scripts/prepare.js calls this.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { libraryNotices } from "../cli/licenses.ts";
import { packageNotice } from "../cli/notices/packages.ts";

const OUT = "dist/bundle";
const root = resolve(import.meta.dirname!, "..");
process.chdir(root);
rmSync(OUT, { recursive: true, force: true });
mkdirSync(OUT, { recursive: true });
writeFileSync(`${OUT}/LICENSES.txt`, [packageNotice(root), ...libraryNotices(root)].join("\n"));

// The entries are those of compile.sh. The chunks lie in a folder of src/, where src/platform/thread-entry.ts expects itself.
execFileSync(process.execPath, [
  ...["build", "--target=bun", "--minify", "--splitting", "--format=esm"],
  ...["--external=cpu-features", "--root=.", `--outdir=${OUT}`],
  "--chunk-naming=src/chunks/[hash].[ext]",
  '--define=AGENTQ_PACKAGE_ROOT="../../../.."',
  ...[
    "cli/main.ts",
    "src/git/checkout/checkout-thread.ts",
    "src/git/worktree/edits-thread.ts",
  ],
], { stdio: ["ignore", "ignore", "inherit"] });
