/** Specs of the commands that manage queues and individual messages. */
import type { CommandSpec, FlagSpec } from "../../../args/spec.ts";
import { argument, COMMON, DATA, from, IDS, LEASE, NAME, OWNER, RECEIPT_LEASE } from "./parts.ts";

const queues = () => import("../queues.ts");
const messages = () => import("../messages.ts");

const DELAY: FlagSpec = {
  name: "delay",
  kind: "seconds",
  value: "S",
  argvOnly: true,
  description: "deliver only after S seconds; the message counts as pending meanwhile",
};

export const MESSAGE_SPECS: readonly CommandSpec[] = [
  {
    path: ["queue", "create"],
    summary: "Create a queue, and its store or database if needed",
    arguments: [NAME],
    flags: COMMON,
    examples: ["agentq queue create jobs", "agentq queue create jobs --backend sqlite:queue.db"],
    load: from(queues, "create"),
  },
  {
    path: ["queue", "ls"],
    summary: "List queues",
    arguments: [argument("prefix", "list only this queue and its subqueues", { required: false })],
    flags: COMMON,
    examples: ["agentq queue ls team"],
    load: from(queues, "ls"),
  },
  {
    path: ["queue", "rm"],
    summary: "Remove a queue and its subqueues, with their messages and dead letters",
    arguments: [NAME],
    flags: COMMON,
    examples: ["agentq queue rm team/old"],
    load: from(queues, "rm"),
  },
  {
    path: ["queue", "enqueue"],
    summary: "Add a message and print its id",
    details:
      "If a message with the same id is pending, it is replaced. If one is being processed, the\n" +
      "new message waits until that one has finished.",
    arguments: [NAME, DATA],
    flags: [
      ...COMMON,
      { name: "id", kind: "text", value: "ID", argvOnly: true, description: "the message's id" },
      DELAY,
      {
        name: "lines",
        kind: "boolean",
        description: "enqueue each non-blank line as a message, up to 100,000 in one transaction",
      },
      {
        name: "accept",
        kind: "text",
        value: "ID…",
        multiple: true,
        argvOnly: true,
        description: "on origin:, publish the secrets that a refusal has named",
      },
    ],
    examples: [
      "agentq queue enqueue jobs 'resize a.png'",
      "agentq queue enqueue jobs - < job.json",
    ],
    load: from(messages, "enqueue"),
  },
  {
    path: ["queue", "dequeue"],
    summary: "Take the next message, which you must then acknowledge with ack",
    details:
      'Prints one {"id","data"} object per line, or {} if the queue is empty. A payload that is\n' +
      "not UTF-8 is printed in data_base64, and data is null.",
    arguments: [NAME],
    flags: [
      ...COMMON,
      OWNER,
      LEASE,
      {
        name: "count",
        kind: "integer",
        value: "N",
        min: 1,
        default: "1",
        description: "take up to N messages in one transaction",
      },
      {
        name: "receipt",
        kind: "boolean",
        description: "also print the lease and the number of attempts",
      },
    ],
    examples: ["agentq queue dequeue jobs", "agentq queue dequeue jobs --count 10 --lease 60"],
    load: from(messages, "dequeue"),
  },
  {
    path: ["queue", "ack"],
    summary: "Acknowledge finished messages, which removes them",
    arguments: [NAME, IDS],
    flags: [...COMMON, OWNER, RECEIPT_LEASE],
    examples: ["agentq queue ack jobs 3f0c…"],
    load: from(messages, "ack"),
  },
  {
    path: ["queue", "requeue"],
    summary: "Return messages to the end of the queue and count the attempt",
    arguments: [NAME, IDS],
    flags: [...COMMON, OWNER, RECEIPT_LEASE, DELAY],
    examples: ["agentq queue requeue jobs 3f0c…"],
    load: from(messages, "requeue"),
  },
  {
    path: ["queue", "fail"],
    summary: "Move a message to the dead letters",
    arguments: [NAME, argument("id", "the message's id")],
    flags: [...COMMON, OWNER, RECEIPT_LEASE, {
      name: "reason",
      kind: "text",
      value: "R",
      description: "the reason to record with the dead letter",
    }],
    examples: ["agentq queue fail jobs 3f0c… --reason 'no such file'"],
    load: from(messages, "fail"),
  },
  {
    path: ["queue", "cancel"],
    summary: "Remove the messages with an id, and optionally stop their job",
    details:
      "The message may be ready, delayed or waiting for a retry. A message that is being processed\n" +
      "is left alone, unless you pass --running. Its worker then stops the job within a third of\n" +
      "its --lease, and the job is not tried again. A newer message that waits with the same id is\n" +
      "removed too, so cancel a job before you enqueue its replacement. The task of a job of\n" +
      "`run` is withdrawn too, and the command exits 1 if it has landed already.",
    arguments: [NAME, argument("id", "the message's id")],
    flags: [...COMMON, {
      name: "running",
      kind: "boolean",
      argvOnly: true,
      description: "also remove the message if it is being processed, which stops its job",
    }],
    examples: ["agentq queue cancel jobs 3f0c…"],
    load: from(messages, "cancel"),
  },
  {
    path: ["queue", "peek"],
    summary: "Show the next message without taking it",
    arguments: [NAME],
    flags: COMMON,
    examples: ["agentq queue peek jobs"],
    load: from(messages, "peek"),
  },
  {
    path: ["queue", "messages"],
    summary: "List every unacknowledged message without changing anything",
    arguments: [NAME],
    flags: COMMON,
    examples: ["agentq queue messages jobs"],
    load: from(messages, "messages"),
  },
];
