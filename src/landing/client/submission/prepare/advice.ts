/** Warnings of `submit` about the clone and the queue's settings. They never contact the origin or fail the call. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { isAgentqError, orElse } from "../../../../errors.ts";
import type { TreeLeaf } from "../../../../git/index/tree-leaves.ts";
import { readSparseIndex } from "../../../../git/index/index-file.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { parseTree } from "../../../../git/objects/tree.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { untrackedPaths } from "../../../../git/worktree/untracked.ts";
import { openWorkTree } from "../../../../git/worktree/work-tree.ts";
import { hash } from "../../../../platform/hash.ts";
import { compiledEagerly } from "../../../../platform/jit.ts";
import type { BranchConfig } from "../../../settings/branch-config.ts";
import { workAmong } from "../../../clone/working-copy/uncommitted.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { listed } from "../notices/listed.ts";
import { spell } from "../../../../advice/spell.ts";

/** The index of about 5,000 files. Beyond that, the search would make `submit --no-wait` a third slower. */
const QUICK_INDEX_BYTES = 512 * 1024;

export const hasLargeIndex = (gitDir: string): boolean =>
  (fs.statSync(join(gitDir, "index"), { throwIfNoEntry: false })?.size ?? 0) > QUICK_INDEX_BYTES;

/** It may miss new files beside deleted ones, but no folder. */
export function searchUntracked(
  repository: Repository,
): { entries: readonly TreeLeaf[]; untracked: string[] } {
  return compiledEagerly(() => {
    const { entries } = readSparseIndex(
      join(repository.gitDir, "index"),
      repository.objects.format,
    );
    const allExist = !entries.some((one) => one.skipWorktree || one.assumeValid);
    const files = openWorkTree(repository.workTree!);
    return { entries, untracked: untrackedPaths(repository, files, entries, allExist) };
  });
}

/**
 * The work tree must have no uncommitted changes, which lets the search skip most directories' files.
 * @param known the untracked paths, if the caller has searched already
 */
export function untrackedWarnings(
  repository: Repository,
  isQuick: boolean,
  known?: readonly string[],
): string[] {
  const { workTree, gitDir } = repository;
  if (workTree === null) return [];
  if (isQuick && hasLargeIndex(gitDir)) return [];
  return orElse([], () => {
    const untracked = known ?? searchUntracked(repository).untracked;
    const paths = [...workAmong(repository, untracked, "committable")].sort().map(quotePath);
    return paths.length === 0 ? [] : [
      `untracked files are not part of this submission: ${listed(paths)}. ` +
      `To include them, run ${spell("submit", { message: "MSG" })}.`,
    ];
  });
}

/** Null if the commit has no `agentq.json` that can be read. The lander reports an invalid one. */
export async function configAt(objects: ObjectReader, commit: Oid): Promise<BranchConfig | null> {
  try {
    const tree = treeOf(objects, commit);
    // The parser is loaded only if there is a file.
    if (!parseTree(objects.read(tree).data, tree).some(({ path }) => path === "agentq.json")) {
      return null;
    }
    return (await import("../../../settings/branch-config.ts")).readBranchConfig(objects, tree);
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return null;
  }
}

/** Returns warnings about `agentq.json`, and suggests trains when a serial queue gets long. */
export async function configWarnings(
  context: Context,
  { origin, queue, snapshot: { tip, next } }: LandingSession,
  candidate: Oid,
  ticket: number,
): Promise<string[]> {
  const { objects } = context.repository();
  const proposed = await configAt(objects, candidate);
  const current = tip &&
    await configAt(objects.has(tip) ? objects : origin.objects() ?? objects, tip);
  const { parallel = 1, batch = 1 } = current || proposed || {};
  const waiting = ticket - next + 1;
  if (waiting >= 3 && parallel === 1 && batch === 1) {
    const name = hash("sha256", `${origin.url}\0${queue.names.lock}`).slice(0, 16);
    if (createMarker(join(context.stateDirectory, "hints", `train-${name}`))) {
      context.progress.line(
        `hint: ${waiting} tickets are waiting, and this queue checks one at a time. ` +
          'To check several at once, set "parallel" or "batch" in agentq.json.',
      );
    }
  }
  // A candidate's own file replaces the branch's, so a submit that removes a key is not warned about it.
  const { unknown = [], warnings: always = [] } = proposed || current || {};
  const warnings = [...always, ...await warningsOfChange(objects, candidate, current, proposed)];
  return unknown.length === 0 ? warnings : [
    ...warnings,
    `agentq.json has unknown keys, which are ignored: ${listed(unknown)}. ` +
    "Run agentq schema agentq.json to see the settings.",
  ];
}

/** The lander finds the same, but only the result would show that, and a result may come after the landing. */
async function warningsOfChange(
  objects: ObjectReader,
  candidate: Oid,
  current: BranchConfig | "" | null,
  proposed: BranchConfig | null,
): Promise<string[]> {
  if (!current || proposed === null || current === proposed) return [];
  const { changedShortcutWarnings } = await import("../../../settings/shortcut-warnings.ts");
  return orElse([], () => {
    const tree = treeOf(objects, candidate);
    return changedShortcutWarnings(objects, tree, current, proposed);
  });
}

/** False if the file exists or cannot be created. */
function createMarker(path: string): boolean {
  try {
    if (fs.existsSync(path)) return false;
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    fs.writeFileSync(path, "", { flag: "wx", mode: 0o600 });
    return true;
  } catch {
    return false;
  }
}
