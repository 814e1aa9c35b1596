/** Makes the answer for a ticket that is not landed. */
import { type Advice, reportOf } from "../../advice/text.ts";
import type { Refusal } from "./types.ts";

export function refusalOf(
  reason: string,
  report: string | Advice,
  files: readonly string[] = [],
): Refusal {
  const text = typeof report === "string" ? { report } : reportOf(report);
  return { verdict: "refused", reason, files, regions: [], ...text };
}
