import type { JobReport } from "../rules/document.ts";

/** The jobs with this id, or else those whose id begins so, or else those whose title has these words. */
export function matchingJobs(
  jobs: readonly JobReport[],
  name: string,
  { byPrefix }: { readonly byPrefix: boolean },
): JobReport[] {
  const tests: ((job: JobReport) => boolean)[] = [
    ({ id }) => id === name,
    ({ id }) => byPrefix && id.startsWith(name),
    ({ title }) => title?.toLowerCase().includes(name.toLowerCase()) === true,
  ];
  return tests.map((test) => jobs.filter(test)).find(({ length }) => length > 0) ?? [];
}
