/** Doctor's checks of the clone: whether it is readable, can submit, and lacks anything that checks need. */
import { existsSync, lstatSync } from "node:fs";
import { join } from "node:path";
import { spell } from "../../../../advice/spell.ts";
import { ERROR_KINDS, isAgentqError, orElse } from "../../../../errors.ts";
import { enumerate } from "../../../../git/history/enumerate.ts";
import { readSparseIndex } from "../../../../git/index/index-file.ts";
import {
  hasHalfWrittenMerge,
  refuseCommittedHalf,
} from "../../../../git/merge-state/in-progress-journal.ts";
import { operationInProgress } from "../../../../git/merge-state/operation.ts";
import { readCommit } from "../../../../git/objects/commit.ts";
import { promisorOf } from "../../../../git/objects/missing-blobs.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import { sparseMatcher } from "../../../../git/paths/sparse.ts";
import { refuseMarkedBare } from "../../../../git/repository/marked-bare.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { filterDoubt } from "../../../../git/worktree/status.ts";
import { workTreeFiles } from "../../../../git/worktree/work-tree-settings.ts";
import { branchConfigAt } from "../../../settings/branch-config.ts";
import { type FetchedContent, fetchedContent } from "../../../checks/checkouts/fetched-content.ts";
import { checksSubmits } from "../../../setup/init/hook/place.ts";
import { isInstalled } from "../../../settings/sandbox.ts";
import { checkedOutChanges } from "../../submission/prepare/candidate.ts";
import type { Context, FoundClone } from "../../call/context.ts";
import { stateOrNull } from "../../call/session.ts";
import { lfsStore } from "../../../clone/enqueue/before-push.ts";
import {
  adviceOnSubmodule,
  describeSubmoduleWork,
  uncommittedWork,
} from "../../../clone/working-copy/uncommitted.ts";
import { type Check, check, failed } from "../../../setup/doctor/check.ts";
import { cloneDiskChecks } from "../../../setup/doctor/disk.ts";

/** The first result is always the `clone` check, which fails if the repository cannot be read. */
export function cloneChecks(context: Context, { repository, problem }: FoundClone): Check[] {
  if (problem !== null) return [failed("clone", problem)];
  if (repository === null) return [noClone(context)];
  try {
    return [
      cloneCheck(repository),
      ...workTreeCheck(repository),
      ...cloneDiskChecks(repository, stateOrNull(context), context.isDefaultState),
      ...limitationChecks(repository),
    ];
  } catch (error) {
    return [failed("clone", error)];
  }
}

/** Fails for a broken repository, such as a worktree whose clone is gone. Skips if there is no repository. */
function noClone(context: Context): Check {
  try {
    context.repository();
  } catch (error) {
    const found = isAgentqError(error) &&
      (error.details?.gitDir !== undefined || error.code === "path-not-representable");
    if (found) return failed("clone", error);
  }
  return check("clone", "skip", "not in a repository");
}

function cloneCheck(repository: Repository): Check {
  const { oid } = repository.head();
  // HEAD is what `submit` sends, so it must be readable.
  if (oid !== null) readWithObjects(repository, oid);
  // Find damaged refs and packs now, so that a later fetch does not blame them on the branch.
  repository.refs.list("refs/remotes/", "refs/heads/");
  repository.objects.has("f".repeat(repository.objects.format.digits));
  const { workTree, gitDir } = repository;
  return check("clone", "ok", `${workTree ?? gitDir}, HEAD at ${oid ?? "no commit"}`);
}

/** Objects larger than this many bytes have only their header read. */
const READ_WHOLE = 1 << 20;

/** Reads a commit and the objects that it adds. A power cut can leave the most recently written objects empty. */
function readWithObjects(repository: Repository, oid: Oid): void {
  const { objects } = repository;
  const { tree, parents } = readCommit(objects, oid);
  if (promisorOf(repository)) return;
  objects.read(tree);
  if (parents.length === 0 || repository.shallow.has(oid)) return;
  for (const one of enumerate(objects, [oid], parents)) {
    if (objects.stat(one.oid).size <= READ_WHOLE) objects.read(one.oid);
  }
}

/** Checks whether `submit` would accept HEAD without `--candidate`. */
function workTreeCheck(repository: Repository): Check[] {
  const name = "work-tree";
  const warning = (message: string, hint: string): Check[] => [check(name, "warn", message, hint)];
  try {
    refuseMarkedBare(repository);
    if (repository.workTree === null) return [];
    refuseCommittedHalf(repository);
    if (hasHalfWrittenMerge(repository)) {
      return warning(
        "a merge is half written: a submit or sync was killed, or is still running",
        `Run ${
          spell("submit")
        } without --candidate: it repairs the work tree first. Do not commit the half-written merge.`,
      );
    }
    const lock = join(repository.gitDir, "index.lock");
    if (lstatSync(lock, { throwIfNoEntry: false })) {
      return warning(
        `${lock} exists: nothing can be merged or committed here`,
        ERROR_KINDS["index-locked"].hint,
      );
    }
    const running = operationInProgress(repository);
    if (running !== null && running.operation !== "bisect") {
      const hint = ERROR_KINDS["operation-in-progress"].hint;
      return warning(`${running.named} is in progress`, hint);
    }
    const head = repository.head();
    if (head.oid === null) {
      const hint = `Commit, check out a branch, or name a commit with ${
        spell("submit", { candidate: "REV" })
      }.`;
      return warning("HEAD has no commit yet: there is nothing to submit", hint);
    }
    const [first] = checkedOutChanges(repository, 1);
    const doubt = first && filterDoubt([first]);
    if (doubt) return warning(doubt.message, doubt.hint);
    const work = first ? null : uncommittedWork(repository);
    const inner = work?.submodules[0];
    if (inner) {
      return warning(
        `there are ${describeSubmoduleWork(inner)}`,
        adviceOnSubmodule(repository, inner),
      );
    }
    const path = first?.path ?? work?.paths[0];
    if (path === undefined) return [check(name, "ok", "no uncommitted changes")];
    return warning(
      `there are uncommitted changes, such as ${quotePath(path)}`,
      ERROR_KINDS["work-tree-dirty"].hint,
    );
  } catch (error) {
    if (
      isAgentqError(
        error,
        "work-tree-dirty",
        "filter-unavailable",
        "encoding-invalid",
        "object-too-large",
      )
    ) {
      return warning(error.message, error.hint);
    }
    if (isAgentqError(error, "object-missing") && promisorOf(repository)) {
      return warning(
        "the work tree can't be compared with HEAD: this partial clone lacks the objects",
        `Name the commit with ${spell("submit", { candidate: "REV" })}, or run git checkout first.`,
      );
    }
    return [failed(name, error)];
  }
}

