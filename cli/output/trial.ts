/** What `init --try` prints about its run. */
import type { InitDocument } from "../../src/landing/client/schemas.ts";
import { escapeLine } from "./escape.ts";
import { failureExcerpt } from "./short.ts";

const MAX_REPORT_LINES = 30;

export function trialLines({ trial, hosted }: InitDocument): string[] {
  if (trial === undefined) return [];
  const { outcome, report, advice } = trial;
  if (outcome === "unchecked") return [`The checks were not tried. ${escapeLine(report)}`];
  if (outcome === "passed") {
    return [
      `The checks pass in a clean checkout.${hosted ? " Those of the host were not run." : ""}`,
    ];
  }
  return [
    "The checks fail in a clean checkout:",
    ...failureExcerpt(report.trimEnd(), MAX_REPORT_LINES, "--progress prints more").map((line) =>
      `  ${line}`
    ),
    ...advice.map(escapeLine),
  ];
}
