/** The notices of an executable, and the names of those that it lacks. */
import { collectNotices } from "../../cli/licenses.ts";
import { missingFrom } from "../../cli/notices/runtime.ts";
import { type NoticeSources, runtimeComponents } from "./components.ts";

export function executableNotices(
  root: string,
  sources: NoticeSources & { readonly fetched: string },
): { text: string; missing: string[] } {
  const components = runtimeComponents(sources);
  return { text: collectNotices(root, components), missing: missingFrom(components) };
}
