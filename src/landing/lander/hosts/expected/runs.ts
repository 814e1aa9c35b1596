/** What must report on a commit, and how to find it among the reports. */
import { posix } from "node:path";
import type { JobReport } from "../host.ts";

/** What is awaited if nothing has reported and no workflow or service can be named. */
export const ANY_CI = "any CI";

export interface ExpectedRun {
  /** The workflow's file. */
  readonly path: string;
  readonly name: string;
  /** Null if any event will do. */
  readonly event: string | null;
  /** The names of the jobs in the file. */
  readonly jobs: readonly string[];
}

export interface Expectation {
  readonly runs: readonly ExpectedRun[];
  /** The names under which outside services report. */
  readonly services: readonly string[];
  /** Why the commit needs no report if both lists are empty. Null if it needs one. */
  readonly whyNoCi: string | null;
  /** Nothing else checks the commit, so if any job reports, one must pass. */
  readonly needsPass?: boolean;
}

/** A matrix adds its values to a job's name, and a called workflow adds the names of its own jobs. */
export const isNameOf = (job: string, reported: string): boolean =>
  reported === job || reported.startsWith(`${job} (`) || reported.startsWith(`${job} / `);

/** The reports of an expected run. There are none if it has not started. */
export function reportsOf(expected: ExpectedRun, reports: readonly JobReport[]): JobReport[] {
  const { path, name, event, jobs } = expected;
  const ofEvent = reports.filter(({ run }) => !run || event === null || run.event === event);
  // Gitea gives no path, and its statuses do not show where a name with a slash ends.
  const names = [name.split(" / ")[0], posix.basename(path)];
  const own = ofEvent.filter(({ run }) =>
    run && (run.path ? run.path === path : names.includes(run.name))
  );
  if (own.length > 0) return own;
  // A token that cannot read Actions sees only check runs, so each job of the file has to be among them.
  const checks = ofEvent.filter(({ run, id }) => !run?.path && id !== undefined);
  const found = jobs.map((job) => checks.filter((check) => isNameOf(job, check.name)));
  return found.every(({ length }) => length > 0) ? found.flat() : [];
}
