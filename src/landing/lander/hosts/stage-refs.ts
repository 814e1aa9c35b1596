/**
 * The refs that record what is staged. They are all that a later lock holder needs to find a run.
 *
 *   refs/heads/agentq/BRANCH/COMMIT          a staging branch; it is agentq's only while it points to COMMIT
 *   NAMESPACE/BRANCH/pr/N/CANDIDATE-MILLIS   the commit that replaced CANDIDATE on the branch of pull request N
 *   NAMESPACE/BRANCH/rerun/FAILED-MILLIS     a staged commit whose jobs were run again, once for each time
 */
import type { Oid } from "../../../git/types.ts";
import { OID_PATTERN } from "../../../git/objects/object-format.ts";
import type { QueueNames } from "../../queue/chain/names.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import type { PullRequest } from "./host.ts";

const STAGE_NAME = new RegExp(String.raw`^(\d{1,15})/(${OID_PATTERN})-(\d{1,15})$`);

export interface StageRef {
  readonly ref: string;
  readonly commit: Oid;
  /** Set if the commit was staged on the branch of somebody's pull request. */
  readonly inPlace?: { readonly pull: number; readonly candidate: Oid; readonly at: number };
}

export interface Rerun {
  readonly ref: string;
  readonly commit: Oid;
  /** When the last job failed, by the host's clock. */
  readonly failedAt: number;
  readonly at: number;
}

export const stagingBranch = ({ branchName }: QueueNames, commit: Oid): string =>
  `agentq/${branchName}/${commit}`;

export const branchRef = (name: string): string => `refs/heads/${name}`;

const markers = ({ namespace, branchName }: QueueNames): string => `${namespace}/${branchName}/pr/`;

export const markerRef = (names: QueueNames, pull: number, candidate: Oid, at: number): string =>
  `${markers(names)}${pull}/${candidate}-${at}`;

const rerunMarkers = ({ namespace, branchName }: QueueNames): string =>
  `${namespace}/${branchName}/rerun/`;

export const rerunRef = (names: QueueNames, failedAt: number, at: number): string =>
  `${rerunMarkers(names)}${failedAt}-${at}`;

/** Lists the staged commits. `refs` also has the branch and the refs in `more`. */
export async function readStageRefs(
  { origin, names }: Queue,
  signal: AbortSignal,
  ...more: string[]
): Promise<{ staged: StageRef[]; reruns: Rerun[]; refs: ReadonlyMap<string, Oid> }> {
  const branches = branchRef(stagingBranch(names, ""));
  const prefix = markers(names);
  const again = rerunMarkers(names);
  const { refs } = await origin.refs([branches, prefix, again, names.branch, ...more], signal);
  const staged = [...refs].flatMap(([ref, commit]): StageRef[] => {
    if (ref === branches + commit) return [{ ref, commit }];
    const parts = ref.startsWith(prefix) &&
      STAGE_NAME.exec(ref.slice(prefix.length));
    if (!parts) return [];
    const inPlace = { pull: Number(parts[1]), candidate: parts[2]!, at: Number(parts[3]) };
    return [{ ref, commit, inPlace }];
  });
  const reruns = [...refs].flatMap(([ref, commit]): Rerun[] => {
    const parts = ref.startsWith(again) && /^(\d{1,15})-(\d{1,15})$/.exec(ref.slice(again.length));
    return parts ? [{ ref, commit, failedAt: Number(parts[1]), at: Number(parts[2]) }] : [];
  });
  return { staged, reruns, refs };
}

/** A pull request's current `head`, and the head that its author pushed. They differ while it is staged in place. */
export async function readHeads(
  queue: Queue,
  pull: PullRequest,
  signal: AbortSignal,
): Promise<{ head: Oid | null; authored: Oid | null; markers: StageRef[] }> {
  if (pull.source === null) return { head: pull.head, authored: pull.head, markers: [] };
  const { staged, refs } = await readStageRefs(queue, signal, branchRef(pull.source));
  const head = refs.get(branchRef(pull.source)) ?? null;
  const markers = staged.filter(({ inPlace }) => inPlace?.pull === pull.number);
  const authored = markers.find(({ commit }) => commit === head)?.inPlace?.candidate ?? head;
  return { head, authored, markers };
}
