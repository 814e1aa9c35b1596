/**
 * A control run is a fact about a commit and a check, whichever ticket it was made for. A commit is broken if
 * no control has passed, and the controls have failed
 *
 *     on two machines, one of which may be named in an earlier result, or
 *     at a submitter, while no recent pass contradicts that and no other machine is about to answer.
 */
import type { Oid } from "../../git/types.ts";
import { groupBy } from "../../platform/group-by.ts";
import type { Check } from "../runs/types.ts";
import { type Fact, hasFailed, hasPassed, isRunning, lacksProgram, siteOf } from "./facts.ts";
import { isControl } from "./run-kind.ts";

export function controlsOn(commit: Oid | null, { id }: Check, facts: readonly Fact[]): Fact[] {
  return facts.filter((fact) =>
    isControl(fact) && fact.subject.commit === commit && fact.subject.checks.includes(id)
  );
}

/** Whether neither damaged caches nor one flaky run can explain these failures. */
export function areConfirmed(failures: readonly Fact[], retries: number): boolean {
  return failures.some(({ subject, verdict }) => subject.fresh || !verdict!.usedCache) &&
    (failures.length > 1 || retries === 0);
}

export interface Prior {
  /** The commit has passed the check, and nothing since gives a reason to doubt that. */
  readonly isTrusted: boolean;
  /** The machine on which, by an earlier result, the commit fails the check. */
  readonly brokenOn: string | null;
  readonly retries: number;
}

export function isBroken(
  controls: readonly Fact[],
  { isTrusted, brokenOn, retries }: Prior,
): boolean {
  if (controls.some(hasPassed)) return false;
  // Two machines may well lack the same program.
  const failures = controls.filter((fact) => hasFailed(fact) && !lacksProgram(fact));
  const bySite = groupBy(failures, siteOf);
  if (isTrusted) return [...bySite.values()].filter((own) => areConfirmed(own, retries)).length > 1;
  if (brokenOn === null && !areConfirmed(failures, retries)) return false;
  if (bySite.size > 1) return true;
  if (brokenOn !== null && failures.some(({ machine }) => machine !== brokenOn)) return true;
  return failures.some(({ verdict }) => verdict!.bySubmitter) &&
    !controls.some((fact) => isRunning(fact) && !bySite.has(siteOf(fact)));
}
