/** Takes the commands out of a refusal's report, so that they can stand last, where a terminal and `tail` keep them. */
import { REASONS } from "../../src/landing/client/presentation.ts";
import type { ResultDocument } from "../../src/landing/client/schemas.ts";

/** The step with the document's `command` is within this many lines at the start of its report. */
const LEADING_LINES = 2;
const TRAILING_LINES = 6;
/** Quoted lines are indented, or begin with a sign. */
const STEP = /^(?:Run|[A-Z].*\b[Rr]un):? `?agentq /;

export function splitReport(
  { report, reason, command }: ResultDocument,
): { body: string; steps: string[] } {
  const lines = report.trimEnd().split("\n");
  const lead = lines.slice(0, LEADING_LINES).findIndex((line) =>
    command !== undefined && line.endsWith(`, run: ${command}`)
  );
  const steps = lines.splice(0, lead + 1);
  const isOutputOfCheck = reason === REASONS.verify || reason === REASONS.timeout;
  const first = isOutputOfCheck
    ? -1
    : lines.findIndex((line, index) => index >= lines.length - TRAILING_LINES && STEP.test(line));
  if (first >= 0) steps.push(...lines.splice(first));
  return { body: lines.join("\n"), steps };
}
