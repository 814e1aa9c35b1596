/** The commands that read the landing queue and change nothing. */
import type { CommandSpec, FlagSpec } from "../args/spec.ts";
import { likeSubmit } from "./landing-flags.ts";

const LAST: FlagSpec = {
  name: "last",
  kind: "integer",
  value: "N",
  default: "1000",
  min: 1,
  description: "cover the last N finished tickets",
};

const SINCE: FlagSpec = {
  name: "since",
  kind: "text",
  value: "AGE",
  argvOnly: true,
  description: "only the results of this period, such as 30m, 12h or 2d",
};

export const REPORT_COMMANDS: readonly CommandSpec[] = [
  {
    path: ["status"],
    brief: true,
    summary: "List the open tasks, and what each needs",
    details:
      "Problems come first. A queued task has its age and an estimate of the remaining wait.",
    arguments: [{
      name: "task",
      description: "say what became of this task instead",
      required: false,
    }],
    flags: [
      {
        name: "key",
        kind: "text",
        value: "JOB",
        argvOnly: true,
        description: "say what became of the task that was submitted with this key",
      },
      {
        name: "check",
        kind: "boolean",
        argvOnly: true,
        description: "exit 1 if there is any problem",
      },
      {
        name: "limit",
        kind: "integer",
        value: "N",
        default: "100",
        min: 0,
        description: "list at most N tickets, oldest first",
      },
      {
        name: "worktrees",
        kind: "boolean",
        argvOnly: true,
        description:
          "list this clone's worktrees instead, with their tasks and the files that overlap",
      },
      {
        name: "watch",
        kind: "boolean",
        argvOnly: true,
        description: "show a live view until Ctrl-C; in a pipe or with --json, print each change",
      },
      likeSubmit(
        "poll",
        "with --watch, read the origin every S seconds (default: 1, up to 8 while a network origin is idle)",
      ),
    ],
    examples: [
      "agentq status",
      "agentq status --key job-41 --json",
      "agentq status --check",
      "agentq status --watch",
      "agentq status --worktrees",
      "agentq status --json --remote https://host/repo.git",
    ],
    load: () => import("../commands/status.ts"),
  },
  {
    path: ["log"],
    brief: true,
    summary: "List results, newest first",
    details:
      "On a terminal, it prints one row for each task. With --json, each result is one document on its own line.",
    flags: [
      {
        name: "number",
        kind: "integer",
        value: "N",
        short: "n",
        min: 0,
        description: "print at most N results (default: 20, or all with --since or --open)",
      },
      SINCE,
      {
        name: "open",
        kind: "boolean",
        argvOnly: true,
        description:
          "only the tasks whose last ticket was refused or needs approval, and that nobody gave up",
      },
      {
        name: "tasks",
        kind: "boolean",
        argvOnly: true,
        description:
          "list every task instead; with --follow, print each change, after those of --since",
      },
      {
        name: "long",
        kind: "boolean",
        description:
          "list every ticket, with its age, wait, duration, author, worktree and subject",
      },
      {
        name: "follow",
        kind: "boolean",
        argvOnly: true,
        description:
          "print each new result as it arrives, until Ctrl-C; earlier results are not listed",
      },
      likeSubmit(
        "poll",
        "with --follow, read the origin every S seconds (default: 1, up to 8 while a network origin is idle)",
      ),
    ],
    examples: [
      "agentq log -n 5",
      "agentq log --since 12h --long",
      "agentq log --open",
      "agentq log --follow --json",
      "agentq log --tasks --follow --since 1h --json",
    ],
    load: () => import("../commands/log.ts"),
  },
  {
    path: ["show"],
    brief: true,
    summary: "Show what became of a task or ticket, or show a commit",
    arguments: [{
      name: "ticket",
      description: "the ticket's number, or a commit id",
      required: false,
    }],
    flags: [{
      name: "key",
      kind: "text",
      value: "JOB",
      argvOnly: true,
      description: "show the task that was submitted with this key",
    }, {
      name: "log",
      kind: "boolean",
      description: "print the whole output of its checks, on the machine that ran them",
    }, {
      name: "patch",
      kind: "boolean",
      description: "also print the change as a unified diff",
    }],
    examples: ["agentq show 7 --json", "agentq show 7 --log", "agentq show 1f3c9a7be042 --patch"],
    load: () => import("../commands/show.ts"),
  },
  {
    path: ["stats"],
    summary: "Print how long tasks take to land, and where that time goes",
    flags: [
      {
        ...LAST,
        default: undefined,
        description: `${LAST.description} (default: 1000, or all with --since)`,
      },
      SINCE,
      { name: "prometheus", kind: "boolean", description: "print the Prometheus text format" },
    ],
    examples: ["agentq stats", "agentq stats --since 12h --json", "agentq stats --prometheus"],
    load: () => import("../commands/stats.ts"),
  },
  {
    path: ["report"],
    summary: "Write an HTML page with statistics and a timeline of tickets and runs",
    details:
      "The page is one file and loads nothing from the network. It covers at most 20,000 tickets.",
    flags: [
      { name: "out", kind: "path", value: "FILE", description: "the file to write (required)" },
      LAST,
    ],
    strayHint: "Name the file with --out: agentq report --out FILE",
    examples: ["agentq report --out report.html"],
    load: () => import("../commands/report.ts"),
  },
];
