import { join } from "node:path";
import { commit, git, makeRepo, tempDir } from "../../helpers/git.ts";

/** An origin, a clone of it, a state directory, and a directory in which checks leave marks. */
export function project(files = {}) {
  const seed = makeRepo();
  const base = commit(seed, "base", {
    README: "hello\n",
    ".gitignore": "cache\nnode_modules\ndist\ntarget\n",
    ...files,
  });
  const [origin, clone] = [join(tempDir(), "origin.git"), join(tempDir(), "clone")];
  git("/", "clone", "-q", "--bare", seed, origin);
  git("/", "clone", "-q", origin, clone);
  let count = 0;
  /** Pushes a commit on `base` that the clone does not have. Null removes a file. */
  function candidate(changed = { [`f${count}`]: `${count}\n` }) {
    git(seed, "reset", "-q", "--hard", base);
    const entries = Object.entries(changed);
    for (const [path, text] of entries) if (text === null) git(seed, "rm", "-q", path);
    const written = Object.fromEntries(entries.filter(([, text]) => text !== null));
    const oid = commit(seed, `candidate ${count}`, written);
    git(seed, "push", "-q", origin, `HEAD:refs/candidates/${count++}`);
    return oid;
  }
  return { seed, base, candidate, marks: tempDir(), machine: { origin, clone, state: tempDir() } };
}

/** Makes the only folder that stays between runs without settings. */
export const MAKE_TARGET = "mkdir -p target; touch target/CACHEDIR.TAG";
