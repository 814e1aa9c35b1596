/** Generated jobs for the report's page. */
import type { ShownJob } from "../../../src/run/show/shown-job.ts";

/** A job that has landed. @param hunks the lines of each file's diff, by its path */
export function jobRow(
  id: string,
  hunks: Record<string, string>,
  rest: Partial<ShownJob> = {},
): ShownJob {
  const files = Object.keys(hunks).map((path) => (
    { path, status: "modified" as const, binary: false, added: 1, removed: 1 }
  ));
  return {
    ...{ id, queue: "night", title: `Do ${id}`, state: "landed", task: 1, runs: 1, costUsd: 0.25 },
    ...{ hasFailed: false, isHeldUp: false, isRecent: true, startedAt: 0, endedAt: 1, marks: [] },
    ...{ reason: null, activity: null, summary: "Done.", log: null },
    changes: { fileCount: files.length, added: files.length, removed: files.length, files },
    readDiff: () =>
      Object.entries(hunks).map(([path, lines]) =>
        `diff --git a/${path} b/${path}\n--- a/${path}\n+++ b/${path}\n@@ -1 +1 @@\n${lines}`
      ).join(""),
    ...{ outcome: "landed", branch: null, canBeSentBack: false, landedAt: 1, command: null },
    ...{ clone: null, failed: null, blocked: null, stage: null, newFiles: [], lastWords: null },
    waitsFor: null,
    isSetAside: false,
    failure: null,
    nightCostUsd: 0.25,
    where: "",
    statusCommand: `agentq run night ${id} --status`,
    ...rest,
  };
}
