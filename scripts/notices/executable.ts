/** The notices of an executable: those that any installation collects, and those of the fetched package sets. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { collectNotices } from "../../cli/licenses.ts";
import {
  missingFrom,
  type NoticeSources,
  runtimeComponents,
} from "../../cli/notices/components.ts";
import { PACKAGE_SETS } from "./package-sets.ts";

/** `collectNotices` always writes this paragraph, because the polyfills are not installed. */
const NOT_INCLUDED = /\n\nNOT INCLUDED in this build: .*\n.*/;

export function executableNotices(
  root: string,
  sources: NoticeSources & { readonly fetched: string },
): { text: string; missing: string[] } {
  const fetched = PACKAGE_SETS.filter(({ file }) => existsSync(join(sources.fetched, file)));
  const needed = new Set([
    ...missingFrom(runtimeComponents(root, sources)),
    ...PACKAGE_SETS.flatMap(({ covers }) => covers),
  ]);
  const missing = [...needed].filter((name) =>
    !fetched.some(({ covers }) => covers.includes(name))
  );
  const paragraph = missing.length > 0
    ? `\n\nNOT INCLUDED in this build: ${missing.join(", ")}.`
    : "";
  const text = [
    collectNotices(root, sources).replace(NOT_INCLUDED, paragraph),
    ...fetched.map(({ file }) => readFileSync(join(sources.fetched, file), "utf8")),
  ].join("\n");
  return { text, missing };
}
