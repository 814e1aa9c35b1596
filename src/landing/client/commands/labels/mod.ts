/**
 * `land --label`: the route for agents that may push only their own branch. Start here for this folder.
 *
 *     look ─▶ report.ts comments on results ─▶ intake.ts queues new heads ─▶ the lander ─▶ look ─▶ …
 *
 * records.ts keeps in the origin what has been done, so landers may overlap, die and start again.
 */
import { type AgentqError, isAgentqError } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { systemClock } from "../../../../platform/clock.ts";
import { readSnapshot, type Snapshot } from "../../../queue/chain/snapshot.ts";
import { connectHost } from "../../../lander/hosts/connect.ts";
import { hasLabel } from "../../../lander/hosts/host.ts";
import { type LandEnd, landQueue } from "../../../lander/loop/land-queue.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, withNewSnapshot, workingRepository } from "../../call/session.ts";
import { requeueReady } from "../../submission/sharing/ready.ts";
import { intake } from "./intake.ts";
import { labelRecords } from "./records.ts";
import { type Route, settle } from "./report.ts";

/** The host is asked this many times less often than the origin. */
const POLLS_PER_LOOK = 30;

/**
 * Lands the queue, and the open pull requests that have `label`. Trouble with one pull request does not hold up
 * the others. Without `watch`, it is thrown at the end if it lasts.
 * @throws `host-unsupported`, or an error of the API
 */
export async function landLabelled(
  context: Context,
  session: LandingSession,
  options: Parameters<typeof landQueue>[2],
  label: string,
  runsChecks: boolean,
): Promise<LandEnd> {
  const { signal, progress } = context;
  const { origin, queue } = session;
  const host = await connectHost(context, queue.names.branchName);
  let opened: Repository | undefined;
  const route: Route = {
    context,
    session,
    host,
    label,
    records: labelRecords(queue, signal),
    submitter: options.me,
    repository: async () =>
      opened ??= await workingRepository(context, origin, await origin.shallow?.(signal)),
  };
  let said = new Set<string>();
  let lookAt = 0;

  /** Returns the first failure that concerns a single pull request. */
  async function look(): Promise<AgentqError | undefined> {
    lookAt = systemClock.monotonic() + options.poll * POLLS_PER_LOOK;
    const snapshot = await readSnapshot(queue, signal);
    const records = await route.records.list();
    const pulls = (await host.openPulls(signal)).sort((a, b) => a.number - b.number);
    const [failures, saidBefore] = [[] as AgentqError[], said];
    said = new Set();
    const say = (text: string, print: (text: string) => void): void => {
      if (!saidBefore.has(text)) print(text);
      said.add(text);
    };
    const failed = (pull: number) => (error: unknown): null => {
      if (signal.aborted || !isAgentqError(error)) throw error;
      failures.push(error);
      say(`pull request ${pull}: ${error.message}`, progress.warn);
      return null;
    };
    for (const record of records) {
      const isListed = pulls.some(({ number }) => number === record.pull);
      await settle(route, record, snapshot, isListed).catch(failed(record.pull));
    }
    for (const pull of pulls.filter((one) => hasLabel(host.kind, one, label))) {
      const why = await intake(route, pull, { snapshot, records }).catch(failed(pull.number));
      if (why !== null) say(`pull request ${pull.number} is not queued: it ${why}`, progress.line);
    }
    return failures[0];
  }

  function warn(error: unknown): undefined {
    if (signal.aborted || !isAgentqError(error)) throw error;
    const text = `the pull requests cannot be read now: ${error.message}`;
    if (!said.has(text)) progress.warn(text);
    said.add(text);
  }

  let left = options.max ?? Infinity;
  const land = (snapshot: Snapshot): Promise<LandEnd> =>
    landQueue(queue, snapshot, {
      ...options,
      ...(options.max !== undefined && { max: left }),
      onResult(entry) {
        left--;
        lookAt = 0;
        options.onResult?.(entry);
      },
      async beforeTurn(now) {
        await options.beforeTurn?.(now);
        if (systemClock.monotonic() >= lookAt) await look().catch(warn);
      },
    });

  await look().catch((error) =>
    options.watch && isAgentqError(error) && error.retryable ? warn(error) : Promise.reject(error)
  );
  let snapshot = await readSnapshot(queue, signal);
  for (;;) {
    const end = await land(snapshot);
    const failure = await look();
    if (end.why === "idle") {
      await requeueReady(context, await withNewSnapshot(context, session), { runsChecks });
    }
    snapshot = await readSnapshot(queue, signal);
    if (end.why === "idle" && snapshot.unacked > 0) continue;
    if (failure) throw failure;
    return end;
  }
}
