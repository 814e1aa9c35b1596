/** The commands that let an agent work without git. */
import type { CommandSpec } from "../args/spec.ts";
import { likeSubmit } from "./landing-flags.ts";

export const WORKING_COPY_COMMANDS: readonly CommandSpec[] = [
  {
    path: ["clone"],
    summary: "Clone a repository, without needing git",
    details:
      "Makes an ordinary git clone. --branch B checks out B and makes it the branch that submit and\n" +
      "sync use in that clone. A failed or interrupted clone leaves nothing in the directory.",
    arguments: [
      { name: "url", description: "an https, ssh or git URL, or a path", required: true },
      {
        name: "dir",
        description: "a new or empty directory (default: the last part of the URL)",
        required: false,
      },
    ],
    flags: [{
      name: "depth",
      kind: "integer",
      value: "N",
      min: 1,
      argvOnly: true,
      description: "fetch only the last N commits of the one branch",
    }],
    examples: [
      "agentq clone https://example.com/team/app.git",
      "agentq clone /srv/app.git work --branch next --depth 1",
    ],
    withoutClone: true,
    load: () => import("../commands/clone.ts"),
  },
  {
    path: ["diff"],
    brief: true,
    summary: "Show what commit would record, including new files",
    details: "Prints a unified diff against the last commit. With --json, lists the changed paths.",
    flags: [{
      name: "stat",
      kind: "boolean",
      argvOnly: true,
      description: "show only the number of changed lines in each file",
    }, {
      name: "outgoing",
      kind: "boolean",
      argvOnly: true,
      description: "fetch the branch, and show the commits that have not landed",
    }],
    examples: ["agentq diff", "agentq diff --stat", "agentq diff --outgoing"],
    load: () => import("../commands/diff.ts"),
  },
  {
    path: ["commit"],
    brief: true,
    summary: "Commit all changes, or only the named paths",
    details:
      "Works like git add -A && git commit. Concludes a merge in progress once no conflict markers\n" +
      "remain. The author comes from GIT_AUTHOR_NAME and GIT_AUTHOR_EMAIL, or from git's configuration.\n" +
      "A file that submit -m left out, or that scrub took out, is committed only if you name it.\n" +
      "Exits 1 if there is nothing to commit, conflict markers remain, or a hook fails.",
    arguments: [{
      name: "path",
      description: "files or directories to commit (default: all)",
      required: false,
      variadic: true,
    }],
    flags: [
      likeSubmit("message", "the commit message (optional with --amend and during a merge)"),
      { name: "amend", kind: "boolean", argvOnly: true, description: "replace the last commit" },
      {
        name: "drop",
        kind: "text",
        multiple: true,
        value: "PATH",
        argvOnly: true,
        description: "regenerate this conflicted file even if that undoes your change to it",
      },
      { name: "no-verify", kind: "boolean", argvOnly: true, description: "skip the commit hooks" },
    ],
    examples: [
      'agentq commit -m "Fix the parser"',
      'agentq commit -m "Update the manual" docs',
      "agentq commit --amend",
    ],
    load: () => import("../commands/commit.ts"),
  },
  {
    path: ["sync"],
    brief: true,
    summary: "Fetch the branch, then fast-forward or merge",
    details:
      "Never overwrites uncommitted work. On a conflict it leaves the merge in progress and exits 1:\n" +
      "edit the conflicted files and run agentq commit, or run agentq sync --abort. Conflicts in\n" +
      'generated files are resolved by the "regenerate" commands of agentq.json.',
    flags: [{
      name: "abort",
      kind: "boolean",
      argvOnly: true,
      description: "abandon the merge in progress",
    }, {
      name: "discard",
      kind: "boolean",
      argvOnly: true,
      description: "save all commits and edits under a ref, then start again from the branch",
    }, {
      name: "set-aside",
      kind: "text",
      value: "COMMIT…",
      multiple: true,
      argvOnly: true,
      description: "save HEAD under a ref, then rebuild your other commits without these",
    }],
    examples: [
      "agentq sync",
      "agentq sync --abort",
      "agentq sync --set-aside HEAD~",
      "agentq sync --discard",
    ],
    load: () => import("../commands/sync.ts"),
  },
];