function limitationChecks(repository: Repository): Check[] {
  const { workTree, shallow } = repository;
  const checks: Check[] = [];
  const warn = (name: string, message: string, hint: string): void =>
    void checks.push(check(name, "warn", message, hint));
  if (shallow.size > 0) {
    warn(
      "shallow",
      "a shallow clone: the first landing fetches the history into the state directory",
      "No action is needed. From most servers, only recent commits are fetched, unless checks need all history. submit --no-wait needs no history.",
    );
  }
  const promisor = promisorOf(repository);
  if (promisor) {
    warn(
      "partial-clone",
      `a partial clone of ${promisor}: missing objects are fetched when a merge needs them`,
      "If checks read history, land from a clone without a filter. In this one, a failed fetch could make a check fail.",
    );
  }
  // A shallow clone lands in a private repository, whose checkouts are never sparse.
  if (shallow.size === 0 && sparseMatcher(repository) !== null) {
    warn(
      "sparse",
      "a sparse checkout: checks run without the excluded files for tickets from this clone, unless agentq.json has required checks",
      "If a check needs all files, add it to agentq.json.",
    );
  }
  checks.push(...prePushCheck(repository));
  const filters = namedFilters(repository);
  const usesLfs = filters.has("lfs") ||
    existsSync(lfsStore(repository));
  const missing = usesLfs && ["git-lfs", "git"].find((program) => !isInstalled(program));
  if (missing) {
    warn(
      "lfs",
      `this clone uses Git LFS, and ${missing} is not installed: new LFS content can't be uploaded`,
      `Install ${missing} before you submit changes to LFS files.`,
    );
  }
  if (usesLfs && repository.config.getAll("http.extraHeader").some((header) => header !== "")) {
    warn(
      "lfs-headers",
      "http.extraHeader is set for all URLs: git-lfs sends it to every host that the LFS server refers it to",
      "If it holds a secret, set it for the origin alone (http.<url>.extraHeader), or use AGENTQ_TOKEN.",
    );
  }
  if (workTree !== null) {
    const fetched = contentOfChecks(repository);
    if ([...filters].some((name) => name !== "lfs" || !fetched.lfs)) {
      warn(
        "filters",
        ".gitattributes names filters (LFS or others): agentq does not run them, so checks see the stored content, such as LFS pointers",
        "Let the verify command fetch what it needs.",
      );
    }
    if (existsSync(join(workTree, ".gitmodules")) && !fetched.submodules) {
      warn(
        "submodules",
        "submodules are not checked out, so checks see empty directories",
        "Let the verify command fetch what it needs.",
      );
    }
  }
  return checks;
}

/** What the commands in HEAD's `agentq.json` fetch. Another check reports an invalid file. */
function contentOfChecks(repository: Repository): FetchedContent {
  const config = orElse(null, () => branchConfigAt(repository.objects, repository.head().oid));
  return fetchedContent([config?.setup?.run, ...config?.verify ?? []]);
}

const SUFFIX = "/.gitattributes";

/** The content filters that .gitattributes files name. A rule counts even if no file matches it yet. */
function namedFilters(repository: Repository): Set<string> {
  const { workTree } = repository;
  if (workTree === null) return new Set();
  const read = workTreeFiles(workTree);
  const lines = ["", ...subdirectories(repository)]
    .flatMap((directory) => new TextDecoder().decode(read(directory) ?? undefined).split("\n"))
    .filter((line) => !line.trimStart().startsWith("#"));
  return new Set(lines.flatMap((line) => /\sfilter=(\S+)/.exec(line)?.[1] ?? []));
}

/** The subdirectories that have a tracked .gitattributes. */
function subdirectories({ gitDir, objects }: Repository): string[] {
  // The check `work-tree` reports an index that can't be read.
  return orElse([], () => readSparseIndex(join(gitDir, "index"), objects.format).entries)
    .filter(({ path }) => path.endsWith(SUFFIX)).map(({ path }) => path.slice(0, -SUFFIX.length));
}

function prePushCheck(repository: Repository): Check[] {
  if (!checksSubmits(repository)) return [];
  return [check(
    "pre-push",
    "ok",
    "every submit runs the pre-push hook. If it only repeats the checks of agentq.json, begin it with: " +
      '[ "${AGENTQ-}" != 1 ] || exit 0',
  )];
}
