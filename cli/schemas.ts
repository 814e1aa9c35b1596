/** Every `--json` document's schema, by its name: what `agentq schema` prints and docs/schemas holds. */
import * as z from "zod/mini";
import { branchConfigSchema, CONFIG_FILE } from "../src/landing/settings/branch-config.ts";
import {
  doctorDocument,
  LANDING_DOCUMENTS,
  SECRET_DOCUMENTS,
  SETUP_DOCUMENTS,
  TASK_DOCUMENTS,
  WORKING_COPY_DOCUMENTS,
} from "../src/landing/client/commands/schemas.ts";
import { mergeDocument } from "../src/merge/merge-pair.ts";
import { previewDocument, runDocument } from "../src/run/rules/document.ts";
import { withDescriptions } from "./fields/mod.ts";
import type { JsonSchema } from "./fields/paths.ts";
import { hookDocument } from "./hook/schema.ts";
import { licensesDocument } from "./licenses.ts";
import { STORE_DOCUMENTS } from "../src/store/schemas.ts";
import { QUEUE_DOCUMENTS } from "./commands/queue/schemas.ts";

const errorDocument = z.object({
  schema: z.literal("agentq.error/1"),
  error: z.object({
    code: z.string(),
    message: z.string(),
    hint: z.string(),
    retryable: z.optional(z.boolean()),
    details: z.optional(z.record(z.string(), z.unknown())),
  }),
});

const versionDocument = z.object({
  schema: z.literal("agentq.version/1"),
  version: z.string(),
});

const demoDocument = z.object({
  schema: z.literal("agentq.demo/1"),
  origin: z.nullable(z.string()),
  results: z.array(z.looseObject({ agent: z.string() })),
  status: z.unknown(),
  good: z.boolean(),
});

const selfTestDocument = z.object({
  schema: z.literal("agentq.self-test/1"),
  system: z.string(),
  directory: z.string(),
  /** With `--origin`: its URL without credentials, and the branch that the tests used. */
  origin: z.optional(z.string()),
  branch: z.optional(z.string()),
  tests: z.array(z.object({
    name: z.string(),
    ok: z.boolean(),
    message: z.string(),
    code: z.optional(z.string()),
    hint: z.optional(z.string()),
  })),
  ok: z.boolean(),
});
export type SelfTestDocument = z.infer<typeof selfTestDocument>;

/** Document name (`agentq.status/1`) → zod schema. */
export const DOCUMENTS: Readonly<Record<string, z.ZodMiniType>> = {
  "agentq.error/1": errorDocument,
  ...LANDING_DOCUMENTS,
  ...WORKING_COPY_DOCUMENTS,
  ...TASK_DOCUMENTS,
  ...SETUP_DOCUMENTS,
  ...SECRET_DOCUMENTS,
  "agentq.hook/1": hookDocument,
  "agentq.licenses/1": licensesDocument,
  "agentq.merge/1": mergeDocument,
  "agentq.doctor/1": doctorDocument,
  "agentq.demo/1": demoDocument,
  "agentq.self-test/1": selfTestDocument,
  "agentq.version/1": versionDocument,
  "agentq.run/1": runDocument,
  "agentq.run-preview/1": previewDocument,
  ...QUEUE_DOCUMENTS,
  ...STORE_DOCUMENTS,
};

/** The JSON Schema (draft 2020-12) of `agentq.json` and of each document, by name. */
export function jsonSchemas(): Record<string, JsonSchema> {
  return Object.fromEntries(
    Object.entries({ [CONFIG_FILE]: branchConfigSchema, ...DOCUMENTS }).map((
      [name, schema],
    ) => [name, withDescriptions(z.toJSONSchema(schema, { unrepresentable: "any" }))]),
  );
}
