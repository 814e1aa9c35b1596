/** Reads and writes the files that tell git that a merge is in progress, in the format of `git merge`. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { ioError, writingTo } from "../../platform/fs/durable.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import type { GitConfig } from "../config/config.ts";
import { updateRef } from "../refs/ref-update.ts";
import type { Repository } from "../repository/repository.ts";
import type { Oid } from "../types.ts";
import { compileWildmatch } from "../paths/wildmatch.ts";
import { OID_PATTERN } from "../objects/object-format.ts";
import { readIfPresent, writeAndSync } from "../files.ts";

const ADOPTED = "agentq-adopted";
const REGENERATING = "agentq-regenerating";

export interface MergeState {
  /** The commit at HEAD, which does not move. */
  readonly ours: Oid;
  readonly theirs: Oid;
  /** The merged tree, including conflict markers. */
  readonly tree: Oid;
  /** The proposed message, without the list of conflicts. */
  readonly message: string;
  /** Unmerged paths (byte strings). */
  readonly conflicts: readonly string[];
  /** False if there are conflicts, even ones with no unmerged path (a directory renamed to two places). */
  readonly clean?: boolean;
  /** The files that were there before the merge, untracked. */
  readonly adopted?: readonly string[] | undefined;
}

/** Writes MERGE_HEAD last, because git ignores ORIG_HEAD, AUTO_MERGE and MERGE_MSG as merge state without it. */
export function writeMergeState(repository: Repository, state: MergeState): void {
  const { gitDir, config } = repository;
  writeRootRef(repository, "ORIG_HEAD", state.ours);
  writeRootRef(repository, "AUTO_MERGE", state.tree);
  writeSynced(join(gitDir, "MERGE_MSG"), mergeMessage(config, state));
  writeSynced(join(gitDir, "MERGE_MODE"), "");
  const record = join(gitDir, ADOPTED);
  if (state.adopted) writeSynced(record, [state.theirs, ...state.adopted].join("\0"));
  else writingTo(record, () => fs.rmSync(record, { force: true }));
  writeSynced(join(gitDir, "MERGE_HEAD"), state.theirs + "\n");
}

/** Sets or deletes a ref beside HEAD. Unlike MERGE_HEAD, these are not files in a reftable repository. */
export function writeRootRef(
  repository: Repository,
  ref: "ORIG_HEAD" | "AUTO_MERGE",
  oid: Oid | null,
): void {
  const path = join(repository.gitDir, ref);
  if (repository.refStorage === "reftable") updateRef(repository, { ref, new: oid, noDeref: true });
  else if (oid === null) writingTo(path, () => fs.rmSync(path, { force: true }));
  else writeSynced(path, `${oid}\n`);
}

/** The commits being merged into HEAD; none when no merge is in progress. */
export function readMergeHeads(gitDir: string): Oid[] {
  return readStateFile(gitDir, "MERGE_HEAD").match(new RegExp(`^${OID_PATTERN}$`, "gm")) ?? [];
}

/** The files that the merge in progress has adopted. Git leaves the record behind, so it names its merge. */
export function readAdopted(gitDir: string): string[] {
  const [theirs, ...paths] = readStateFile(gitDir, ADOPTED).split("\0");
  return readMergeHeads(gitDir).includes(theirs!) ? paths : [];
}

/** The proposed message of the merge in progress, without its comment lines. */
export function readMergeMessage(gitDir: string, config: GitConfig): string {
  const comment = commentPrefix(config);
  return readStateFile(gitDir, "MERGE_MSG").split("\n").filter((line) => !line.startsWith(comment))
    .join("\n");
}

/** Records that the conflicted files of the merge with `theirs` are being regenerated. Null removes the record. */
export function setRegenerating({ gitDir }: Repository, theirs: Oid | null): void {
  const path = join(gitDir, REGENERATING);
  if (theirs === null) writingTo(path, () => fs.rmSync(path, { force: true }));
  else writeSynced(path, theirs);
}

/** True if regenerating has begun and not ended. The conflicted files then only look resolved. */
export function isRegenerating({ gitDir }: Repository, theirs: Oid): boolean {
  return readStateFile(gitDir, REGENERATING) === theirs;
}

const readStateFile = (gitDir: string, name: string): string =>
  readIfPresent(join(gitDir, name))?.toString() ?? "";

/** Ends the merge in progress. MERGE_HEAD goes first, because the other files mean nothing without it. */
export function clearMergeState(repository: Repository): void {
  for (const name of ["MERGE_HEAD", "MERGE_MSG", "MERGE_MODE", "MERGE_RR", REGENERATING, ADOPTED]) {
    const path = join(repository.gitDir, name);
    writingTo(path, () => fs.rmSync(path, { force: true }));
  }
  writeRootRef(repository, "AUTO_MERGE", null);
}

/**
 * `Merge remote-tracking branch 'origin/main' into work`. The second half is left out for branches that
 * `merge.suppressDest` matches.
 * @param label the remote-tracking branch; @param head the ref that HEAD points to, or null if it is detached
 */
export function mergeTitle(config: GitConfig, label: string, head: string | null): string {
  const into = head === null ? "HEAD" : head.replace(/^refs\/heads\//, "");
  let patterns = ["main", "master"];
  const configured = config.getAll("merge.suppressDest");
  if (configured.length > 0) patterns = configured.slice(configured.lastIndexOf("") + 1);
  const name = byteString(into);
  const suppressed = patterns.some((pattern) => compileWildmatch(byteString(pattern))(name));
  return `Merge remote-tracking branch '${label}'${suppressed ? "" : ` into ${into}`}`;
}

/**
 * Returns the message followed by git's list of conflicts, commented out as the clone's configuration asks. The text is
 * UTF-8, and paths keep their raw bytes.
 */
export function mergeMessage(
  config: GitConfig,
  state: Pick<MergeState, "message" | "conflicts" | "clean">,
): Buffer {
  let text = state.message.replace(/\n*$/, "\n");
  if (state.clean ?? state.conflicts.length === 0) return Buffer.from(text);
  const char = commentPrefix(config);
  text += "\n";
  if (config.get("commit.cleanup") === "scissors") {
    text += `${char} ------------------------ >8 ------------------------\n` +
      `${char} The commit message ends at the scissors line, so keep that line as it is.\n${char}\n`;
  }
  text += `${char} Conflicts:\n`;
  // A path may contain newlines. Comment out every line, so that none becomes part of the message.
  const names = state.conflicts.flatMap((path) => `\t${path}`.split("\n")).map((line) =>
    `${byteString(char)}${line === "" || line.startsWith("\t") ? "" : " "}${line}\n`
  );
  return Buffer.concat([Buffer.from(text), Buffer.from(names.join(""), "latin1")]);
}

/** The prefix of comment lines. Its length is not checked: a git that allows only one character checks that. */
function commentPrefix(config: GitConfig): string {
  const configured = config.get("core.commentString") ?? config.get("core.commentChar") ?? "";
  return configured === "" || configured === "auto" || configured.includes("\n") ? "#" : configured;
}

/** Replaces a file atomically. The content is synced before the rename. */
export function writeSynced(path: string, content: string | Uint8Array): void {
  const temp = `${path}.agentq-new`;
  try {
    writeAndSync(temp, content);
    fs.renameSync(temp, path);
  } catch (error) {
    throw ioError("write", path, error);
  }
}
