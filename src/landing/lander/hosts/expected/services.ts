/** Finds the outside services that report on pull requests, for `init` to name in `expected`. */
import { EXTERNAL, PIPELINE } from "../gitlab-ci.ts";
import { type Host, type JobReport, oneLine } from "../host.ts";

const SAMPLE = 5;

const isOutside = ({ name, run, mayFail }: JobReport): boolean =>
  run === undefined || run.path === EXTERNAL && name !== PIPELINE && !mayFail;

export const servicesIn = (
  reports: readonly JobReport[],
): string[] => [...new Set(reports.filter(isOutside).map(({ name }) => name))];

/** Like {@link servicesIn}, but only the names that are fit to be kept in `agentq.json`. */
function lastingServices(host: Host, reports: readonly JobReport[]): string[] {
  // To a token that cannot read Actions, its jobs look like the checks of other apps.
  const isBlind = (host.blindSpots?.() ?? []).length > 0;
  return servicesIn(reports.filter(({ id }) => !isBlind || id === undefined))
    .filter((name) => name !== "" && name === oneLine(name)).sort();
}

export interface SeenServices {
  /** They reported on each pull request of the sample. */
  readonly always: string[];
  readonly uncertain: string[];
}

export async function servicesOnPulls(host: Host, signal: AbortSignal): Promise<SeenServices> {
  const pulls = (await host.recentPulls(signal)).filter(({ head, isDraft }) => head && !isDraft);
  // Only a merged pull request has certainly had time for all its reports.
  const merged = pulls.filter(({ state }) => state === "merged");
  const sample = await Promise.all(
    (merged.length > 0 ? merged : pulls).slice(0, SAMPLE).map(async (pull) => ({
      pull,
      names: lastingServices(host, await host.reports(pull.head!, pull.number, signal)),
    })),
  );
  // A head that became the branch's tip also has the reports that only the branch gets.
  const isTelling = sample.some(({ pull }) => !pull.isFastForwarded);
  const seen = [...new Set(sample.flatMap(({ names }) => names))];
  const always = seen.filter((name) =>
    isTelling && sample.every(({ names }) => names.includes(name))
  );
  return { always, uncertain: seen.filter((name) => !always.includes(name)) };
}
