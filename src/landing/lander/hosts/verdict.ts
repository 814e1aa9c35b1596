/** Turns the reports of a commit's jobs into a verdict. */
import { Buffer } from "node:buffer";
import { type HostKind, HOSTS } from "../../../git/hosts.ts";
import { compileWildmatch } from "../../../git/paths/wildmatch.ts";
import { expandBraces } from "../../settings/braces.ts";
import type { HostedStatus } from "../workspace/hosted.ts";
import {
  ANY_CI,
  type Expectation,
  type ExpectedRun,
  isNameOf,
  reportsOf,
} from "./expected/runs.ts";
import { type JobReport, LANDER_WORKFLOW, oneLine } from "./host.ts";

const MAX_LINES = 20;

/** Times without a report, in milliseconds. None of them makes up for a report that is expected. */
const QUIET = {
  /** CI that nothing has announced gets this long to appear. */
  settled: 10_000,
  /** The same, if it would be the commit's first report. */
  withoutCi: 20_000,
  /** CI has ended without a required job. */
  notStarted: 60_000,
  /** A job that ought to run has not appeared. */
  overdue: 120_000,
};

/** Matches a pattern with `*`, `?`, `[a-z]` and `{a,b}`. A slash is an ordinary character. */
export function matchesGlob(pattern: string, text: string): boolean {
  const bytes = (string: string): string => Buffer.from(string).toString("latin1");
  // Unlike a shell, a host reads `{a}` as one alternative.
  return (expandBraces(pattern.replace(/\{([^{},]*)\}/g, "$1")) ?? []).some((one) =>
    compileWildmatch(bytes(one), { pathname: false })(bytes(text))
  );
}

/** What is known besides the commit's own reports. */
export interface Circumstances {
  /** The reports of the branch's tip, which show where each check usually comes from. */
  readonly base: readonly JobReport[];
  /** The time since the commit was staged or a job last reported. */
  readonly quietMs: number;
  readonly expected: Expectation;
}

export interface Verdict extends HostedStatus {
  /** It is pending, but nothing is running and nothing more is expected. */
  readonly hasEnded: boolean;
  /** What to do about expected CI that has not reported. */
  readonly advice?: string;
  /** The jobs that the verdict rests on. */
  readonly jobs: readonly Job[];
}

interface Missing extends Omit<JobReport, "state"> {
  readonly state: "has not reported";
  /** No rule requires it by name, so `notExpected` can end the wait for it. */
  readonly isInferred?: boolean;
}
export type Job = JobReport | Missing;

const NOTHING_KNOWN: Circumstances = {
  base: [],
  quietMs: 0,
  expected: { runs: [], services: [], whyNoCi: null },
};

const missing = (name: string): Missing => ({
  name,
  state: "has not reported",
  url: null,
  at: null,
});
const awaited = (name: string): Missing => ({ ...missing(name), isInferred: true });
const awaitedRun = ({ path, name, event }: ExpectedRun): Missing => ({
  ...awaited(path),
  run: { workflow: path, name, event: event ?? "any event" },
  isWholeRun: true,
});
export const isAwaited = (job: Job): boolean => "isInferred" in job;
const isGreen = ({ state }: Job): boolean => state === "passed" || state === "skipped";
const isFailed = ({ state }: Job): boolean => state === "failed";
export const isPending = ({ state }: Job): boolean => state === "pending";
/** Outside services do not say how their jobs belong together, so they count as one run. */
const isSameRun = (a: Job, b: Job): boolean =>
  a.run?.workflow === b.run?.workflow && a.run?.event === b.run?.event;
export const isCi = ({ run }: JobReport): boolean => run?.name !== LANDER_WORKFLOW;

/**
 * Every job with the name of a check must pass, and each check needs at least one. Without checks, every job
 * must pass, and all that is expected must report. On Gitea, a check is a pattern.
 */
