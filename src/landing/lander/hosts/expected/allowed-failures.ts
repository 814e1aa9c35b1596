/** GitHub reports a job with `continue-on-error` as failed. Only the end of its run shows that the failure is allowed. */
import type { JobReport } from "../host.ts";
import type { CiFiles } from "./files.ts";
import { isNameOf } from "./runs.ts";

/**
 * Shows the failures that may turn out to be allowed as pending.
 * @param required the names of the jobs that must pass in any case
 */
export function withOpenFailures(
  reports: readonly JobReport[],
  { workflows }: CiFiles,
  required: readonly string[],
): JobReport[] {
  function mayBeAllowed({ name, state, run }: JobReport): boolean {
    if (state !== "failed" || !run?.isRunning || required.includes(name)) return false;
    const optional = workflows.get(run.path ?? "")?.optionalJobs ?? [];
    return optional.some((job) =>
      job.includes("${{") ? name.startsWith(job.split("${{")[0]!) : isNameOf(job, name)
    );
  }
  return reports.map((job) => mayBeAllowed(job) ? { ...job, state: "pending" } : job);
}
