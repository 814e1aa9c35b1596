/**
 * A control run is a fact about a commit and a check, whichever ticket it was made for. A commit is broken if
 * no control has passed, and the controls have failed
 *
 *     on two machines, one of which may be named in an earlier result, or
 *     at a submitter, while no recent pass contradicts that and no other machine is about to answer.
 */
import type { Oid } from "../../../git/types.ts";
import { groupBy } from "../../../platform/group-by.ts";
import type { Check } from "../../checks/runs/types.ts";
import { type Span, spanOf } from "./cars.ts";
import type { Choice, Chooser } from "./choice.ts";
import {
  covers,
  type Fact,
  failedInSetup,
  hasFailed,
  hasPassed,
  isRunning,
  lacksProgram,
  siteOf,
} from "./facts.ts";
import { isControl } from "./run-kind.ts";
import type { TipDoubt } from "./tip.ts";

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
  /** The commit has landed with the check, so its setup can succeed. */
  readonly hasLanded: boolean;
  /** The machine on which, by an earlier result, the commit fails the check. */
  readonly brokenOn: string | null;
  readonly retries: number;
}

export function isBroken(
  controls: readonly Fact[],
  { isTrusted, hasLanded, brokenOn, retries }: Prior,
): boolean {
  if (controls.some(hasPassed)) return false;
  // Two machines may well lack the same program, or a registry.
  const failures = controls.filter((fact) =>
    hasFailed(fact) && !lacksProgram(fact) && !(hasLanded && failedInSetup(fact))
  );
  const bySite = groupBy(failures, siteOf);
  if (isTrusted) return [...bySite.values()].filter((own) => areConfirmed(own, retries)).length > 1;
  if (brokenOn === null && !areConfirmed(failures, retries)) return false;
  if (bySite.size > 1) return true;
  if (brokenOn !== null && failures.some(({ machine }) => machine !== brokenOn)) return true;
  return failures.some(({ verdict }) => verdict!.bySubmitter) &&
    !controls.some((fact) => isRunning(fact) && !bySite.has(siteOf(fact)));
}

/** Whether a run of the train has failed the check, on a machine that could run it. */
export const failsCheck = (fact: Fact, { id }: Check): boolean =>
  fact.verdict?.failed?.check === id && !isControl(fact) && !lacksProgram(fact);

/** @param waiter the ticket of a failed run that this process waits for */
export function tipControl({ front, check }: TipDoubt, waiter?: number): Span {
  const span = spanOf([front], check);
  return { ...span, subject: { ...span.subject, ofTip: true, waiter } };
}

/**
 * Two machines check the tip at once, or one machine twice. Only the first run keeps the caches. The submitters of
 * the failed runs go first, because their word is enough.
 */
export function missingTipControl(
  doubt: TipDoubt,
  facts: readonly Fact[],
  chooser: Chooser,
): Choice | null {
  const { controls, check } = doubt;
  const { machine, own, retries } = chooser;
  const isAffected = own !== undefined &&
    facts.some((fact) => failsCheck(fact, check) && covers(fact, own));
  if (own !== undefined && !isAffected && !chooser.isGraceOver) return null;
  const running = controls.filter(isRunning);
  const hasTwoSites = new Set(controls.map(siteOf)).size > 1;
  if (running.some(({ local }) => local || hasTwoSites)) return null;
  const failures = controls.filter((fact) => fact.machine === machine && hasFailed(fact));
  const mayRepeat = running.length === 0 && !areConfirmed(failures, retries) &&
    failures.every(chooser.mayRetryOwn);
  if (failures.length > 0 && !mayRepeat) return null;
  return { span: tipControl(doubt, isAffected ? own : undefined), fresh: controls.length > 0 };
}