export function verdictOf(
  kind: HostKind,
  checks: readonly string[],
  reports: readonly JobReport[],
  known: Partial<Circumstances> = {},
): Verdict {
  const { base, ...circumstances } = { ...NOTHING_KNOWN, ...known };
  const ci = reports.filter(isCi);
  const all = { ...circumstances, base: base.filter(isCi) };
  let verdict = checks.length === 0 ? verdictOfAll(ci, all) : verdictOfNamed(kind, checks, ci, all);
  const isUntested = ci.length > 0 && !ci.some(({ state }) => state === "passed");
  if (verdict.state === "passed" && isUntested && all.expected.needsPass) {
    const anyCi = awaited(ANY_CI);
    verdict = status("pending", [anyCi], [...ci, anyCi]);
  }
  const silent = verdict.jobs.filter(isAwaited);
  if (verdict.state !== "pending" || silent.length === 0) return verdict;
  // An outside service may say nothing until it has finished.
  const isOverdue = all.quietMs >= QUIET.overdue && !ci.some(isPending) &&
    silent.some(({ name }) => !all.expected.services.includes(name));
  const isSkipped = ci.length > 0 && ci.every(({ state }) => state === "skipped");
  const advice = (isSkipped ? "Every job was skipped, so nothing has tested this commit. " : "") +
    adviceOn(ci.length === 0 || isSkipped ? [...silent, awaited(ANY_CI)] : silent);
  return {
    ...verdict,
    advice,
    hasEnded: verdict.hasEnded || isOverdue,
    report: `${verdict.report}\n${advice}`,
  };
}

function adviceOn(silent: readonly Job[]): string {
  const names = [...new Set(silent.map(({ name }) => oneLine(name)))].slice(0, MAX_LINES);
  return "If CI is late or broken, it has to run first. If it never applies to such a pull request, the " +
    `project's owner can add "notExpected": ${
      JSON.stringify(names)
    } beside "host" in agentq.json, ` +
    "in a ticket that changes nothing else.";
}

const silentServices = ({ services }: Expectation, reports: readonly JobReport[]): Missing[] =>
  services.filter((service) => !reports.some(({ name }) => name === service)).map(awaited);

function verdictOfAll(
  reports: readonly JobReport[],
  { expected, quietMs }: Circumstances,
): Verdict {
  const jobs = [
    ...reports.filter(({ mayFail }) => !mayFail),
    ...expected.runs.filter((run) => reportsOf(run, reports).length === 0).map(awaitedRun),
    ...silentServices(expected, reports),
  ];
  if (jobs.length > 0) {
    const verdict = conclude(jobs, reports, quietMs);
    return verdict.state === "passed" && quietMs < QUIET.settled
      ? { ...verdict, state: "pending", checks: ["further jobs"] }
      : verdict;
  }
  if (expected.whyNoCi === null) return status("pending", [awaited(ANY_CI)]);
  if (quietMs < QUIET.withoutCi) return status("pending", [missing(ANY_CI)]);
  return { ...status("passed", []), report: expected.whyNoCi };
}

const meets = (kind: HostKind, check: string, name: string): boolean =>
  name === check || HOSTS[kind].checksArePatterns && matchesGlob(check, name);

/** What may still bring another job for a check that has one already. */
function outstanding(
  kind: HostKind,
  check: string,
  reports: readonly JobReport[],
  expected: Expectation,
): Job[] {
  const isNamed = ({ name, isWholeRun }: Job): boolean => !isWholeRun && meets(kind, check, name);
  const ofRuns = expected.runs.flatMap((run): Job[] => {
    const declared = run.jobs.filter((job) => meets(kind, check, job) || isNameOf(job, check));
    if (declared.length === 0) return [];
    const own = reportsOf(run, reports);
    if (own.length === 0) return [awaitedRun(run)];
    if (own.filter(isNamed).length >= declared.length) return [];
    return own.filter((job) => isPending(job) || job.isWholeRun);
  });
  // The run has failed, and the host does not list the job that did it.
  const unexplained = reports.filter((job) =>
    job.isWholeRun && isFailed(job) && reports.some((one) => isNamed(one) && isSameRun(one, job))
  );
  return [...ofRuns, ...unexplained, ...silentServices(expected, reports).filter(isNamed)];
}

