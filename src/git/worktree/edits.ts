/** Finds uncommitted changes, untracked files, changed submodules and files in an empty submodule's folder. It writes nothing. */
import { join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { readIndex } from "../index/index-file.ts";
import { scanIndex } from "../index/index-scan.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { isGitlinkMode } from "../objects/tree.ts";
import { quotePath } from "../paths/path-quote.ts";
import { pathFromBytes } from "../paths/quote.ts";
import { openRepository, type Repository } from "../repository/repository.ts";
import { headTree, type StatusOptions, uncommittedChanges, unstagedChanges } from "./status.ts";
import { filesInFolder } from "./submodules.ts";
import { nestedHead, type Tracked, untrackedPaths } from "./untracked.ts";
import { openWorkTree } from "./work-tree.ts";

export interface Edits {
  /** Byte strings. A changed submodule is one path. */
  readonly paths: readonly string[];
  /** Whether any submodule is checked out. */
  readonly hasSubmodules: boolean;
}

type Options = Pick<StatusOptions, "skipsFilters">;

/** @throws `io-error` if a directory cannot be listed, and as `uncommittedChanges` */
export function findEdits(repository: Repository, workTree: string, options: Options = {}): Edits {
  const files = openWorkTree(workTree);
  const index = join(repository.gitDir, "index");
  const scanned: Tracked[] = [];
  const scan = scanIndex(
    index,
    headTree(repository),
    files,
    (path, mode) => scanned.push({ path, mode }),
  );
  // A scan never proves a submodule unchanged, so its entries include them all.
  const { entries } = scan ?? readIndex(index, repository.objects);
  const changes = scan === null
    ? uncommittedChanges(repository, options)
    : [...unstagedChanges(repository, workTree, { ...scan, cacheTree: null }, options)];
  const allExist = scan !== null && changes.every(({ kind }) => kind === "modified");
  const untracked = untrackedPaths(
    repository,
    files,
    scan ? scanned : entries,
    allExist,
    (directory) => {
      throw new AgentqError("io-error", `${quotePath(directory)} cannot be listed`);
    },
  );
  const gitlinks = entries.filter(({ mode }) => isGitlinkMode(mode));
  const submodules = gitlinks.filter(({ path }) => nestedHead(files, path));
  const changed = [
    ...changes,
    ...gitlinks.filter((gitlink) =>
      submodules.includes(gitlink)
        ? isEdited(workTree, gitlink, options)
        : filesInFolder(files, gitlink.path).length > 0
    ),
  ];
  const paths = new Set([...changed.map(({ path }) => path), ...untracked]);
  return { paths: [...paths], hasSubmodules: submodules.length > 0 };
}

function isEdited(workTree: string, { path, oid }: TreeLeaf, options: Options): boolean {
  const directory = join(workTree, pathFromBytes(path));
  const submodule = openRepository(directory);
  try {
    return submodule.head().oid !== oid ||
      findEdits(submodule, directory, options).paths.length > 0;
  } finally {
    submodule.close();
  }
}
