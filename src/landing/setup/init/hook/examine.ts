/** Tests whether a push to the branch would be stopped in this worktree, in those to come, and in the others. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { shellWord } from "../../../../advice/shell-word.ts";
import { spell } from "../../../../advice/spell.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { MODE } from "../../../../git/objects/tree.ts";
import { openRepository, type Repository } from "../../../../git/repository/repository.ts";
import { userWorktrees } from "../../../../git/repository/user-worktrees.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import { byteString } from "../../../../platform/fs/path-bytes.ts";
import { runCommand } from "../../../../platform/process/process.ts";
import { isInstalled } from "../../../settings/sandbox.ts";
import { readText as readBlob } from "../../../clone/guard/findings.ts";
import type { Weakness } from "../weak-checks.ts";
import { readText } from "../work-tree-project.ts";
import { hookPlace } from "./place.ts";
import { type HookTarget, INCLUDE_LINE, INCLUDED_FILE, REJECTION, targetOf } from "./script.ts";

const TIMEOUT_MS = 20_000;

type Target = Omit<HookTarget, "submit">;

const usesScript = (text: string): boolean =>
  text.includes(INCLUDED_FILE) || targetOf(text) !== null;

/** What `init --hook` was asked to protect in this clone, if anything. */
export function installedTarget(repository: Repository, top: string): Target | null {
  const { commonDir } = repository;
  // A later core.hooksPath may have put the last of these out of use.
  return [
    join(commonDir, INCLUDED_FILE),
    hookPlace(repository, top).source,
    join(commonDir, "hooks/pre-push"),
  ]
    .map((path) => targetOf(readText(path))).find((target) => target !== null) ?? null;
}

/** Null if every worktree is protected. */
export async function examineHook(
  repository: Repository,
  top: string,
  target: Target,
  signal: AbortSignal,
): Promise<Weakness | null> {
  const own = await gapIn(repository, top, target, signal) ??
    gapInNewWorktrees(repository, top, target);
  if (own) return own;
  for (const path of otherWorktrees(repository)) {
    const other = openRepository(path);
    try {
      const gap = await gapIn(other, path, target, signal);
      if (gap === null) continue;
      const isBehind = hookPlace(other, path).isPerWorktree &&
        !usesScript(readText(hookPlace(other, path).source));
      return isBehind
        ? {
          problem: `the worktree ${path} lacks the hook`,
          remedy: `Run ${spell("sync", { repo: null })} there.`,
        }
        : gap;
    } finally {
      other.close();
    }
  }
  return null;
}

function otherWorktrees(repository: Repository): string[] {
  return userWorktrees(repository).filter((gitDir) => gitDir !== repository.gitDir).map((gitDir) =>
    dirname(
      gitDir === repository.commonDir
        ? gitDir
        : resolve(gitDir, readText(join(gitDir, "gitdir")).trim()),
    )
  );
}

/** Gives the hook the input of a push. One that does not mention agentq's script is not run. */
async function gapIn(
  repository: Repository,
  top: string,
  { remote, branch }: Target,
  signal: AbortSignal,
): Promise<Weakness | null> {
  const { path, source } = hookPlace(repository, top);
  const remedy =
    `Before its other commands, have that shell script pass its input to: ${INCLUDE_LINE}`;
  if (!usesScript(readText(source))) {
    return { problem: `${source} does not call agentq's hook`, remedy };
  }
  if (!isInstalled(path)) {
    return fs.existsSync(path)
      ? { problem: `${path} is not executable`, remedy: `Run: chmod +x ${shellWord(path)}` }
      : {
        problem: `${path} is missing`,
        remedy: "Run the command that generates it, such as npx husky.",
      };
  }
  // With the same id on both sides, the hook's other commands find no commit to work on.
  const oid = repository.head().oid ?? repository.objects.format.emptyTree;
  const { exit, tail } = await runCommand([path, remote, remote].map(shellWord).join(" "), {
    cwd: top,
    input: Buffer.from(`HEAD ${oid} refs/heads/${branch} ${oid}\n`),
    timeoutMs: TIMEOUT_MS,
    signal,
  });
  if (exit !== 0 && Buffer.from(tail).includes(REJECTION)) return null;
  return { problem: `${source} did not reject a trial push to ${branch}`, remedy };
}

/** A new worktree has only the files of the branch. */
function gapInNewWorktrees(
  repository: Repository,
  top: string,
  { remote, branch }: Target,
): Weakness | null {
  const { path, source, isPerWorktree } = hookPlace(repository, top);
  if (!isPerWorktree) return null;
  if (/^\.(\.|git)\//.test(relative(top, path))) {
    return {
      problem: "core.hooksPath leads to another place in each worktree",
      remedy: `Run: git config core.hooksPath ${shellWord(dirname(path))}`,
    };
  }
  const { objects, refs } = repository;
  const tip =
    refs.list("refs/remotes/").find(({ name }) => name === `refs/remotes/${remote}/${branch}`)
      ?.oid ?? repository.head().oid;
  const tree = tip ? treeOf(objects, tip) : objects.format.emptyTree;
  // husky 9 and husky 8 generate these, and have git ignore them.
  const helpers = ["h", "_/husky.sh"].map((name) => join(dirname(path), name)).filter((file) =>
    fs.existsSync(file)
  );
  const missing = [...new Set([source, path, ...helpers])].filter((file) => {
    const { mode, oid } = treePaths(objects).at(tree, byteString(relative(top, file)));
    if (mode === 0 || file === path && mode === MODE.file) return true;
    return file === source && mode !== MODE.symlink &&
      !usesScript(readBlob(objects, oid)?.text ?? "");
  }).map((file) => shellWord(relative(top, file)));
  if (missing.length === 0) return null;
  const submit = spell("submit", { message: "Stop direct pushes" });
  return {
    problem: `a new worktree gets only the hooks that are committed on ${branch}`,
    remedy: `In the top folder, run: git add -f ${missing.join(" ")} && ${submit}`,
  };
}
