/**
 * A check that is stopped skips its clean-up, and what it leaves can fail later runs. A mark is written before each
 * run, so that it also survives a kill. After a stop it stays until a run passes, because a refusal shows only the last retry.
 */
import fs from "node:fs";
import { quietly } from "../../../platform/quietly.ts";
import type { LocalRun } from "./types.ts";

export const MARK_SUFFIX = ".unfinished";

const CAVEAT =
  "an earlier run on this machine was stopped, and may have left something behind, such as a test database";

/** A run cannot know whether its base fails too. Unless it does, the reader gets the report without the caveat. */
export const withoutLeftovers = (report: string): string =>
  report.replace(`\nagentq: ${CAVEAT}`, "");

export interface LeftoverWatch {
  /** What a failure of this run should mention. */
  readonly caveats: readonly string[];
  /** @param outcome null if the run was stopped */
  end(outcome: LocalRun["outcome"]): void;
}

export function watchLeftovers(mark: string): LeftoverWatch {
  const followsStop = fs.existsSync(mark);
  quietly(() => fs.writeFileSync(mark, ""));

  function isClean(outcome: LocalRun["outcome"]): boolean {
    if (outcome === null || outcome.kind === "interrupted") return false;
    if (outcome.kind !== "verdict") return !followsStop;
    if (outcome.failed?.timedOut) return false;
    return !followsStop || outcome.failed === null && !outcome.reused;
  }
  return {
    caveats: followsStop ? [CAVEAT] : [],
    end(outcome) {
      if (isClean(outcome)) quietly(() => fs.unlinkSync(mark));
    },
  };
}
