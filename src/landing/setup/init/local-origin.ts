/**
 * The origin of a repository that has no remote. The repository cannot be its own origin, because a landing
 * must not move a branch that is checked out. So `init` creates a bare one inside `.git`.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { commandName } from "../../../advice/command.ts";
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { quoteConfig } from "../../../git/config/config-file.ts";
import { isRefName } from "../../../git/refs/ref-name.ts";
import { setSymbolicRef, updateRef, withLock } from "../../../git/refs/ref-update.ts";
import { initRepository } from "../../../git/repository/init.ts";
import { openRepository, readHead, type Repository } from "../../../git/repository/repository.ts";
import { userWorktrees } from "../../../git/repository/user-worktrees.ts";
import { openOrigin } from "../../../git/transport/origin.ts";
import { replaceFileDurable, writingTo } from "../../../platform/fs/durable.ts";
import { temporaryDirectory } from "../../../platform/fs/temporary.ts";

const HEADS = "refs/heads/";
const TRACKING = "refs/remotes/origin/";

export interface LocalOrigin {
  readonly path: string;
  readonly branch: string;
}

export const localOriginPath = ({ commonDir }: Repository): string =>
  join(commonDir, "agentq-origin.git");

/**
 * Creates the origin, copies the shared branch to it, and adds it as the remote `origin`. The remote comes
 * last, so repeating an interrupted call completes it. An origin that exists keeps its branch and its queue.
 * @param wanted the shared branch; null to choose one
 * @throws `usage`, `io-error`
 */
export async function createLocalOrigin(
  repository: Repository,
  wanted: string | null,
  signal: AbortSignal,
): Promise<LocalOrigin> {
  const { commonDir, refs } = repository;
  if (wanted !== null && !isRefName(HEADS + wanted)) {
    throw new AgentqError("usage", `${JSON.stringify(wanted)} is not a valid branch name`);
  }
  const path = localOriginPath(repository);
  if (!fs.existsSync(path)) {
    const made = writingTo(path, () => temporaryDirectory(commonDir, "agentq-origin-", 0o777));
    try {
      await cloneBranch(repository, made, wanted ?? sharedBranch(repository), signal);
      writingTo(path, () => fs.renameSync(made, path));
    } finally {
      fs.rmSync(made, { recursive: true, force: true });
    }
  }
  const head = readHead(path, path);
  const branch = head.branch?.slice(HEADS.length) ?? "main";
  if (head.oid !== null && repository.objects.has(head.oid)) {
    const ref = TRACKING + branch;
    updateRef(repository, { ref, old: refs.get(ref), new: head.oid, message: commandName("init") });
    setSymbolicRef(repository, `${TRACKING}HEAD`, ref);
  }
  addRemote(repository, { path, branch });
  return { path, branch };
}

/** A branch with a usual name if there is one, since `init` may run on a task's branch. */
function sharedBranch({ config, refs, commonDir, refStorage }: Repository): string {
  const usual = [config.get("init.defaultBranch"), "main", "master"]
    .find((name) => name && isRefName(HEADS + name) && refs.get(HEADS + name) !== null);
  return usual ?? readHead(commonDir, commonDir, refStorage).branch?.slice(HEADS.length) ?? "main";
}

/** Makes `path` a bare repository with one branch. A branch that does not exist yet starts at HEAD. */
async function cloneBranch(
  repository: Repository,
  path: string,
  branch: string,
  signal: AbortSignal,
): Promise<void> {
  initRepository(path, { bare: true, branch, format: repository.objects.format });
  const ref = HEADS + branch;
  const tip = repository.refs.get(ref) ?? repository.head().oid;
  if (tip === null) return;
  const [source, bare] = [await openOrigin(repository.commonDir), openRepository(path)];
  try {
    await source.fetch([tip], bare.objects, { signal });
    const boundary = [...repository.shallow].filter((oid) => bare.objects.has(oid));
    if (boundary.length > 0) {
      replaceFileDurable(join(path, "shallow"), `${boundary.join("\n")}\n`, { mode: 0o644 });
    }
    updateRef(bare, { ref, old: null, new: tip, message: commandName("init") });
  } finally {
    source.close();
    bare.close();
  }
}

/** The URL is absolute, because each worktree would resolve a relative one from its own directory. */
function addRemote({ commonDir, config }: Repository, { path, branch }: LocalOrigin): void {
  const lines = [
    '[remote "origin"]',
    `\turl = ${quoteConfig(path)}`,
    `\tfetch = +${HEADS}*:${TRACKING}*`,
  ];
  if (!config.get(`branch.${branch}.merge`)) {
    const merge = `\tmerge = ${quoteConfig(HEADS + branch)}`;
    lines.push(`[branch ${quoteConfig(branch)}]`, "\tremote = origin", merge);
  }
  const file = fs.realpathSync(join(commonDir, "config"));
  withLock(`${file}.lock`, "config", commonDir, () => {
    const old = fs.readFileSync(file);
    const added = Buffer.from(`${old.at(-1) === 0x0a ? "" : "\n"}${lines.join("\n")}\n`);
    replaceFileDurable(file, Buffer.concat([old, added]), { mode: fs.statSync(file).mode & 0o777 });
  });
}

/** For a repository that is named as its own origin. @throws `usage` if nothing could land on `ref` */
export function assertNotCheckedOut(repository: Repository, ref: string): void {
  const { commonDir, refStorage, config } = repository;
  // This setting can allow a push to another worktree's branch.
  const worktrees = config.get("receive.denyCurrentBranch")
    ? [repository.gitDir]
    : userWorktrees(repository);
  if (worktrees.every((gitDir) => readHead(gitDir, commonDir, refStorage).branch !== ref)) return;
  throw new AgentqError(
    "usage",
    `the remote is this repository itself, where ${ref.slice(HEADS.length)} is checked out, ` +
      "so nothing can land on that branch",
    {
      hint: "Worktrees need a separate origin. Leave out --remote. " +
        `If the repository has no remote, ${spell("init")} creates one.`,
    },
  );
}
