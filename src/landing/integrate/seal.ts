/**
 * Signing at publication. Commits are built and verified without signatures, so that all machines
 * agree on their ids. The publisher then makes them again with signatures and the same trees.
 *
 * Hosts read `[skip ci]` at the tip of a push. Only the publisher knows which tickets share a push, so it also
 * disables a marker that would apply to the tickets ahead.
 */
import { Buffer } from "node:buffer";
import process from "node:process";
import { isAgentqError } from "../../errors.ts";
import { commitMessage, readCommit, serializeCommit } from "../../git/objects/commit.ts";
import { hashObject } from "../../git/objects/oid.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { formatOf } from "../../git/objects/object-format.ts";
import { type BranchConfig, branchConfigAt } from "../settings/branch-config.ts";
import type { WorkingObjects } from "../queue/objects/working-objects.ts";
import { skipsCi, withoutSkipMarkers } from "./skip-ci.ts";
import type { Integrator, ReadyMerge } from "./types.ts";

/** How long the outcome of a trial signature is remembered, so that polling does not repeat it. */
const TRIAL_MS = 60_000;

/** @param repository the one whose git settings apply */
export function createSealer(
  objects: WorkingObjects,
  repository: Repository,
): Required<Pick<Integrator, "cannotPublish" | "seal">> {
  let trial: { readonly problem: string | null; readonly expires: number } | null = null;

  async function configAt(tip: Oid | null, signal: AbortSignal): Promise<BranchConfig> {
    if (tip !== null) await objects.ensure([tip], signal);
    return await objects.withLazyFetch(() => branchConfigAt(objects, tip), signal);
  }

  async function signature(
    payload: Uint8Array,
    { committer }: BranchConfig,
    signal: AbortSignal,
  ): Promise<string> {
    const { sign } = await import("./signer.ts");
    const { config, workTree } = repository;
    try {
      return await sign({ config, cwd: workTree ?? process.cwd(), committer, signal }, payload);
    } catch (error) {
      trial = null;
      throw error;
    }
  }

  /** Recreates the commits of `merge`, which was built on `tip`, on top of `parent`. Returns the last one. */
  async function remake(
    merge: ReadyMerge,
    tip: Oid,
    parent: Oid,
    startsCi: boolean,
    signal: AbortSignal,
  ): Promise<Oid> {
    const config = await configAt(tip, signal);
    if (!config.sign && parent === tip && !startsCi) return merge.commit;
    const format = formatOf(tip);
    const commits = [];
    for (let oid = merge.commit; oid !== tip; oid = commits.at(-1)!.parents[0]!) {
      commits.push(readCommit(merge.objects, oid));
    }
    for (const commit of commits.reverse()) {
      const isReworded = startsCi && commit === commits.at(-1);
      const message = isReworded ? withoutSkipMarkers(commitMessage(commit)) : commit.message;
      const moved = { ...commit, message, parents: commit.parents.with(0, parent) };
      let data = serializeCommit(moved);
      if (config.sign) {
        const value = await signature(data, config, signal);
        data = serializeCommit({ ...moved, headers: [{ name: format.signatureHeader, value }] });
      }
      parent = hashObject("commit", data, format);
      objects.keep([{ oid: parent, type: "commit", data }]);
    }
    return parent;
  }

  return {
    async cannotPublish(tip, signal) {
      const config = await configAt(tip, signal);
      if (!config.sign) return null;
      if (trial === null || performance.now() > trial.expires) {
        const problem = await signature(Buffer.from("agentq signing test\n"), config, signal).then(
          () => null,
          (error) => isAgentqError(error, "signing-failed") ? error.message : Promise.reject(error),
        );
        trial = { problem, expires: performance.now() + TRIAL_MS };
      }
      return trial.problem;
    },

    async seal(tip, merges, signal) {
      const tips = [tip, ...merges.map(({ commit }) => commit)];
      // A fast-forward publishes the submitter's own commit, so the commits before it must keep their ids.
      const fixed = merges.findLastIndex(({ method, base }, index) =>
        method === undefined && (base === null || base === tips[index])
      );
      const commits = merges.slice(0, fixed + 1).map(({ commit }) => commit);
      const isMarked = (merge: ReadyMerge): boolean => skipsCi(merge.objects, merge.commit);
      const hidesOthers = merges.length > 1 && isMarked(merges.at(-1)!) && !merges.every(isMarked);
      for (let index = fixed + 1; index < merges.length; index++) {
        const startsCi = hidesOthers && index === merges.length - 1;
        const parent = commits.at(-1) ?? tip!;
        commits.push(await remake(merges[index]!, tips[index]!, parent, startsCi, signal));
      }
      return { commits, objects };
    },
  };
}
