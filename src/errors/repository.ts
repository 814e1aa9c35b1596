/** Error codes of repositories, work trees and merges. */
import { advice, hintOf } from "../advice/text.ts";
import { command } from "../advice/command.ts";
import type { ErrorKind } from "./kind.ts";

export const REPOSITORY_ERRORS = {
  "not-a-repository": { hint: "Run inside a clone, or name one with --repo DIR." },
  "repository-foreign": {
    hint:
      "If you trust it, name it (--repo DIR, or AGENTQ_REPO), or add it to safe.directory in ~/.gitconfig.",
  },
  "repository-unsupported": {
    hint: "See docs/reference/working-copy.md for the repository formats that agentq supports.",
  },
  "repository-corrupt": { hint: "Run git fsck in that repository." },
  "object-too-large": { hint: "Keep that file in Git LFS or outside the repository." },
  "object-missing": {
    hint:
      "The repository refers to an object that it does not have. Fetch the object, or run git fsck.",
  },
  "revision-ambiguous": { hint: "Write more digits of the object id." },
  "revision-unknown": { hint: "Name a commit, branch or tag that exists in the clone." },
  "ref-locked": {
    hint:
      "Wait for the other process to finish. If a killed git left the lock behind, remove the lock file.",
    retryable: true,
  },
  "ref-moved": {
    hint: "Another process moved the ref. Run the command again.",
    retryable: true,
  },
  "ref-name-invalid": { hint: "Use a name that git check-ref-format accepts." },

  "index-corrupt": {
    hint:
      "Remove the index file and run git reset. Your files are not affected, but changes must be staged again.",
  },
  "index-unsupported": {
    hint:
      "Convert the index with git update-index --index-version 2, or remove it and run git reset.",
  },
  "index-locked": {
    hint:
      "Wait for the other git or agentq command to finish. If none is running, remove the lock file.",
    retryable: true,
  },
  "unsafe-path": {
    hint:
      "Nothing was written. Rename or remove that path. If it is in somebody else's commit, find out who made it.",
  },
  "path-not-representable": {
    hint: "Use the agentq binary on Linux, where file names are bytes, or rename the file.",
  },
  "worktree-busy": {
    hint: "Every worktree is in use by a running agentq: wait for one of them to finish.",
    retryable: true,
  },
  "worktree-foreign": {
    hint: "agentq did not create that directory. Choose another one, or remove its contents.",
  },

  "destination-exists": { hint: "Name a directory that is empty or does not exist yet." },
  "nothing-to-commit": {
    ...hintOf(advice`Edit a file first. ${command("diff")} shows what would be committed.`),
    exit: 1,
  },
  "path-not-found": {
    ...hintOf(
      advice`Check the spelling and .gitignore. ${
        command("diff", { stat: true })
      } lists the changed files.`,
    ),
  },
  "identity-unknown": {
    hint:
      'Set it with: export GIT_AUTHOR_NAME="Your Name" GIT_AUTHOR_EMAIL=you@example.com. Or put name and email in the [user] section of ~/.gitconfig.',
  },
  "conflict-markers": {
    ...hintOf(
      advice`Edit those files to keep both sides' changes and remove the markers, then run ${
        command("commit")
      }. To abandon the merge, run ${command("sync", { abort: true })}.`,
    ),
    exit: 1,
  },
  "conflict-unresolved": {
    ...hintOf(
      advice`Put the right version of each file in place, or regenerate it. Then run ${
        command("commit")
      } and ${command("submit")}.`,
    ),
    exit: 1,
  },
  "hook-failed": {
    hint:
      "Fix what the hook reports, unless it has fixed the files itself. Then run the same command again.",
    exit: 1,
  },
  "filter-unavailable": {
    ...hintOf(
      advice`Use git for that file, with the filter's program installed. To commit only other files, name them: ${
        command("commit", { message: "MSG" })
      } PATH...`,
    ),
  },
  "encoding-invalid": { hint: "Save the file in that encoding, or correct .gitattributes." },
  "no-merge-in-progress": {
    ...hintOf(
      advice`There is nothing to abort. ${command("diff")} shows your uncommitted changes.`,
    ),
  },

  "unrelated-histories": {
    hint: "To combine them on purpose, run git merge --allow-unrelated-histories.",
  },
} as const satisfies Record<string, ErrorKind>;
