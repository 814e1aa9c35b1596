/** Reads what a staged commit's files say about its CI. */
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { type HostKind, HOSTS } from "../../../../git/hosts.ts";
import { readCommit, treeOf } from "../../../../git/objects/commit.ts";
import { isFileMode, isTreeMode } from "../../../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { formatOf } from "../../../../git/objects/object-format.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import { decodeSavedText } from "../../../../platform/text.ts";
import { type BranchConfig, readBranchConfig } from "../../../settings/branch-config.ts";
import { parseWorkflow, type Workflow } from "./workflows.ts";
import { pathText } from "../../../../merge/state.ts";

const MAX_WORKFLOW_BYTES = 512 * 1024;

export interface CiFiles {
  /** By path. Null stands for a file that cannot be read as a workflow. */
  readonly workflows: ReadonlyMap<string, Workflow | null>;
  /** The names in the top folder. */
  readonly top: readonly string[];
  /** The paths that differ from the branch's tip. */
  readonly changed: readonly string[];
  /** The tip is the commit's only parent. */
  readonly isOnTip: boolean;
  /** The commit's own settings, if they are valid. */
  readonly config: BranchConfig | null;
}

/** @throws `object-missing` */
export function readCiFiles(objects: ObjectReader, kind: HostKind, tip: Oid, commit: Oid): CiFiles {
  const [trees, tree] = [treePaths(objects), treeOf(objects, commit)];
  const { actions } = HOSTS[kind];
  const folder = actions?.folders.find((path) => isTreeMode(trees.at(tree, path).mode));
  const entries = folder
    ? trees.differences(formatOf(tree).emptyTree, trees.at(tree, folder).oid)
    : [];
  const files = entries.map(({ path, right }) => ({ path, ...right })).filter(({ path, mode }) =>
    isFileMode(mode) && /\.ya?ml$/.test(path) && (actions?.readsSubfolders || !path.includes("/"))
  );
  // A partial clone then fetches them in one request.
  const oids = files.map(({ oid }) => oid).filter((oid) => !objects.has(oid));
  if (oids.length > 0) {
    throw new AgentqError("object-missing", `files of ${folder} are missing`, {
      details: { oids },
    });
  }
  const workflowIn = (oid: Oid): Workflow | null =>
    objects.stat(oid).size > MAX_WORKFLOW_BYTES
      ? null
      : parseWorkflow(decodeSavedText(objects.read(oid).data));
  return {
    workflows: new Map(
      files.map(({ path, oid }) => [`${folder}/${pathText(path)}`, workflowIn(oid)]),
    ),
    top: [...trees.entries(tree).keys()],
    changed: trees.differences(treeOf(objects, tip), tree).map(({ path }) => pathText(path)),
    isOnTip: readCommit(objects, commit).parents.join() === tip,
    config: validConfig(objects, tree),
  };
}

function validConfig(objects: ObjectReader, tree: Oid): BranchConfig | null {
  try {
    return readBranchConfig(objects, tree);
  } catch (error) {
    if (!isAgentqError(error) || error.code === "object-missing") throw error;
    return null;
  }
}
