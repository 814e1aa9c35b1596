/** The flags that several landing commands share. */
import type { FlagSpec } from "../args/spec.ts";

export const WAIT_FLAGS: readonly FlagSpec[] = [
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

export const LANDER_FLAGS: readonly FlagSpec[] = [
  {
    name: "lease-ttl",
    kind: "seconds",
    value: "S",
    default: "120",
    min: 0.1,
    description:
      "take over the lock if its holder has not renewed it for S seconds; with the default, sooner once a result is due",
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
    min: 0,
    description:
      'allow N runs at once on this machine; 0 runs none (default: "jobs" in agentq.json, or 1)',
  },
  {
    name: "no-ticket-commands",
    kind: "boolean",
    description: "do not run tickets' --verify-cmd on this machine; leave those tickets to others",
  },
];

export const SUBMIT_FLAG_GROUPS: Readonly<Record<string, readonly string[]>> = {
  "Common flags": ["message", "background", "wait-timeout", "title"],
  "What to land": ["no-verify", "candidate", "pr", "urgent", "create-branch"],
  "Checks": ["verify-cmd", "verify-timeout"],
  "Waiting": ["no-wait", "no-detach", "offline"],
  "Overriding a refusal": [
    "accept",
    "drop",
    "allow-protected",
    "revive",
    "include",
    "restore",
    "merge",
    "flatten",
  ],
  "Submitting again": ["again", "replace", "after", "idempotent", "key"],
  "Landing on this machine": ["jobs", "no-ticket-commands", "attempts", "lease-ttl", "poll"],
};

export const SUBMIT_FLAGS: readonly FlagSpec[] = [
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
    description: "skip the commit hooks and the pre-push hook",
  },
  {
    name: "candidate",
    kind: "text",
    value: "REV",
    description: "the commit to land (default: HEAD)",
  },
  {
    name: "pr",
    kind: "integer",
    value: "N",
    min: 1,
    argvOnly: true,
    description: "land the current head of pull request N",
  },
  {
    name: "verify-cmd",
    kind: "text",
    value: "CMD",
    description:
      "a shell command that must pass at the top of a fresh checkout of the merged files",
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
      "accept these findings from a refusal: what they list is discarded or published on purpose",
  },
  {
    name: "urgent",
    kind: "boolean",
    argvOnly: true,
    description: "go ahead of ordinary tickets; the gate and the checks still apply",
  },
  {
    name: "include",
    kind: "text",
    multiple: true,
    value: "COMMIT",
    argvOnly: true,
    description: "also land the earlier task that has this commit or name",
  },
  {
    name: "restore",
    kind: "boolean",
    argvOnly: true,
    description: "also land commits that were removed from the branch, or copies of landed ones",
  },
  {
    name: "merge",
    kind: "boolean",
    argvOnly: true,
    description: "land as a merge, to keep the commits of another branch",
  },
  {
    name: "flatten",
    kind: "boolean",
    argvOnly: true,
    description: "squash or rebase even the commits of another branch",
  },
  {
    name: "allow-protected",
    kind: "boolean",
    argvOnly: true,
    description: 'allow changes to the paths that "protect" lists in agentq.json',
  },
  {
    name: "key",
    kind: "text",
    value: "JOB",
    description: "tie the task to a job, so that a repeat from any clone lands it only once",
  },
  {
    name: "background",
    kind: "boolean",
    description: "queue the commit, and land it in the background; agentq wait gets the result",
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
    orTask: true,
    value: "TASK",
    min: 0,
    argvOnly: true,
    description: "this commit repairs that task or ticket; cancel its waiting ticket",
  },
  {
    name: "after",
    kind: "integer",
    orTask: true,
    value: "TASK",
    min: 0,
    argvOnly: true,
    description: "this is a new task, which is blocked until that refused one is repaired",
  },
  {
    name: "idempotent",
    kind: "boolean",
    description: "if the commit has already landed, print that result and exit 0",
  },
];

/** Flags that mean the same in another command as for `submit`. */
export const submitFlags = (...names: string[]): FlagSpec[] =>
  SUBMIT_FLAGS.filter(({ name }) => names.includes(name));

/** A flag that takes the same values as for `submit`, and has a purpose of its own. */
export function likeSubmit(name: string, description: string): FlagSpec {
  return { ...submitFlags(name)[0]!, description };
}