function verdictOfNamed(
  kind: HostKind,
  checks: readonly string[],
  reports: readonly JobReport[],
  { base, quietMs, expected }: Circumstances,
): Verdict {
  const named = (check: string, among: readonly JobReport[]): JobReport[] =>
    among.filter(({ name, isWholeRun }) => !isWholeRun && meets(kind, check, name));
  const jobs = checks.flatMap((check): Job[] => {
    const found = named(check, reports);
    const usual = named(check, base).flatMap(({ run }) => run?.workflow ?? []);
    // A job appears only when its prerequisites have ended. Until then, its workflow stands in for it.
    const standIns = reports.filter((job) =>
      job.run && usual.includes(job.run.workflow) && !isGreen(job) && !job.mayFail &&
      !found.some((one) => isSameRun(one, job))
    );
    const rest = found.length === 0
      ? [missing(check)]
      : outstanding(kind, check, reports, expected);
    return [...found, ...standIns, ...rest];
  });
  // A job is also skipped when its prerequisite did not pass, and hosts do not say which job that is.
  const skipped = jobs.filter(({ state }) => state === "skipped");
  const prerequisites = reports.filter((job) =>
    !isGreen(job) && !isPending(job) && !job.mayFail && skipped.some((one) => isSameRun(one, job))
  );
  const verdict = conclude([...jobs, ...prerequisites], reports, quietMs);
  const absent = checks.filter((check) => named(check, reports).length === 0);
  if (verdict.state !== "pending" || absent.length === 0 || reports.some(isPending)) return verdict;

  // CI has ended without a required job.
  const unstarted = reports.filter((job) =>
    job.isWholeRun && !isGreen(job) &&
    !base.some((old) => old.isWholeRun && !isGreen(old) && old.run?.workflow === job.run?.workflow)
  );
  if (unstarted.length > 0 && quietMs >= QUIET.settled) {
    const listed = [...unstarted, ...verdict.jobs];
    return unstarted.some(isFailed)
      ? status("failed", unstarted.filter(isFailed), listed)
      : { ...status("pending", listed), hasEnded: true };
  }
  const sources = absent.flatMap((check) => named(check, base));
  // An outside service may say nothing until it has finished.
  if (sources.some(({ run }) => run === undefined)) return verdict;
  const hasRun = reports.some(({ run }) => run !== undefined);
  if (hasRun && sources.length > 0 && quietMs >= QUIET.notStarted) {
    const failed = status("failed", absent.map(missing));
    const advice =
      "CI has ended. If a job was renamed, change its name in the branch's rules too. " +
      "If agentq.json lists the old name, first remove it there in a ticket of its own.";
    return { ...failed, report: `${failed.report}\n${advice}` };
  }
  return { ...verdict, hasEnded: (hasRun || sources.length > 0) && quietMs >= QUIET.overdue };
}

/** The verdict if all `jobs` must pass. */
function conclude(jobs: readonly Job[], reports: readonly JobReport[], quietMs: number): Verdict {
  const failed = jobs.filter(isFailed);
  if (failed.length > 0) {
    const causes = reports.filter((job) =>
      isFailed(job) && !job.mayFail && failed.some((one) => isSameRun(one, job))
    );
    return status("failed", failed, [...failed, ...causes]);
  }
  const open = jobs.filter((job) => !isGreen(job));
  if (open.length === 0) return status("passed", [], jobs);
  const isStopped = !open.some(isPending) &&
    open.some(({ state }) => state === "cancelled" || state === "blocked");
  return { ...status("pending", open), hasEnded: isStopped && quietMs >= QUIET.settled };
}

/** A job's name, with its workflow and event if another of `jobs` has the same name. */
export function labelOf(job: Job, jobs: readonly Job[]): string {
  const { name, run } = job;
  const isShared = jobs.some((other) => other !== job && other.name === name);
  return oneLine(
    run && (isShared || job.isWholeRun)
      ? `${job.isWholeRun ? "workflow" : `${run.name} /`} ${name} (${run.event})`
      : name,
  );
}

export const linkOf = ({ url }: Job): string | null =>
  url && /^https?:/i.test(url) ? oneLine(url) : null;

function status(
  state: HostedStatus["state"],
  named: readonly Job[],
  listed: readonly Job[] = named,
): Verdict {
  const jobs = [...new Set(listed)];
  const lines = jobs.slice(0, MAX_LINES).map((job) =>
    `${labelOf(job, jobs)}: ${job.state} ${linkOf(job) ?? ""}`.trimEnd()
  );
  const more = jobs.length > MAX_LINES ? [`and ${jobs.length - MAX_LINES} more`] : [];
  return {
    state,
    checks: [...new Set(named.map(({ name }) => oneLine(name)))],
    report: [...new Set(lines), ...more].join("\n"),
    hasEnded: false,
    jobs,
  };
}
