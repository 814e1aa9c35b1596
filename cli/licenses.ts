/** Collects the licence notices of agentq, of every package that it depends on, and of its runtime. */
import * as z from "zod/mini";
import {
  dependenciesOf,
  manifestOf,
  notInstalled,
  packageNotice,
  pinnedPackage,
  section,
  sourceNotices,
} from "./notices/packages.ts";
import { type Component, runtimeNotices } from "./notices/runtime.ts";

/** `agentq.licenses/1`. */
export const licensesDocument = z.object({
  schema: z.literal("agentq.licenses/1"),
  text: z.string(),
});
export type LicensesDocument = z.infer<typeof licensesDocument>;

/** Packages whose code is compiled into a dependency. They are development dependencies only for their notices. */
const INLINED = [
  // In @modelcontextprotocol/server
  "ajv",
  "ajv-formats",
  "content-type",
  "fast-deep-equal",
  "fast-uri",
  "json-schema-traverse",
  // In secretlint's rules
  "@textlint/regexp-string-matcher",
  "escape-string-regexp",
  "lodash.sortby",
  "lodash.uniq",
  "lodash.uniqwith",
];

const CREDITS = `agentq implements three published designs:

- The landing protocol is that of weave's "land --queue" (https://github.com/Ataraxy-Labs/weave).
- The store's format comes from the queue design of fs-safe (https://github.com/openclaw/fs-safe).
- The job queues' SQLite schema and Redis keys are those of OpenViking's ragfs crate, which is under
  Apache-2.0 (https://github.com/volcengine/OpenViking).`;

/** @param root the directory of agentq's package.json, with its dependencies installed */
export function collectNotices(root: string, components?: readonly Component[]): string {
  return [
    packageNotice(root),
    section("Credits", CREDITS),
    ...new Set([...runtimeNotices(root, components), ...libraryNotices(root)]),
  ].join("\n");
}

/** The notices of the packages whose code a build includes. */
export function libraryNotices(root: string): string[] {
  const libraries = [...dependenciesOf(root)].map((path) =>
    packageNotice(path, sourceNotices(path))
  );
  const inlined = INLINED.map((name) => {
    const path = pinnedPackage(name, root);
    return path
      ? packageNotice(path)
      : section(`${name} ${manifestOf(root).devDependencies![name]}`, notInstalled(name));
  });
  return [...new Set([...libraries, ...inlined].sort())];
}
