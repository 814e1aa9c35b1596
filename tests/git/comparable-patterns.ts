/** Versions of git disagree on a `**` that follows the plain start of a pattern. See src/git/paths/path-pattern.ts. */
import { makeRepo, tryGit, write } from "../helpers/git.ts";

const repo = makeRepo();
write(repo, ".gitignore", "a**/b\n");
const spansDirectories = tryGit(repo, ["check-ignore", "a/a/b"]).status === 0;

/** Whether the git on PATH is an oracle for this pattern. An older git is one for all of them. */
export const isComparable = (pattern: string): boolean =>
  spansDirectories || !/^[^*?[\\]*[^*?[\\/]\*\*/.test(pattern);
