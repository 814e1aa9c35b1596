/**
 * Finds a broken branch once, for all tickets. If a run fails and the tip is not known to pass that check, no ticket
 * is judged until the tip or a commit above it has passed.
 *
 *     a control passes ────────────────────▶ the failure is judged as usual (blame.ts)
 *     the tip is broken (controls.ts) ─────▶ the tickets of the failed runs are refused together
 *     it fails, but not at a submitter ────▶ the same, once other machines have had their time (unfit.ts)
 *
 * Meanwhile the failure is narrowed down, until a control fails (plan.ts). No run in progress is stopped for the
 * doubt, so one that includes a repair still lands all its tickets.
 */
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { Check } from "../../checks/runs/types.ts";
import type { Car } from "./cars.ts";
import { controlsOn, failsCheck, isBroken } from "./controls.ts";
import { type Fact, hasPassed, HOST, lacksProgram, siteOf } from "./facts.ts";
import type { CheckHistory } from "./past-results.ts";

/** A check that the tip fails, or may fail. */
export interface TipDoubt {
  /** The car that was merged directly onto the tip. */
  readonly front: Car;
  readonly check: Check;
  readonly controls: readonly Fact[];
  readonly isBroken: boolean;
}

export interface TipEvidence {
  readonly tickets: readonly TicketEntry[];
  readonly facts: readonly Fact[];
  readonly retries: number;
  /** What is known about the check at the tip. It is asked only after a failure. */
  tipHistory(check: Check): Promise<CheckHistory>;
}

/** The doubt that one of `runs` casts on the tip, if any. */
export async function examineTip(
  front: Car,
  runs: readonly Fact[],
  evidence: TipEvidence,
): Promise<TipDoubt | undefined> {
  if (front.base === null) return undefined;
  for (const check of front.checks.filter(({ by }) => by === "branch")) {
    const failure = runs.find((fact) => failsCheck(fact, check));
    if (failure === undefined) continue;
    const controls = controlsOn(front.base, check, evidence.facts);
    const state = stateOfTip(failure, controls, await evidence.tipHistory(check), evidence);
    if (state !== null) return { front, check, controls, isBroken: state === "broken" };
  }
  return undefined;
}

/** Null leaves the failure to blame.ts. */
function stateOfTip(
  failure: Fact,
  controls: readonly Fact[],
  history: CheckHistory,
  { tickets, retries }: TipEvidence,
): "broken" | "doubtful" | null {
  const { passes, failedLast, brokenOn, failsOnHost } = history;
  if (controls.some(hasPassed)) return null;
  if (isEstablished(failure, history, tickets)) return "broken";
  // A lone ticket holds up no other, and may be the repair. It gets its retries first.
  if (tickets.length === 1) return null;
  if (failure.machine === HOST) return failsOnHost && !passes ? "broken" : null;
  // A ticket is blamed only on a base that passes.
  const isTrusted = brokenOn === null && (passes || failedLast);
  if (isBroken(controls, { isTrusted, hasLanded: passes, brokenOn, retries })) return "broken";
  return isTrusted || controls.some((fact) => fact.local && lacksProgram(fact)) ? null : "doubtful";
}

/**
 * Whether an earlier result settles it. A breakage that no commit explains may heal by itself, and one machine's
 * word counts only there. An urgent ticket, or one that is submitted again, has the tip checked again.
 */
function isEstablished(
  failure: Fact,
  { breakage, refusedForBranch = [] }: CheckHistory,
  tickets: readonly TicketEntry[],
): boolean {
  if (breakage === undefined || breakage.count === 0) return false;
  const { failedOn } = breakage;
  return (failedOn.length > 1 || failedOn.includes(siteOf(failure))) &&
    !tickets.some(({ message }) =>
      message.agentq?.urgent || refusedForBranch.includes(message.candidate)
    );
}
