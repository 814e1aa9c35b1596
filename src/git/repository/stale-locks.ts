/** The lock files of a clone in which git no longer runs. */
import fs from "node:fs";
import { join } from "node:path";
import { quietly } from "../../platform/quietly.ts";

/** A git command that was killed leaves these. Call it only once the processes in the clone have ended. */
export function removeGitLocks(clone: string): void {
  const gitDir = join(clone, ".git");
  quietly(() => {
    const refs = fs.readdirSync(join(gitDir, "refs"), { recursive: true, encoding: "utf8" });
    const paths = [...fs.readdirSync(gitDir), ...refs.map((path) => join("refs", path))];
    for (const path of paths.filter((one) => one.endsWith(".lock"))) fs.rmSync(join(gitDir, path));
  });
}
