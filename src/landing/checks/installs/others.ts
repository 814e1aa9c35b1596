/** The managers that may keep their packages outside the checkout, and git. Each does little if nothing is missing. */
import { posix } from "node:path";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import type { Install } from "../../settings/install.ts";
import type { Family, Place } from "./family.ts";

/** Whether the command demands a lock file, or the commit has one for its package or workspace. */
function isLocked({ folder, words }: Install, { tracked }: Place): boolean {
  return words.includes("--locked") || words.includes("--frozen") ||
    tracked.some((path) =>
      posix.basename(path) === "Cargo.lock" &&
      `${byteString(folder)}/`.startsWith(path.slice(0, -"Cargo.lock".length))
    );
}

export const others: Family = {
  managers: ["submodules", "lfs", "bundler", "cargo", "go"],
  // Cargo's `target` is a cache of the checks, and no installation.
  folders: (_, installs) =>
    installs.filter(({ manager }) => manager === "bundler")
      .map(({ folder }) => posix.join(byteString(folder), "vendor/bundle")),
  whyAgain: () => "nothing else shows that all its files are still there",
  ownFiles: () => [],
  script(install, place) {
    const { manager, command } = install;
    // Without the filter in the repository's configuration, the pointers may stay in place.
    if (manager === "lfs") return `git lfs install --local --skip-repo && ${command}`;
    // These may ask for more than the checks need, such as another system's packages. The checks fetch the rest by themselves.
    const mayFail = manager === "go" || manager === "cargo" && !isLocked(install, place);
    return mayFail ? `${command} || true` : command;
  },
};
