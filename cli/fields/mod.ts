/**
 * The descriptions of the main documents. They are kept apart from the zod schemas, so that only
 * `agentq schema` loads them. scripts/docs.ts fails unless they match the schemas field by field.
 */
import { ERROR } from "./error.ts";
import { type Descriptions, documentName, fieldsOf, type JsonSchema, objectsIn } from "./paths.ts";
import { RESULT } from "./result.ts";
import { STATUS } from "./status.ts";
import { TASK, TASK_STATUS } from "./tasks.ts";

export const DESCRIBED: Readonly<Record<string, { summary: string; fields: Descriptions }>> = {
  "agentq.task-status/1": {
    summary: "What has become of a task, from `status N`, `status --key` and `log --tasks`.",
    fields: TASK_STATUS,
  },
  "agentq.result/1": {
    summary: "The result of one ticket, from `submit`, `wait N`, `revert`, `land` and `log`.",
    fields: RESULT,
  },
  "agentq.status/1": { summary: "The queue of one branch, from `status`.", fields: STATUS },
  "agentq.task/1": { summary: "What `start`, `reopen` or `abandon` has done.", fields: TASK },
  "agentq.error/1": { summary: "The failure of any command.", fields: ERROR },
};

/** Returns a copy with descriptions if the schema is of a main document, or else without. */
export function withDescriptions(schema: JsonSchema): JsonSchema {
  // Unlike structuredClone, this separates the fields that share one schema object.
  const copy: JsonSchema = JSON.parse(JSON.stringify(schema));
  describe(copy);
  return copy;
}

function describe(document: JsonSchema): void {
  const described = DESCRIBED[documentName(document) ?? ""];
  if (!described) return;
  document.description ??= described.summary;
  for (const { path, schema } of fieldsOf(document)) {
    schema.description = described.fields[path];
    objectsIn(schema).forEach(describe);
  }
}
