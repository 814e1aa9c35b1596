/** Specs of the `queue failed` and `queue fs` commands. */
import type { CommandSpec } from "../../../args/spec.ts";
import { ALL, argument, COMMON, DATA, from, LEASE, LETTERS, NAME, OWNER } from "./parts.ts";

const failed = () => import("../failed.ts");
const fs = () => import("../fs.ts");

export const FAILED_SPECS: readonly CommandSpec[] = [
  {
    path: ["queue", "failed", "ls"],
    summary: "List dead letters with their reasons",
    arguments: [argument("name", "the queue (default: all)", { required: false })],
    flags: COMMON,
    examples: ["agentq queue failed ls jobs"],
    load: from(failed, "ls"),
  },
  {
    path: ["queue", "failed", "show"],
    summary: "Show a dead letter and its payload",
    arguments: [NAME, argument("failed", "the dead letter")],
    flags: COMMON,
    examples: ["agentq queue failed show jobs 3f0c…"],
    load: from(failed, "show"),
  },
  {
    path: ["queue", "failed", "retry"],
    summary: "Return dead letters to the queue and reset their attempts",
    arguments: [NAME, { ...LETTERS, description: "dead letters, or words of one job's title" }],
    flags: [...COMMON, ALL("retry every dead letter of the queue"), {
      name: "note",
      kind: "text",
      value: "TEXT",
      argvOnly: true,
      description: "add TEXT to the end of each job, such as the answer for a blocked agent",
    }],
    examples: [
      "agentq queue failed retry jobs --all",
      'agentq queue failed retry night server --note "Use port 8080"',
    ],
    load: from(failed, "retry"),
  },
  {
    path: ["queue", "failed", "prune"],
    summary: "Delete the named dead letters, or all of them",
    arguments: [NAME, LETTERS],
    flags: [...COMMON, {
      name: "older-than",
      kind: "seconds",
      value: "S",
      description: "delete only those that failed more than S seconds ago",
    }],
    examples: ["agentq queue failed prune jobs --older-than 604800"],
    load: from(failed, "prune"),
  },
  {
    path: ["queue", "fs", "read"],
    summary: "Read a control path: dequeue, peek, size, status or messages",
    arguments: [argument("path", "such as jobs/dequeue")],
    flags: [...COMMON, OWNER, LEASE],
    examples: ["agentq queue fs read jobs/status"],
    load: from(fs, "read"),
  },
  {
    path: ["queue", "fs", "write"],
    summary: "Write a control path: enqueue, ack or clear",
    arguments: [argument("path", "such as jobs/enqueue"), DATA],
    flags: [...COMMON, OWNER],
    examples: ["agentq queue fs write jobs/enqueue 'resize a.png'"],
    load: from(fs, "write"),
  },
  {
    path: ["queue", "fs", "ls"],
    summary: "List queues and control files below a path",
    arguments: [argument("path", "a queue (default: all)", { required: false })],
    flags: COMMON,
    examples: ["agentq queue fs ls /jobs"],
    load: from(fs, "ls"),
  },
];
