/** Puts the replacements in place when running from source. bundle.ts does that while it bundles. */
import { mock } from "bun:test";
import { REPLACEMENTS } from "./replacements.ts";

for (const [original, replacement] of REPLACEMENTS) {
  const exports = { ...await import(replacement) };
  mock.module(original, () => exports);
}
