/** The notices of an executable, and the names of those that it lacks. */
import { collectNotices } from "../../cli/licenses.ts";
import {
  missingFrom,
  type NoticeSources,
  runtimeComponents,
} from "../../cli/notices/components.ts";

export function executableNotices(
  root: string,
  sources: NoticeSources & { readonly fetched: string },
): { text: string; missing: string[] } {
  return {
    text: collectNotices(root, sources),
    missing: missingFrom(runtimeComponents(sources)),
  };
}
