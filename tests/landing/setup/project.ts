import assert from "node:assert/strict";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import { isForLaterScripts } from "../../../src/landing/setup/init/ecosystems/install-scripts.ts";

export function projectOf(files) {
  return {
    has: (path) => path in files || Object.keys(files).some((file) => file.startsWith(`${path}/`)),
    read: (path) => files[path] ?? "",
    list(folder) {
      const prefix = folder.replace(/[^/]$/, "$&/");
      const below = Object.keys(files).filter((path) => path.startsWith(prefix));
      return [...new Set(below.map((path) => path.slice(prefix.length).split("/")[0]))];
    },
  };
}

/** Without the entry that each JavaScript package has for install scripts to come. installs.test.ts covers that. */
export const ownChecks = (verify) =>
  verify.filter((entry) => !isForLaterScripts(entry.run ?? entry));

/** The settings as a lander reads them. */
export function asConfig(settings) {
  const config = parseBranchConfig(Buffer.from(JSON.stringify(settings)));
  assert.deepEqual([config.warnings, config.unknown], [[], []]);
  return config;
}
