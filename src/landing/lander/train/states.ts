/** Names the state of a ticket and what it waits for. These are the words of the JSON documents. */
import { spell } from "../../../advice/spell.ts";
import { type Control, isAnnounced } from "../../queue/lease/control.ts";
import { describeSlotWait, labelOf } from "../../checks/runs/labels.ts";
import type { Fact } from "./facts.ts";
import type { Open, Train } from "./train.ts";
import { taskNumberOf } from "../../queue/chain/task-names.ts";
import { hostOfMachine, machineAmong } from "../../checks/runs/machine-name.ts";

export const STAGES = [
  "waiting",
  "running",
  "suspect",
  "passed",
  "failed",
  "announced",
  "blocked",
  "cancelled",
  "landed",
  "refused",
] as const;
export type Stage = typeof STAGES[number];

export interface Situation {
  readonly next: number;
  readonly control: Control;
  readonly train: Train;
  readonly parallel: number | null;
  /** The `--jobs` limit, if this machine has reached it. */
  readonly jobLimit: number | null;
  readonly slotHolders?: readonly string[] | undefined;
  /** This machine would start a run if the host's CPUs were not full. See shared-host.ts. */
  readonly isHostFull?: boolean;
}

/** `turn` stands for the usual course of the queue, including the ticket's own checks. */
export const WAIT_REASONS = ["turn", "slot", "conflict", "other"] as const;

export interface Wait {
  readonly stage: Stage;
  readonly waitReason: typeof WAIT_REASONS[number];
  readonly waitsFor: string;
}

const on = ({ machine }: Fact): string => `on ${hostOfMachine(machine)}`;

export function stageOf(
  ticket: number,
  isUrgent: boolean,
  { next, control, train, parallel, jobLimit, slotHolders, isHostFull }: Situation,
): Wait {
  const turn = ticket > next && !isUrgent ? "the tickets ahead" : "a lander";
  const is = (stage: Stage, waitsFor: string, waitReason: Wait["waitReason"] = "other"): Wait => ({
    stage,
    waitsFor,
    waitReason,
  });
  if (control.refusals?.ticket === ticket && !control.cancelled.includes(ticket)) {
    return is("blocked", "the origin to accept it");
  }
  if (isAnnounced(control, ticket)) return is("announced", "the host to move the branch");
  if (control.cancelled.includes(ticket)) return is("cancelled", turn, "turn");
  if (control.paused && !(isUrgent && control.paused.allowUrgent)) {
    return is(
      "blocked",
      isUrgent ? `${spell("pause", { allowUrgent: true })}, or resume` : spell("resume"),
    );
  }
  const place = train.places.find((one) => one.ticket.message.ticket === ticket);
  const running = train.facts.filter(({ verdict }) => verdict === null);
  const task = place && taskNumberOf(place.ticket.message);
  // A run's range spans the tickets that its train leaves out.
  const own = running.filter(({ subject }) =>
    subject.first <= ticket && ticket <= subject.last &&
    (task === undefined || (subject.tasks?.includes(task) ?? true))
  );
  if (place?.state === "passed" || place?.state === "failed") return is(place.state, turn, "turn");
  if (place?.state === "suspect") return is("suspect", suspectWaitsFor(place, own));
  if (train.runningProbe && !own[0]) {
    return is("waiting", `a probe of the failed tests ${on(train.runningProbe)}`, "turn");
  }
  const isNarrowing = train.doubt?.controls.length === 0 && running.length > 0;
  if (train.doubt && !isNarrowing && own.every(({ subject }) => subject.control)) {
    const run = train.doubt.controls.find(({ verdict }) => verdict === null);
    return is("waiting", `a check of the branch itself${run ? ` ${on(run)}` : ""}`);
  }
  const alone = train.runningAlone?.find(({ subject }) => subject.last === ticket);
  if (alone) return is("running", `a first run, alone, ${on(alone)}`);
  if (own[0]) return is("running", `its checks ${on(own[0])}`, "turn");
  const unfit = place?.state === "waiting" && place.findings.find(({ on }) => on === "machine");
  if (unfit) {
    const known = train.facts.map(({ machine }) => machine);
    return is("waiting", `a machine other than ${machineAmong(unfit.failure.machine, known)}`);
  }
  const busy = running.length;
  if (parallel !== null && busy >= parallel) {
    return is("waiting", `a run to end (parallel is ${parallel})`, "turn");
  }
  if (isHostFull) {
    return is("waiting", "the host's CPUs, which are full during another container's check");
  }
  if (jobLimit === null) return is("waiting", turn, "turn");
  const isOwnSlot = labelsOfRuns(ticket, task, train).some((one) => slotHolders?.includes(one));
  return is("waiting", isOwnSlot ? EARLIER_RUN : describeSlotWait(slotHolders), "slot");
}

/** A run keeps its slot for a moment after its verdict, or after its ticket was replaced. */
export const EARLIER_RUN = "an earlier run to end";

/** The names under which the ticket's own runs may hold a job slot. */
function labelsOfRuns(ticket: number, task: number | undefined, { facts }: Train): string[] {
  const alone = { first: ticket, last: ticket, ...(task !== undefined && { tasks: [task] }) };
  const shared = facts.map(({ subject }) => subject).filter(({ tasks }) =>
    tasks?.some((one) => one === task)
  );
  return [alone, ...shared].map((subject) => labelOf({ ...subject, control: false }));
}

function suspectWaitsFor({ isRetryDue, guess }: Open, running: readonly Fact[]): string {
  const run = running.find(({ subject }) => !subject.control) ?? running[0];
  if (run) return `${run.subject.control ? "a run without it" : "a retry"} ${on(run)}`;
  if (guess?.basis === "probed") return "a whole run, after a probe has pointed to it";
  if (guess?.basis === "narrowed") return "a pass without it";
  return isRetryDue || guess ? "a retry" : "a run that explains the failure";
}
