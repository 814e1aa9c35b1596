/** Turns the reports of a commit's jobs into a verdict. */
import { Buffer } from "node:buffer";
import { compileWildmatch } from "../../git/paths/wildmatch.ts";
import type { HostedStatus } from "../workspace/hosted.ts";
import { type HostKind, type JobReport, oneLine } from "./host.ts";

const MAX_LINES = 20;
const MAX_ALTERNATIVES = 256;

/** Matches a pattern with `*`, `?`, `[a-z]` and `{a,b}`. A slash is an ordinary character. */
export function matchesGlob(pattern: string, text: string): boolean {
  const bytes = (string: string): string => Buffer.from(string).toString("latin1");
  const patterns = [pattern];
  for (let i = 0; i < Math.min(patterns.length, MAX_ALTERNATIVES); i++) {
    const one = patterns[i]!;
    const group = /\{([^{}]*)\}/.exec(one);
    if (group) patterns.push(...group[1]!.split(",").map((or) => one.replace(group[0], () => or)));
    else if (compileWildmatch(bytes(one), { pathname: false })(bytes(text))) return true;
  }
  return false;
}

/** Every check must have reported and passed. On Gitea, a check is a pattern that covers all matching jobs. */
export function verdictOf(
  kind: HostKind,
  checks: readonly string[],
  reports: readonly JobReport[],
): HostedStatus {
  const jobs = checks.flatMap((check): (JobReport | Missing)[] => {
    const found = reports.filter(({ name }) =>
      name === check || kind === "gitea" && matchesGlob(check, name)
    );
    return found.length > 0 ? found : [{ name: check, state: "has not reported", url: null }];
  });
  const broken = reports.filter(({ state, mayFail }) =>
    !mayFail && (state === "failed" || state === "cancelled")
  );
  // A job is also skipped when its prerequisite did not pass, and hosts do not say which job that is.
  if (jobs.some(({ state }) => state === "skipped")) jobs.push(...broken);

  const failed = jobs.filter(({ state }) => state === "failed");
  if (failed.length > 0) return status("failed", failed, [...failed, ...broken]);
  const open = jobs.filter(({ state }) => state !== "passed" && state !== "skipped");
  return open.length > 0 ? status("pending", open, open) : status("passed", [], jobs);
}

interface Missing {
  readonly name: string;
  readonly state: "has not reported";
  readonly url: null;
}

function status(
  state: HostedStatus["state"],
  named: readonly (JobReport | Missing)[],
  listed: readonly (JobReport | Missing)[],
): HostedStatus {
  const lines = [...new Set(listed)].map(({ name, state, url }) =>
    `${oneLine(name)}: ${state}${url && /^https?:/i.test(url) ? ` ${oneLine(url)}` : ""}`
  );
  const more = lines.length > MAX_LINES ? [`and ${lines.length - MAX_LINES} more`] : [];
  return {
    state,
    checks: [...new Set(named.map(({ name }) => oneLine(name)))],
    report: [...lines.slice(0, MAX_LINES), ...more].join("\n"),
  };
}
