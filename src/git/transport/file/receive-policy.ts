/** The checks that git's receive-pack makes before any hook runs: `receive.*` settings and checked-out branches. */
import { existsSync } from "node:fs";
import { isAgentqError } from "../../../errors.ts";
import { parseCommitLinks } from "../../objects/commit.ts";
import type { GitConfig } from "../../config/config.ts";
import { parseBoolean } from "../../config/config-file.ts";
import { type Enumerated, newCommits } from "../../history/enumerate.ts";
import { writePack } from "../../pack/pack-write.ts";
import { readRefUncached, type RefDirectories } from "../../refs/refs.ts";
import type { Repository } from "../../repository/repository.ts";
import type { ObjectReader, Oid, RefUpdate } from "../../types.ts";
import { hiddenRefs } from "./hidden-refs.ts";
import { resolveRef } from "./ref-transaction.ts";
import { namesIn, readText } from "../../files.ts";

export interface Refusal {
  readonly ref: string;
  readonly reason: string;
}

const HIDDEN = [
  ["receive", "the origin hides this ref and rejects pushes to it"],
  ["uploadpack", "the origin hides this ref from readers"],
] as const;

/** The refusal for an update of a ref that is hidden from readers or pushes, or null if there is none. */
export function hiddenUpdate(
  config: GitConfig,
  updates: readonly RefUpdate[],
): Refusal | null {
  for (const [service, reason] of HIDDEN) {
    const hidden = hiddenRefs(config, service);
    for (const { ref } of updates) {
      const setting = hidden(ref);
      if (setting !== null) return { ref, reason: `${reason} (${setting})` };
    }
  }
  return null;
}

type Place = RefDirectories & Pick<Repository, "bare">;

/**
 * The first update that the origin's settings refuse, or null. `objects` reads both the clone and the origin.
 * @throws `config-invalid` if a setting that it needs is invalid
 */
export function refusedByPolicy(
  origin: Place,
  config: GitConfig,
  updates: readonly RefUpdate[],
  objects: ObjectReader,
): Refusal | null {
  const proc = config.getAll("receive.procReceiveRefs");
  const noFastForwards = config.getBoolean("receive.denyNonFastForwards") ?? false;
  let checkedOut: Map<string, string> | undefined;
  for (const { ref, old, new: oid } of updates) {
    if (proc.some((rule) => procCovers(rule, ref))) {
      return { ref, reason: "receive.procReceiveRefs hands this ref to a proc-receive hook" };
    }
    const target = resolveRef(origin.commonDir, ref).chain.at(-1)!;
    if (!target.startsWith("refs/heads/")) continue;
    if (objects.stat(oid).type !== "commit") {
      return { ref, reason: "a branch can only hold a commit" };
    }
    checkedOut ??= checkedOutBranches(origin, config);
    const where = checkedOut.get(target);
    if (where !== undefined) {
      const reason = currentBranchRefusal(config, where);
      if (reason) return { ref, reason };
    }
    if (noFastForwards && old !== null && !contains(objects, oid, old)) {
      return { ref, reason: "not a fast-forward, and receive.denyNonFastForwards is set" };
    }
  }
  return null;
}

/** Checks the pack's network size against `receive.maxInputSize`. Null if it fits. */
export function tooLarge(
  config: GitConfig,
  objects: ObjectReader,
  list: readonly Enumerated[],
): string | null {
  // As in git, 0 means no limit, and a negative limit rejects every pack.
  const limit = config.getInteger("receive.maxInputSize") ?? 0;
  if (limit === 0 || list.length === 0) return null;
  let size = 0;
  for (const chunk of writePack(objects, list, { thin: true })) {
    if ((size += chunk.length) > limit) {
      return `the pack is larger than ${limit} bytes, the limit set by the origin's receive.maxInputSize`;
    }
  }
  return null;
}

