/** Carries out the actions that start and post runs. */
import { isAgentqError } from "../../../errors.ts";
import type { RunRequest } from "../../checks/runs/types.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import { isRunning } from "../train/facts.ts";
import { crowdedPause } from "./polling.ts";
import { describeRun, shownRun } from "./progress.ts";
import { openTools, rememberRejection, type Session } from "./session.ts";
import type { Action, Next, View } from "./view.ts";
import { notNow } from "./with-lock.ts";
import { sinceRateLimit } from "../../queue/chain/throttling.ts";
import { breaksHostRule } from "../../queue/chain/host-rules.ts";

const STAGING_GRACE_MS = 10_000;

export async function start(
  session: Session,
  { snapshot, work }: View,
  { span: { cars, checks, subject }, fresh }: Action & { do: "start" },
  signal: AbortSignal,
  ahead: Pick<RunRequest, "headStart" | "isQueued"> = {},
): Promise<Next> {
  const { local, assembler, workspace: { runner } } = await openTools(session);
  if (local.hasChanged()) return "read";
  // The refs were read before the runs. Since then, a neighbour may have recorded the result and forgotten the run.
  if (runner.hasForgottenVerdict(subject.last) && !session.rereadFor.has(subject.last)) {
    session.rereadFor.add(subject.last);
    return "read";
  }
  session.options.onProgress?.(describeRun({ ...subject, fresh }), shownRun({ ...subject, fresh }));
  const [tree, tickets] = [
    await assembler.treeOf(subject.commit, signal),
    cars.map(({ ticket }) => ticket),
  ];
  await local.start({
    subject: fresh ? { ...subject, fresh } : subject,
    tree,
    tickets,
    checks,
    fresh,
    base: cars[0]!.base,
    retries: 0,
    stopTimeout: work!.config.stopTimeout,
    isUrgent: work!.isUrgent,
    ...ahead,
  }, signal);
  // Nothing has changed if another process is about to start its run.
  return local.hasChanged() ? snapshot : notNow("waiting for another process on this machine", 200);
}

export async function post(
  session: Session,
  snapshot: Snapshot,
  { add, remove, claim: subject, isOptional }: Action & { do: "post" },
  signal: AbortSignal,
): Promise<Snapshot | "read"> {
  const { clock } = session.options;
  const { board, workspace: { runner: { machine, site, load } } } = await openTools(session);
  const [at, began] = [clock.wall(), clock.monotonic()];
  const claims = subject
    ? [{ id: "", machine, site, kernel: load?.kernel, subject, startedAt: at, at, verdict: null }]
    : [];
  session.claimed = Math.max(
    session.claimed,
    ...[...add, ...claims].map(({ subject }) => subject.last),
  );
  const ttl = session.seen?.claimTtl;
  const facts = [...add, ...claims].map((fact) => isRunning(fact) ? { ...fact, ttl } : fact);
  const posted = await board.post(snapshot, { add: facts, remove }, signal);
  // The next read waits until the pause is over.
  if (!posted && sinceRateLimit(session.queue) === 0) return isOptional ? snapshot : "read";
  session.losses = posted ? 0 : session.losses + 1;
  if (posted) return posted;
  const window = Math.max(5, clock.monotonic() - began) * 2 ** (session.losses - 1);
  // In a crowd, the others that wanted this run would otherwise race for the next one too.
  const crowded = subject ? crowdedPause(snapshot, session.options.ttl) : 0;
  await clock.sleep(clock.random() * Math.max(crowded, Math.min(4000, window)), signal);
  return "read";
}

export async function stage(
  session: Session,
  view: View,
  { span: { cars, subject }, tickets }: Action & { do: "stage" },
  signal: AbortSignal,
): Promise<Next> {
  const { commit, objects } = cars.at(-1)!.merge;
  session.options.onProgress?.(
    `${describeRun(subject)} on the host`,
    `${shownRun(subject)} on the host`,
  );
  // A wait that times out lets the staging finish, or short calls would never start the host's CI.
  const [late, ended] = [new AbortController(), new AbortController()];
  const onAbort = () => {
    const delay = isAgentqError(signal.reason) ? 0 : STAGING_GRACE_MS;
    session.options.clock.sleep(delay, ended.signal).then(
      () => late.abort(signal.reason),
      () => {},
    );
  };
  signal.throwIfAborted();
  signal.addEventListener("abort", onAbort, { signal: ended.signal });
  try {
    await session.host!.branch.checks.start(
      { tip: view.snapshot.tip!, commit, tickets, objects },
      late.signal,
    );
  } catch (error) {
    if (!isAgentqError(error, "push-refused") || breaksHostRule(error)) throw error;
    rememberRejection(session, tickets.map(numberOf), error);
  } finally {
    ended.abort();
  }
  return "read";
}
