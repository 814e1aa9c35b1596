/** Installs conda-forge's programs for `npm test -- --ci` or `--all` ahead of time. If this fails, that command tries again. */
import process from "node:process";
import { changedFiles } from "./changed.ts";
import { installFromCondaForge } from "./conda.ts";
import { plan } from "./plan.ts";

const changed = process.argv.includes("--all") ? undefined : changedFiles();
for (const test of plan({ paths: [], scope: changed ? "ci" : "all", changed })) {
  installFromCondaForge(test);
}
