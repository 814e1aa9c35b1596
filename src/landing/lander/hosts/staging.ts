/**
 * Puts a commit at the head of a pull request, so that the host tests it, and takes it away again. Every step is
 * safe to repeat.
 *
 *   staged     push a staging branch ─▶ open a pull request ─▶ … ─▶ close it ─▶ delete the branch
 *   in place   push to the ticket's own pull request, with a marker ─▶ … ─▶ restore its head, delete the marker
 */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { ObjectReader, Oid, RefUpdate } from "../../../git/types.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import { withoutSkipMarkers } from "../../integrate/skip-ci.ts";
import type { Staging } from "../workspace/hosted.ts";
import { hasStatus } from "./api.ts";
import { oneLine, type PullRequest } from "./host.ts";
import {
  branchRef,
  markerRef,
  readHeads,
  readStageRefs,
  type StageRef,
  stagingBranch,
} from "./stage-refs.ts";
import { hasLanded, moveRefs, type Target } from "./target.ts";

export interface Staged extends StageRef {
  readonly pull: PullRequest;
}

type Request = Staging & { readonly objects: ObjectReader };

const TITLE = "chore: land agentq ticket";
const NOTICE = "agentq opened this pull request to run the checks, and will merge or close it.";
const MAX_LISTED = 100;
/** How many seconds GitHub gets to notice that a pushed pull request is merged. */
const MERGE_NOTICE_SECONDS = 3;

/** Bots rewrite titles and descriptions, so either one is enough. */
export const isStagingPull = ({ title, body }: PullRequest): boolean =>
  title.startsWith(TITLE) || body.includes(NOTICE);

const deletion = ({ ref, commit }: StageRef): RefUpdate => ({
  ref,
  old: commit,
  new: formatOf(commit).zero,
});

const knownCommits = (
  { tip, tickets }: Staging,
): string[] => [tip, ...tickets.map(({ message }) => message.candidate)];

/** Users' text appears only in a code block, where hosts see no mentions, markup or quick actions. */
function describe({ tickets }: Staging): [title: string, body: string] {
  const lines = tickets.slice(0, MAX_LISTED).map(({ message: { ticket, agentq } }) =>
    `${ticket}  ${oneLine(agentq?.title ?? agentq?.subject ?? "").replaceAll("`", "'")}`
  );
  const pulls = tickets.flatMap(({ message }) => message.agentq?.pr ?? []);
  const more = tickets.length > 1 ? ` and ${tickets.length - 1} before it` : "";
  return [
    `${TITLE} ${tickets.at(-1)?.message.ticket ?? ""}${more}`,
    `${NOTICE} Do not push to it.\n\n\`\`\`\n${withoutSkipMarkers(lines.join("\n"))}\n\`\`\`\n` +
    (pulls.length > 0 ? `\nIt includes these pull requests: ${pulls.join(", ")}.\n` : ""),
  ];
}

/** @throws `push-refused` */
export async function stage(
  target: Target,
  request: Request,
  signal: AbortSignal,
): Promise<Staged> {
  const { host, queue } = target;
  const { commit, objects } = request;
  const source = stagingBranch(queue.names, commit);
  const ref = branchRef(source);
  const taken = (how: string): AgentqError =>
    new AgentqError("push-refused", `somebody else has ${how} the staging branch ${source}`, {
      hint: "Delete that branch, and keep bots away from branches below agentq/.",
    });
  const updates = [{ ref, old: null, new: commit }];
  if (!await moveRefs(target, updates, signal, objects, knownCommits(request))) {
    const now = (await readStageRefs(queue, signal)).refs.get(ref);
    if (now !== undefined && now !== commit) throw taken("pushed to");
  }
  const pull = await host.openPull(source, ...describe(request), signal).catch(async (error) => {
    if (!hasStatus(error, 400, 404, 409, 422)) throw error;
    const open = await host.findPull(source, signal);
    if (open !== null) return open;
    // The API may not see the branch yet, or an earlier holder has just deleted it.
    throw new AgentqError(error.code, error.message, { cause: error, retryable: true });
  });
  if (!isStagingPull(pull)) throw taken("opened a pull request from");
  return { ref, commit, pull };
}

