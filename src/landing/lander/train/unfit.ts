/**
 * Handles a ticket whose checks fail on this machine even without it. The machine leaves the ticket to other
 * machines. If none has tried for one lease ttl, the branch is blamed, or the ticket gets the result `land failed`
 * where a program is missing or the setup fails, so that the queue moves on. The checks are run again by each new call and at the end
 * of that wait, in case the machine has been repaired.
 */
import { command } from "../../../advice/command.ts";
import { advice, hintOf } from "../../../advice/text.ts";
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { Control } from "../../queue/lease/control.ts";
import { type Failure, failuresOf, type Finding, runsSince } from "./blame.ts";
import { areConfirmed } from "./controls.ts";
import { type Fact, failedInSetup, hasFailed, lacksProgram } from "./facts.ts";
import { isOpen, type Open, type Train } from "./train.ts";
import { isControl } from "./run-kind.ts";
import type { TipDoubt } from "./tip.ts";
import { WHERE_CHECKS_RUN } from "../../settings/rules-advice.ts";
import { hostOfMachine } from "../../checks/runs/machine-name.ts";
import { settingOf } from "../../settings/install.ts";
import { shortOid } from "../../../git/objects/oid.ts";

/** A machine that seems to be the only one waits just long enough for an idle lander's next poll. */
const LONE_WAIT_MS = 10_000;

const OLD_IMAGE = "If this machine has no registry, its image is out of date";

export type Unfit =
  | { readonly state: "retry" }
  | { readonly state: "waiting"; readonly why: string }
  | { readonly state: "broken"; readonly finding: Finding }
  | { readonly state: "expired"; readonly error: AgentqError };

export interface UnfitContext {
  readonly machine: string;
  readonly facts: readonly Fact[];
  /** In a serial queue, the run that the lock records. */
  readonly running: Control["running"];
  readonly ttl: number;
  /** No other machine has run this queue's checks lately, or has submitted a ticket that could be refused. */
  readonly isSelfContained: boolean;
  /** Wall times: the start of this call, and now. */
  readonly createdAt: number;
  readonly now: number;
}

/** Whether a ticket of the train has shown that the machine cannot run a check properly. */
export function isUnfit({ places }: Train, machine: string): boolean {
  return places.filter(isOpen).flatMap(({ findings }) => findings)
    .some(({ on, failure }) => on === "machine" && failure.machine === machine);
}

/** Null unless this machine is unfit for the ticket. */
export function unfitHere({ car, findings }: Open, context: UnfitContext): Unfit | null {
  const { machine, facts } = context;
  const found = findings.find(({ on, failure }) => on === "machine" && failure.machine === machine);
  if (found === undefined) return null;
  const attempts = failuresOf(car, facts).filter(({ failure }) => failure.machine === machine);
  const endOf = (attempt: Failure) =>
    runsSince(attempt, facts).find(isControl)?.at ?? attempt.failure.at;
  const newest = { startedAt: found.failure.startedAt, at: endOf(found) };
  const step = nextStep(car.number, endOf(attempts[0]!), newest, context);
  if (step === "retry") return { state: "retry" };
  const report = found.failure.local?.report ?? "";
  const why = whyUnfit(found, report);
  if (step === "waiting") {
    const candidate = shortOid(car.ticket.message.candidate);
    const remedy = found.cannotInstall
      ? OLD_IMAGE
      : `To see its output here, run ${spell("try", { candidate })}`;
    return { state: "waiting", why: `${why}. ${remedy}` };
  }
  if (!found.cannotInstall && !lacksProgram(found.failure)) {
    return { state: "broken", finding: { ...found, on: "branch" } };
  }
  const place = found.check.by === "ticket" && !found.check.setup ? `${WHERE_CHECKS_RUN} ` : "";
  const land = command("land");
  const hint = found.cannotInstall
    ? advice`${OLD_IMAGE}. Run ${
      command("warm")
    } while it can reach its registry, or run ${land} on a machine that can. Then submit again.`
    : advice`${place}Install what the check needs on a lander, or run ${land} on a machine that has it. Then submit again.`;
  const message = `${why}, and no other machine has run the checks\n${report}`;
  return { state: "expired", error: new AgentqError("command-not-started", message, hintOf(hint)) };
}

/** Null unless the tip fails here, and this machine's word is not enough. */
export function unfitForTip(
  { front, check, controls }: TipDoubt,
  context: UnfitContext & { readonly retries: number },
): { readonly state: Step; readonly why: string } | null {
  const failures = controls.filter((fact) => fact.machine === context.machine && hasFailed(fact));
  const confirming = failures.find((_, i) =>
    areConfirmed(failures.slice(0, i + 1), context.retries)
  );
  if (confirming === undefined) return null;
  const failure = failures.at(-1)!;
  return {
    state: nextStep(front.number, confirming.at, failure, context),
    why: whyUnfit({ failure, check }, ""),
  };
}

type Step = "retry" | "waiting" | "over";

/**
 * @param since when this machine was found to fail without the ticket
 * @param newest the start and the end of its last attempt
 */
function nextStep(
  ticket: number,
  since: number,
  newest: Pick<Fact, "startedAt" | "at">,
  { machine, running, ttl, now, createdAt, isSelfContained }: UnfitContext,
): Step {
  // The other machine's clock may be far ahead.
  const isElsewhere = running && running.machine !== machine && running.first <= ticket &&
    running.at < now + ttl;
  const patience = isSelfContained && !isElsewhere ? Math.min(ttl, LONE_WAIT_MS) : ttl;
  const deadline = Math.max(since, isElsewhere ? running.at : 0) + patience;
  if (now >= deadline) return newest.startedAt < deadline ? "retry" : "over";
  return newest.at < createdAt ? "retry" : "waiting";
}

export function whyUnfit(
  { failure, check, cannotInstall }: Failure & Pick<Finding, "cannotInstall">,
  report: string,
): string {
  // The check of a sketch has only the command that failed.
  const command = cannotInstall || failedInSetup(failure)
    ? `the ${settingOf(check.setup)} ${shellWord((check.setup ?? check).command.slice(0, 200))}`
    : shellWord(check.command.slice(0, 200));
  const machine = hostOfMachine(failure.machine);
  if (!lacksProgram(failure)) return `${command} fails on ${machine} even without the ticket`;
  if (failure.verdict!.lacksIgnoredFile) {
    return `${command} needs an ignored file of the clone on ${machine}`;
  }
  const named = /([^\s:]+): (?:command )?(?:not found|Permission denied)/.exec(report)?.[1];
  const [program, exit] = [named?.slice(0, 200) ?? "a program", failure.verdict!.failed!.exit];
  return `${program} is missing or not executable on ${machine} (${command} exited ${exit})`;
}
