/** The commands of the landing queue. */
import type { CommandSpec, FlagSpec } from "../args/spec.ts";
import { REPORT_COMMANDS } from "./reports.ts";

const WAIT_FLAGS: readonly FlagSpec[] = [
  {
    name: "wait-timeout",
    kind: "seconds",
    value: "S",
    default: "3600",
    description: "stop waiting after S seconds and exit 3; the ticket stays queued",
  },
  {
    name: "no-detach",
    kind: "boolean",
    description: "stop running checks when this command ends, instead of letting them finish",
  },
];

const LANDER_FLAGS: readonly FlagSpec[] = [
  {
    name: "lease-ttl",
    kind: "seconds",
    value: "S",
    default: "120",
    min: 0.1,
    description: "take over the lock if its holder has not renewed it for S seconds",
  },
  {
    name: "poll",
    kind: "seconds",
    value: "S",
    min: 0.01,
    description:
      "read the origin every S seconds while waiting (default: 1, less often while a network origin is idle)",
  },
  {
    name: "jobs",
    kind: "integer",
    value: "N",
    default: "1",
    min: 0,
    description: "run at most N checks at once for this state directory; 0 runs none",
  },
  {
    name: "no-ticket-commands",
    kind: "boolean",
    description: "do not run tickets' --verify-cmd on this machine; leave those tickets to others",
  },
];

const load = (name: keyof typeof import("../commands/landing.ts")) => async () =>
  (await import("../commands/landing.ts"))[name];

const TICKET = { name: "ticket", description: "the ticket's number", required: true } as const;

