/** An entry of `problems` in `agentq.status/1`. problems.ts makes the list. */
import * as z from "zod/mini";
import { NEEDS } from "../clone/tasks/ledger/derive.ts";
import { count } from "./documents/result-schema.ts";

export const PROBLEM_CODES = [
  "branch-missing",
  "branch-rewound",
  "branch-broken",
  "settings-invalid",
  "paused",
  "machine-unfit",
  "publication-rejected",
  "publication-unfinished",
  "no-lander",
  "weave-lander",
  "undelivered",
  "ticket-lost",
  "outbox-unreadable",
  "tasks-unreadable",
  "task-ended",
  "task-elsewhere",
  "job-failed",
  "job-waiting",
  ...NEEDS.map((need) => `needs-${need}` as const),
] as const;

// cli/fields/status.ts describes the fields.
export const problemSchema = z.object({
  code: z.enum(PROBLEM_CODES),
  needsPerson: z.boolean(),
  message: z.string(),
  command: z.string(),
  hint: z.string(),
  number: z.nullable(count),
  key: z.nullable(z.string()),
  ticket: z.nullable(count),
  reason: z.nullable(z.string()),
});
export type Problem = z.infer<typeof problemSchema>;
