/** What an agent reads on its standard input. */
import type { AgentqError } from "../errors.ts";
import { describeMeanwhile, REASONS } from "../landing/client/commands/presentation.ts";
import type { ResultDocument, TaskDocument } from "../landing/client/commands/schemas.ts";

const CLOSING = "When you exit, the files in this directory are submitted again.";

/** The reports of these refusals only name steps that are not the agent's. */
const UNINFORMATIVE: readonly string[] = [REASONS.merge, REASONS.cancelled, REASONS.approval];

export const INTERRUPTED = "An earlier run was interrupted. Its edits are in this directory.";

export const promptOf = (briefing: string, text: string): string =>
  briefing === "" ? text : `${briefing}\n\nThe job was:\n${text}`;

/** @param request the words of a reviewer who has asked for changes */
export function afterRefusal(
  { conflicts }: TaskDocument,
  result: ResultDocument | null,
  request: string | null,
): string {
  const lines = conflicts.flatMap(({ path, message, lines = [] }) => [
    `${path}: ${message}`,
    ...lines,
  ]);
  return [
    request === null
      ? `The change for this job has not landed: ${result?.reason ?? "it was withdrawn"}.`
      : `The change for this job has not landed, because it was sent back.\n${request}`,
    ...describeMeanwhile(result?.changedMeanwhile),
    ...result && !UNINFORMATIVE.includes(result.reason) ? [result.report.trimEnd()] : [],
    ...lines.length > 0 ? ["Resolve these conflicts with the branch:", ...lines] : [],
    `This directory has the change. Repair it. ${CLOSING}`,
  ].join("\n");
}

export function afterStop({ message, hint }: Pick<AgentqError, "message" | "hint">): string {
  return `The change for this job could not be submitted: ${message}\n${hint}\nRepair it. ${CLOSING}`;
}

export const afterStrayWork = (places: readonly string[]): string =>
  afterStop({
    message: `only the files in this directory land, but there is also work in ${
      places.join(", ")
    }`,
    hint: "Bring what the job needs into this directory. Then remove each of those.",
  });