export const LANDING_COMMANDS: readonly CommandSpec[] = [
  {
    path: ["submit"],
    brief: true,
    summary: "Queue a commit and wait until it lands or is refused",
    strayHint:
      "Name the commit with --candidate REV, and the branch to land on with --branch NAME.",
    details:
      "There is no server: while submit waits, it checks and lands the queued tickets, including its own.\n" +
      "After exit 3, run agentq wait N. After a crash, run submit again: it finds the same ticket. If the commit\n" +
      "amends or rebases one that is still waiting, the old ticket is cancelled.\n" +
      "Exit codes: 0 landed (or queued, with --no-wait), 1 refused, 2 error, 3 still queued, 64 bad usage.\n" +
      "--wait-timeout does not interrupt a push. A push times out after 120 s without a response.",
    flags: [
      {
        name: "message",
        short: "m",
        kind: "text",
        value: "MSG",
        argvOnly: true,
        description: "commit all changes with this message first, as agentq commit does",
      },
      {
        name: "no-verify",
        kind: "boolean",
        argvOnly: true,
        description: "with -m, skip the commit hooks",
      },
      {
        name: "candidate",
        kind: "text",
        value: "REV",
        description: "the commit to land (default: HEAD)",
      },
      {
        name: "verify-cmd",
        kind: "text",
        value: "CMD",
        description:
          "a shell command to run on the merged files; the commit lands only if it exits 0",
      },
      {
        name: "verify-timeout",
        kind: "seconds",
        value: "S",
        default: "1800",
        min: 0.001,
        description: "stop the verify command after S seconds",
      },
      ...WAIT_FLAGS,
      ...LANDER_FLAGS,
      {
        name: "attempts",
        kind: "integer",
        value: "N",
        default: "3",
        min: 1,
        description: "how many times to try a step that fails with a transient error",
      },
      {
        name: "title",
        kind: "text",
        value: "T",
        description: "the subject of the merge or squash commit",
      },
      {
        name: "drop",
        kind: "text",
        value: "PATH…",
        multiple: true,
        description: "discard other people's changes to these paths on purpose (globs allowed)",
      },
      {
        name: "accept",
        kind: "text",
        value: "ID…",
        multiple: true,
        argvOnly: true,
        description:
          "accept these findings from a refusal: the lines they list are discarded on purpose",
      },
      {
        name: "urgent",
        kind: "boolean",
        argvOnly: true,
        description: "go ahead of ordinary tickets; the gate and the checks still apply",
      },
      {
        name: "allow-protected",
        kind: "boolean",
        argvOnly: true,
        description: 'allow changes to the paths that "protect" lists in agentq.json',
      },
      {
        name: "no-wait",
        kind: "boolean",
        description: "queue the commit and exit without waiting",
      },
      {
        name: "offline",
        kind: "boolean",
        description:
          "if the origin is unreachable, save the submission in the outbox (exit 3 unless --no-wait)",
      },
      {
        name: "create-branch",
        kind: "boolean",
        description: "create the branch from this commit if the origin does not have it",
      },
      {
        name: "again",
        kind: "boolean",
        description:
          "queue a new ticket, and keep any waiting ticket of this commit or of one that it amends or rebases",
      },
      {
        name: "replace",
        kind: "integer",
        value: "N",
        min: 0,
        argvOnly: true,
        description: "cancel ticket N, which this commit replaces",
      },
      {
        name: "idempotent",
        kind: "boolean",
        description: "if the commit has already landed, print that result and exit 0",
      },
    ],
    examples: [
      'agentq submit -m "Fix the parser"',
      'agentq submit --verify-cmd "npm ci && npm test"',
      "agentq submit --candidate feat/login --no-wait --json",
    ],
    load: load("submit"),
  },
  {
    path: ["wait"],
    brief: true,
    summary: "Wait for a ticket's result, landing queued tickets meanwhile",
    details: "Exit codes: 0 landed, 1 refused, 2 error, 3 still queued, 64 bad usage.",
    arguments: [TICKET],
    flags: [...WAIT_FLAGS, ...LANDER_FLAGS],
    examples: ["agentq wait 7 --wait-timeout 600 --json"],
    load: load("wait"),
  },
  {
    path: ["land"],
    summary: "Check and land the queued tickets, then exit",
    flags: [
      {
        name: "watch",
        kind: "boolean",
        description: "keep running, and land new tickets as they arrive",
      },
      {
        name: "max",
        kind: "integer",
        value: "N",
        min: 1,
        description: "stop after N tickets",
      },
      ...LANDER_FLAGS,
    ],
    examples: ["agentq land", "agentq land --watch --json"],
    load: load("land"),
  },
  ...REPORT_COMMANDS,
  {
    path: ["cancel"],
    brief: true,
    summary: "Cancel a ticket so that it does not land",
    details: "Its commit can still land with another ticket that contains it.",
    arguments: [TICKET],
    examples: ["agentq cancel 7"],
    load: load("cancel"),
  },
  {
    path: ["pause"],
    brief: true,
    summary: "Pause landing; new tickets are still accepted",
    flags: [
      {
        name: "reason",
        kind: "text",
        value: "R",
        description: "an explanation that status shows to everyone",
      },
    ],
    examples: ['agentq pause --reason "release in progress"'],
    load: load("pause"),
  },
  {
    path: ["resume"],
    brief: true,
    summary: "Resume landing after a pause, or after the branch was rewound",
    flags: [
      {
        name: "accept-tip",
        kind: "text",
        value: "OID",
        argvOnly: true,
        description: "continue from this tip even though it lacks the last landed commit",
      },
    ],
    examples: ["agentq resume", "agentq resume --accept-tip 1f3c…"],
    load: load("resume"),
  },
  {
    path: ["flush"],
    brief: true,
    summary: "Deliver the submissions that submit --offline saved in the outbox",
    details:
      "Each submission goes to the queue that it was made for. To deliver only some, pass --remote,\n" +
      "--branch or --namespace. The environment and git config do not restrict a flush.",
    flags: [
      {
        name: "drop",
        kind: "text",
        value: "ID",
        argvOnly: true,
        description: "withdraw a submission that has no ticket yet; status --json lists the IDs",
      },
      {
        name: "force",
        kind: "boolean",
        argvOnly: true,
        description:
          "with --drop, delete the record even if an unconfirmed push may still land the commit",
      },
    ],
    examples: ["agentq flush", "agentq flush --drop 962f3c431c64b6bce74415734a0dbb42"],
    load: load("flush"),
  },
  {
    path: ["doctor"],
    summary: "Check this machine, the clone and the origin, and suggest fixes",
    details: "Each check reports ok, warn, fail or skip. Exits 1 if any check fails.\n" +
      "To test write access, doctor makes two harmless pushes: it adds an entry to the queue's lock if that\n" +
      "is free, and it pushes the other refs without moving them. It does not run checks or the sandbox.",
    flags: [
      {
        name: "read-only",
        kind: "boolean",
        description: "push nothing to the origin",
      },
    ],
    withoutClone: true,
    examples: ["agentq doctor", "agentq doctor --json"],
    load: load("doctor"),
  },
];
