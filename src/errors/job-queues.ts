/** Error codes of job queues. */
import type { ErrorKind } from "./kind.ts";

export const JOB_QUEUE_ERRORS = {
  "queue-not-found": {
    hint: "Create it with `agentq queue create NAME`, or list the queues with `agentq queue ls`.",
  },
  "queue-exists": { hint: "Use the existing queue, or choose another name." },
  "queue-name-invalid": {
    hint: "Use a name like jobs or team/jobs; see docs/reference/queues.md.",
  },
  "message-id-invalid": { hint: "Use letters, digits, dots, dashes and underscores." },
  "payload-invalid": { hint: "Pass text without lone surrogates, or bytes." },
  "list-invalid": { hint: "Correct the list, then run the command again." },
  "message-not-found": { hint: "List the dead letters with `agentq queue failed ls NAME`." },
  "job-landed": { hint: "Revert the job's task to undo it.", exit: 1 },
  "stale-delivery": {
    hint: "The message was already settled or recovered, so it was not changed. Dequeue again.",
    exit: 1,
  },
  "queue-path-invalid": { hint: "Read or write QUEUE/OPERATION; see docs/reference/queues.md." },
  "backend-unsupported": { hint: "See docs/reference/queues.md for what each backend can do." },
  "backend-missing": {
    hint: "Create a queue there with `agentq queue create NAME`, or correct --backend.",
  },
  "backend-unreachable": {
    hint: "Check that the server is running and that the address is correct.",
    retryable: true,
  },
  "backend-outcome-unknown": {
    hint: "The connection broke before the server answered. Check the queue before you repeat " +
      "the command.",
  },
  "backend-denied": { hint: "Check the user name, password and permissions for the backend." },
  "backend-busy": {
    hint: "Another process kept the database locked for too long. Try again.",
    retryable: true,
  },
  "backend-full": {
    hint: "Free some disk space or raise Redis's maxmemory, then try again.",
    retryable: true,
  },
  "backend-corrupt": {
    hint: "Stop all writers, make a backup, then restore or repair the database.",
  },
  "backend-error": {
    hint: "The backend refused the operation. The message above gives its reason.",
  },
  "dead-letters": {
    hint: "List them with `agentq queue failed ls NAME`, then retry or prune them.",
    exit: 1,
  },
  "too-many-failures": {
    hint: "Find out from the jobs' output why they fail on this worker, then start it again.",
  },
  "wait-timeout": {
    hint: "The queue still has messages. Wait longer, or list them with `agentq queue messages " +
      "NAME`.",
    exit: 3,
  },
} as const satisfies Record<string, ErrorKind>;
