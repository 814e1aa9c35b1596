/** What the fields of `agentq.error/1` mean. */
import type { Descriptions } from "./paths.ts";

export const ERROR: Descriptions = {
  schema: "The name and version of this document.",
  error: "Why the command failed.",
  "error.code": "The kind of error, such as `usage`. Scripts can rely on it.",
  "error.message": "What happened, for a person to read.",
  "error.hint": "What to do about it.",
  "error.retryable": "True if the command is worth retrying unchanged.",
  "error.details": "More facts, such as `ticket`. They depend on the code.",
};