/** Returns null if the pull request's head is no longer the ticket's candidate. @throws `push-refused` */
export async function stageInPlace(
  target: Target,
  request: Request,
  pull: PullRequest,
  signal: AbortSignal,
): Promise<Staged | null> {
  const { commit, objects, tickets } = request;
  const { candidate } = tickets[0]!.message;
  const { head, authored, markers } = await readHeads(target.queue, pull, signal);
  if (authored !== candidate) return null;
  const existing = markers.find((marker) => marker.commit === commit);
  if (existing && head === commit) return { ...existing, pull };
  const at = Math.round(target.clock.wall());
  const ref = markerRef(target.queue.names, pull.number, candidate, at);
  const updates = [
    ...head === commit ? [] : [{ ref: branchRef(pull.source!), old: head, new: commit }],
    ...markers.map(deletion),
    { ref, old: null, new: commit },
  ];
  const won = await moveRefs(target, updates, signal, objects, knownCommits(request));
  return won ? { ref, commit, inPlace: { pull: pull.number, candidate, at }, pull } : null;
}

/** The pull request of a staged commit. For a staging branch, only an open one is found. */
export function pullOf(
  { host, queue }: Pick<Target, "host" | "queue">,
  { commit, inPlace }: StageRef,
  signal: AbortSignal,
): Promise<PullRequest | null> {
  return inPlace
    ? host.pull(inPlace.pull, signal)
    : host.findPull(stagingBranch(queue.names, commit), signal);
}

/** Undoes the staging, except where somebody else has pushed since. @throws `push-refused` */
export async function unstage(
  target: Target,
  staged: StageRef,
  signal: AbortSignal,
  hasFailed = false,
): Promise<void> {
  const { host, queue, clock } = target;
  const { ref, commit, inPlace } = staged;
  const listed = await readStageRefs(queue, signal);
  if (listed.refs.get(ref) !== commit) return;
  const spent = listed.reruns.filter((rerun) =>
    rerun.commit === commit || !listed.staged.some((one) => one.commit === rerun.commit)
  );
  if (spent.length > 0) await moveRefs(target, spent.map(deletion), signal);
  let pull = await pullOf(target, staged, signal);
  if (pull !== null && inPlace) {
    if (await restore(target, staged, pull, hasFailed, signal)) {
      return await cancelCi(target, commit, pull, signal);
    }
  } else if (pull !== null) {
    if (!isStagingPull(pull)) return;
    const isLanded = await hasLanded(target, commit, signal);
    if (!isLanded) await cancelCi(target, commit, pull, signal);
    const waits = !host.fastForward && isLanded;
    for (let i = 0; waits && pull?.state === "open" && i < MERGE_NOTICE_SECONDS; i++) {
      await clock.sleep(1000, signal);
      pull = await host.pull(pull.number, signal);
    }
    if (pull?.state === "open") await host.closePull(pull.number, signal);
  }
  await moveRefs(target, [deletion(staged)], signal);
}

/** Runs that go on only cost money, so a failure to stop them is a warning. */
async function cancelCi(
  { host, warn }: Target,
  commit: Oid,
  pull: PullRequest,
  signal: AbortSignal,
): Promise<void> {
  await host.cancel?.(commit, pull, signal).catch((error) => {
    if (signal.aborted || !isAgentqError(error)) throw error;
    warn(`the CI of pull request ${pull.number} could not be cancelled: ${error.message}`);
  });
}

/** Gives a pull request that did not land its own head back. Returns true if it did, which deletes the marker too. */
async function restore(
  target: Target,
  staged: StageRef,
  pull: PullRequest,
  hasFailed: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  const { commit } = staged;
  const { candidate } = staged.inPlace!;
  if (pull.state === "merged" || pull.source === null || commit === candidate) return false;
  if (await hasLanded(target, commit, signal)) return false;
  // If staging cost the approval, it would do so again. The reviewer must approve the staged commit, unless it failed.
  if (!hasFailed && (await target.host.review(pull.number, signal)).missing !== null) return false;
  const updates = [{ ref: branchRef(pull.source), old: commit, new: candidate }, deletion(staged)];
  const objects = await target.history.reading(candidate, signal);
  return await moveRefs(target, updates, signal, objects, [candidate]);
}
