/** Asks the host about its checks, for `try` and `show --log`. */
import { commandName } from "../../../../advice/command.ts";
import { isAgentqError } from "../../../../errors.ts";
import { HOSTS } from "../../../../git/hosts.ts";
import type { Oid } from "../../../../git/types.ts";
import {
  type BranchConfig,
  branchConfigAt,
  DEFAULT_CONFIG,
  type HostedConfig,
} from "../../../settings/branch-config.ts";
import { connectHost } from "../../../lander/hosts/connect.ts";
import { oneLine } from "../../../lander/hosts/host.ts";
import { jobLogs } from "../../../lander/hosts/logs.ts";
import { readingTip } from "../../../queue/objects/read-tip.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";

const TIMEOUT_MS = 15_000;

/** The branch's settings. Outside a clone they may be out of reach, and the defaults stand in. */
export async function configOfBranch(
  context: Context,
  { origin, snapshot: { tip } }: LandingSession,
): Promise<BranchConfig> {
  const options = { clone: context.repositoryOrNull(), signal: context.signal };
  return await readingTip(origin, tip, options, (objects) => branchConfigAt(objects, tip)) ??
    DEFAULT_CONFIG;
}

/** Names the checks that `try` cannot run. It works without the host's API too. */
export async function checksNotRun(
  context: Context,
  branch: string,
  hosted: HostedConfig,
): Promise<{ notRun: { host: string; checks: string[] }; warning: string }> {
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const rules = await connectHost(context, branch, hosted.host).then((host) => host.rules(signal))
    .catch((error) => {
      if (context.signal.aborted || !signal.aborted && !isAgentqError(error)) throw error;
      return null;
    });
  const checks = [...new Set([...hosted.checks, ...rules?.checks ?? []])].map(oneLine);
  const named = [...checks, ...rules ? [] : ["whatever the branch's rules require"]];
  return {
    notRun: { host: hosted.host, checks },
    warning: `These checks were not run, because they run on ${HOSTS[hosted.host].name} after ` +
      `${commandName("submit")}: ${named.join(", ") || "all of its CI"}`,
  };
}

/** The logs of the jobs that decided a ticket. Null if the host has none. @throws an error of the API */
export async function hostedLog(
  context: Context,
  session: LandingSession,
  commit: Oid,
  report: string,
): Promise<string | null> {
  const config = await configOfBranch(context, session);
  const host = await connectHost(context, session.queue.names.branchName, config.hosted?.host);
  const log = await jobLogs({ host, config }, commit, null, context.signal);
  const pull = [...report.matchAll(/^Pull request: \S+\/(\d{1,15})$/gm)].at(-1)?.[1];
  if (log !== null || !HOSTS[host.kind].findsRunsByPull || pull === undefined) return log;
  return await jobLogs({ host, config }, commit, Number(pull), context.signal);
}
