/** Reads a branch's history for rules/history.ts. Each commit is read once on a machine. */
import { join } from "node:path";
import { attempt } from "../../errors.ts";
import { readText } from "../../git/files.ts";
import { commitsBetween, isAncestor } from "../../git/history/history.ts";
import { commitMessage, parseCommit, parseCommitLinks } from "../../git/objects/commit.ts";
import { asBuffer } from "../../git/objects/oid.ts";
import { resolveCommit } from "../../git/refs/revision.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { AGENTQ_REVERT, revertRecordsIn } from "../../merge/gate/reverts.ts";
import { replaceFileDurable } from "../../platform/fs/durable.ts";
import { quietly } from "../../platform/quietly.ts";
import { jobsIn } from "../base/ownership.ts";
import type { Ground } from "../base/run.ts";
import { inClone } from "../clone/clones.ts";
import { type History, historySchema, type MarkedCommit, NO_HISTORY } from "../rules/history.ts";

/** Most commits have none of these, and need no parsing. */
const SIGNS: readonly string[] = ["\nJob-Id: ", "\nThis reverts commit ", ", which landed as "];

/** The revert of a merge undoes all that the merge has brought. */
function undoneBy(repository: Repository, message: string): Oid[] {
  const { objects } = repository;
  const base = /([0-9a-f]{12})\.\./.exec(AGENTQ_REVERT.exec(message)?.[0] ?? "")?.[1];
  const kept = /^changes made to ([0-9a-f]{7,})/m.exec(message)?.[1];
  return revertRecordsIn(message).flatMap(({ named, isByAgentq }) =>
    attempt(() => {
      const oid = resolveCommit(repository, named);
      const before = isByAgentq ? base : kept;
      return before === undefined
        ? [oid]
        : commitsBetween(objects, resolveCommit(repository, before), oid);
    }) ?? []
  );
}

function markOf(repository: Repository, oid: Oid, data: Uint8Array): MarkedCommit[] {
  if (!SIGNS.some((sign) => asBuffer(data).includes(sign))) return [];
  const commit = parseCommit(data, oid);
  const message = commitMessage(commit);
  const { parents, time } = parseCommitLinks(data, oid);
  // A merge may repeat the message of the revert that it brings.
  const undoes = parents.length > 1 ? [] : undoneBy(repository, message);
  const change = parents.length > 1 ? null : `${commit.author} ${message.split("\n", 1)[0]}`;
  return [{ oid, change, time: time * 1000, jobs: jobsIn(message), undoes }];
}

/** @param known is continued if its tip is still in the history. After a force-push, it is not. */
export function historyAt(repository: Repository, tip: Oid | null, known: History): History {
  if (tip === null) return NO_HISTORY;
  if (tip === known.tip) return known;
  const { objects } = repository;
  const goesOn = known.tip !== null && objects.has(known.tip) &&
    isAncestor(objects, known.tip, tip);
  const added = commitsBetween(objects, goesOn ? known.tip : null, tip)
    .flatMap((oid) => markOf(repository, oid, objects.read(oid).data));
  return { tip, commits: [...goesOn ? known.commits : [], ...added] };
}

export interface BranchHistory {
  readonly history: History;
  /** Those of the commits that the branch has. */
  contains(commits: readonly Oid[]): Set<Oid>;
}

/** It reads the whole history from the jobs' cache, so the depth of the caller's clone does not matter. */
export async function readHistory(
  { source, cache, target }: Ground,
  signal: AbortSignal,
): Promise<BranchHistory> {
  const path = join(source.directory, "history.json");
  const known = attempt(() => historySchema.parse(JSON.parse(readText(path) ?? ""))) ?? NO_HISTORY;
  const from = await cache.refresh(signal);
  const history = inClone(
    from,
    (repository) =>
      historyAt(repository, repository.refs.get(`refs/heads/${target.branch}`) ?? null, known),
  );
  if (history !== known) quietly(() => replaceFileDurable(path, JSON.stringify(history)));
  const { tip } = history;
  return {
    history,
    contains: (commits) =>
      inClone(
        from,
        ({ objects }) =>
          new Set(
            commits.filter((oid) => tip && objects.has(oid) && isAncestor(objects, oid, tip)),
          ),
      ),
  };
}
