/** What an agent reads on its standard input. */
import type { AgentqError } from "../errors.ts";
import { describeMeanwhile, REASONS } from "../landing/client/commands/presentation.ts";
import type { ResultDocument, TaskDocument } from "../landing/client/commands/schemas.ts";
import { isJson } from "../queuefs/note.ts";
import { BLOCKED_FILE } from "./blocked.ts";
import type { JobRecord } from "./records.ts";

const RULES =
  `All files in this directory will land, so delete scratch files. Do not push. If you cannot finish, write why, or your question, into the file ${BLOCKED_FILE} here. Then nothing lands.`;

const CLOSING = "When you exit, the files in this directory are submitted again.";

/** The reports of these refusals only name steps that are not the agent's. */
const UNINFORMATIVE: readonly string[] = [REASONS.merge, REASONS.cancelled, REASONS.approval];

export const INTERRUPTED = "An earlier run was interrupted. Its edits are in this directory.";

export const afterBlock = (words: string): string =>
  `An earlier run was blocked. Its edits are in this directory. It wrote:\n${words}`;

/**
 * The agent may be a script that reads the job as data. So what we add to every prompt comes last, in lines that are
 * comments to a shell and easy to drop. JSON gets none.
 */
export function promptOf(
  { briefing, remark, earlier }: Pick<JobRecord, "briefing" | "remark" | "earlier">,
  text: string,
  notes = "",
): string {
  const job = briefing === "" ? text : `${briefing}\n\nThe job was:\n${text}`;
  if (isJson(job)) return job;
  const lines = [
    ...remark === "" ? [] : remark.split("\n"),
    ...earlier === null ? [] : [`An earlier attempt failed. You may read its files in ${earlier}`],
    ...notes.split("\n").filter(Boolean).map((line) => line.replace(/^agentq: /, "")),
    RULES,
  ].map((line) => `# agentq: ${line}\n`);
  return `${job}${job.endsWith("\n") ? "" : "\n"}\n${lines.join("")}`;
}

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