/** Whether a `receive.procReceiveRefs` rule, `[adm!]:prefix` or `prefix`, matches `ref`. The flag `!` negates it. */
function procCovers(rule: string, ref: string): boolean {
  const colon = rule.indexOf(":");
  const flags = colon < 0 ? "" : rule.slice(0, colon);
  const prefix = rule.slice(colon + 1).replace(/\/+$/, "");
  const matches = ref === prefix || ref.startsWith(`${prefix}/`);
  return flags.includes("!") ? !matches : matches;
}

/** Branches that a work tree of the origin has checked out, with that work tree's git directory. */
function checkedOutBranches(origin: Place, config: GitConfig): Map<string, string> {
  const found = new Map<string, string>();
  const note = (gitDir: string) => {
    try {
      const head = readRefUncached({ ...origin, gitDir }, "HEAD");
      if (head?.target) found.set(head.target, gitDir);
      else for (const branch of returnBranches(gitDir)) found.set(branch, gitDir);
    } catch (error) {
      if (!isAgentqError(error, "repository-corrupt")) throw error;
    }
  };
  const linked = `${origin.commonDir}/worktrees`;
  for (const name of namesIn(linked)) note(`${linked}/${name}`);
  // As in git, a git directory has a work tree if its settings say so. A linked worktree does not imply that
  // its main repository has one.
  const main = origin.gitDir === origin.commonDir && !origin.bare;
  if (main || config.getBoolean("core.bare") === false) note(origin.commonDir);
  return found;
}

/** The branches that a rebase or bisection in a detached work tree returns to. Git treats them as checked out. */
function returnBranches(gitDir: string): string[] {
  const line = (name: string) => readText(`${gitDir}/${name}`)?.replace(/\n[^]*$/, "") ?? null;
  const applies = existsSync(`${gitDir}/rebase-apply`);
  const rebased = !applies
    ? line("rebase-merge/head-name")
    : existsSync(`${gitDir}/rebase-apply/applying`)
    ? null
    : line("rebase-apply/head-name");
  const bisected = existsSync(`${gitDir}/BISECT_LOG`) ? line("BISECT_START") : null;
  return [rebased, bisected].filter((name) => name !== null && name !== "")
    .map((name) => name!.startsWith("refs/") ? name! : `refs/heads/${name}`);
}

/** How to treat a push to a checked-out branch (`receive.denyCurrentBranch`). */
function denyCurrentBranch(config: GitConfig): "refuse" | "ignore" | "updateInstead" {
  const value = config.entries().findLast(({ key }) => key === "receive.denycurrentbranch")?.value;
  const word = value?.toLowerCase();
  if (word === "updateinstead") return "updateInstead";
  if (word === "ignore" || word === "warn") return "ignore";
  // A key without `=` means true. Both true and an unset key mean "refuse".
  return value !== undefined && parseBoolean(value) === false ? "ignore" : "refuse";
}

function currentBranchRefusal(config: GitConfig, where: string): string | null {
  switch (denyCurrentBranch(config)) {
    case "ignore":
      return null;
    case "updateInstead":
      return `it is checked out in ${where}, and agentq can't update a work tree of the origin ` +
        "(receive.denyCurrentBranch=updateInstead)";
    case "refuse":
      return `it is checked out in ${where} (receive.denyCurrentBranch)`;
  }
}

/** Whether `ancestor` is reachable from `descendant`. */
function contains(objects: ObjectReader, descendant: Oid, ancestor: Oid): boolean {
  if (descendant === ancestor) return true;
  if (objects.stat(ancestor).type !== "commit") return false;
  // A walk by date nearly always finds it quickly. The full walk runs only before a refusal.
  if (newCommits(objects, [ancestor], [descendant]).commits.length === 0) return true;
  const seen = new Set<Oid>();
  const waiting = [descendant];
  for (let oid = waiting.pop(); oid !== undefined; oid = waiting.pop()) {
    for (const parent of parseCommitLinks(objects.read(oid).data, oid).parents) {
      if (parent === ancestor) return true;
      if (seen.has(parent) || !objects.has(parent)) continue;
      seen.add(parent);
      waiting.push(parent);
    }
  }
  return false;
}
