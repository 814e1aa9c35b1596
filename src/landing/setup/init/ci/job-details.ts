/** Says which CI job a left-out step belongs to, so that its owner can tell what the step needs. */
import type { CiJob, LeftOut } from "./types.ts";

/** @param kinds those of all the steps of the job. Only a job that runs tests or linters is described. */
export function jobDetails({ name, steps }: CiJob, kinds: LeftOut["kinds"]): Pick<LeftOut, "job"> {
  if (kinds.every((kind) => kind === "build" || kind === "other")) return {};
  const variables = steps.flatMap((step) => "env" in step ? Object.keys(step.env) : []);
  return { job: { name, variables: [...new Set(variables)] } };
}

/** Variables that only suit the CI's machines. */
export const CI_SETTING: RegExp =
  /COLOR|VERSION|RUNNER|TOOLCHAIN|CACHE|TOKEN|WRAPPER|TELEMETRY|PROXY|HOME|PATH|^(CI|HUSKY|CARGO_\w+|GIT_\w+|UV_\w+|PIP_\w+|NODE_ENV)$/i;

/**
 * The variables that `checks` never mention, of jobs whose tests they run. Without them, tests often skip themselves.
 * @param reached steps that were left out for their services or secrets, and that `checks` run after all
 */
export function unsetVariables(reached: readonly LeftOut[], checks: readonly string[]): LeftOut[] {
  const words = new Set(checks.join("\n").match(/\w+/g));
  return reached.flatMap(({ source, step, kinds, job }): LeftOut[] => {
    if (!job || !kinds.includes("tests")) return [];
    const names = job.variables.filter((name) => !CI_SETTING.test(name) && !words.has(name));
    if (names.length === 0) return [];
    const reason = `the CI sets it for ${step}, and no check does`;
    return [{
      source,
      step: names.map((name) => `$${name}`).join(" "),
      reason,
      kinds: ["other"],
      job,
    }];
  });
}
