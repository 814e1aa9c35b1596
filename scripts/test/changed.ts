/** Finds the test files that have something new to run. */
import { spawnSync } from "node:child_process";
import { LAST_RELEASE } from "../../tests/helpers/release-commits.ts";

function gitRecords(cwd: string, args: readonly string[]): string[] | undefined {
  const { status, stdout } = spawnSync("git", [...args, "--", "tests"], { cwd, encoding: "utf8" });
  return status === 0 ? stdout.split("\0").filter(Boolean) : undefined;
}

/**
 * The files below tests/ that have gained or altered a line since a commit, whether or not that is committed.
 * A moved file counts as new. Returns undefined if git cannot tell, as in a shallow clone that lacks the commit.
 */
export function changedFiles(
  since: string = LAST_RELEASE.commit,
  root: string = ".",
): string[] | undefined {
  const edits = gitRecords(root, ["diff", "--numstat", "--no-renames", "--relative", "-z", since]);
  const untracked = gitRecords(root, ["ls-files", "--others", "--exclude-standard", "-z"]);
  if (!edits || !untracked) return undefined;
  // A record has the number of added lines, that of removed lines, and the path.
  const grown = edits.filter((record) => !record.startsWith("0\t"));
  return [...grown.map((record) => record.split("\t").slice(2).join("\t")), ...untracked];
}
