/**
 * Signing at publication. Commits are built and verified without signatures, so that all machines
 * agree on their ids. The publisher then makes them again with signatures and the same trees.
 */
import { Buffer } from "node:buffer";
import process from "node:process";
import { isAgentqError } from "../../errors.ts";
import { parseCommit, serializeCommit } from "../../git/objects/commit.ts";
import { hashObject } from "../../git/objects/oid.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { type BranchConfig, branchConfigAt } from "../checks/branch-config.ts";
import type { WorkingObjects } from "../storage/working-objects.ts";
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
    signal: AbortSignal,
  ): Promise<Oid> {
    const config = await configAt(tip, signal);
    if (!config.sign && parent === tip) return merge.commit;
    const commits = [];
    for (let oid = merge.commit; oid !== tip; oid = commits.at(-1)!.parents[0]!) {
      commits.push(parseCommit(merge.objects.read(oid).data, oid));
    }
    for (const commit of commits.reverse()) {
      const moved = { ...commit, parents: commit.parents.with(0, parent) };
      let data = serializeCommit(moved);
      if (config.sign) {
        const value = await signature(data, config, signal);
        data = serializeCommit({ ...moved, headers: [{ name: "gpgsig", value }] });
      }
      parent = hashObject("commit", data);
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
      for (let index = fixed + 1; index < merges.length; index++) {
        commits.push(await remake(merges[index]!, tips[index]!, commits.at(-1) ?? tip!, signal));
      }
      return { commits, objects };
    },
  };
}
