/** Says what a process with nothing to do waits for. */
import { numberOf } from "../../queue/chain/chain.ts";
import { covers, type Fact, hasFailed, isRunning } from "../train/facts.ts";
import { isScreening } from "../train/run-kind.ts";
import type { SharedHost } from "../train/shared-host.ts";
import { stageOf, type Wait } from "../train/states.ts";
import type { Train } from "../train/train.ts";
import type { Turn, View, Work } from "./view.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";

/** The train takes a failure for a run in progress while a probe repeats it. That one is left out. */
export function runningIn({ train, facts, probes = [] }: Work): Fact[] {
  const hasEnded = ({ id, machine }: Fact): boolean =>
    facts.some((one) => one.id === id && one.machine === machine && !isRunning(one));
  return [...train.facts, ...facts.filter(isScreening), ...probes]
    .filter((fact) => isRunning(fact) && !hasEnded(fact));
}

/** The train with such a failure as what it is. */
export function withHeldFailures({ train, facts }: Work): Train {
  const failureOf = ({ id, machine }: Fact): Fact | undefined =>
    facts.find((one) => one.id === id && one.machine === machine && hasFailed(one));
  return { ...train, facts: train.facts.map((run) => isRunning(run) && failureOf(run) || run) };
}

export function waitOf(
  { control, snapshot: { next } }: View,
  { train, config, machine, isUrgent }: Work,
  ticket: number,
  lacksSlot: boolean,
  lacksCpus?: SharedHost,
): Wait {
  return stageOf(ticket, isUrgent && ticket === numberOf(train.places[0]?.ticket ?? null), {
    next,
    control,
    train,
    parallel: config.parallel,
    jobLimit: lacksSlot ? machine.jobs : null,
    slotHolders: machine.slotHolders,
    isHostFull: lacksCpus?.load === "full",
  });
}

export function describeWait(
  view: View,
  work: Work,
  here: readonly Fact[],
  lacksSlot: boolean,
  lacksCpus?: SharedHost,
): Turn {
  const { own, lock } = view;
  const screening = work.facts.filter((fact) => isScreening(fact) && isRunning(fact));
  const run = [...here, ...screening]
    .find((fact) => own === undefined || work.mode !== "shared" || covers(fact, own));
  const shown = run ?? work.probes?.find((probe) => probe.local && isRunning(probe));
  if (shown) return { why: "running", subject: shown.subject };
  if (work.isClaimImplied && lock.state === "taken") {
    return { why: "not-now", because: `${describeProcess(lock.holder)} is landing` };
  }
  const ticket = own ?? numberOf(work.train.places[0]?.ticket ?? null);
  const wait = waitOf(view, work, ticket, lacksSlot, lacksCpus);
  return {
    why: "not-now",
    because: `${wait.stage === "waiting" ? "" : `${wait.stage}, `}waiting for ${wait.waitsFor}`,
    wait,
    slotHolders: work.machine.slotHolders,
  };
}
