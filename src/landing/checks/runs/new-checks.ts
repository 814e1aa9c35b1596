/** How the checks that a ticket adds to `agentq.json` have ended. The file lies beside the run's log, and is pruned like one. */
import fs from "node:fs";
import * as z from "zod/mini";
import { quietly } from "../../../platform/quietly.ts";
import { isRunId, logPath } from "./logs.ts";
import { readJson } from "./state-files.ts";
import type { Step } from "./step.ts";
import { type StepResult, stepResult } from "./step-schema.ts";

const entries = z.array(z.object({ ticket: z.number(), result: stepResult }));

const besideLog = (log: string): string => `${log}.json`;

export function saveNewChecks(log: string, steps: ReadonlyMap<Step, StepResult>): void {
  const list = [...steps].map(([{ ticket }, result]) => ({ ticket: ticket.number, result }));
  quietly(() => fs.writeFileSync(besideLog(log), JSON.stringify(list), { mode: 0o600 }));
}

/** Empty if the ticket has no new checks, or if another machine ran them. */
export function readNewChecks(state: string, runId: string, ticket: number): StepResult[] {
  if (!isRunId(runId)) return [];
  return (readJson(besideLog(logPath(state, runId)), entries) ?? [])
    .filter((entry) => entry.ticket === ticket).map(({ result }) => result);
}
