/** Checks a push against the origin's refs, objects and settings before anything is written. */
import process from "node:process";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { parseCommitLinks } from "../../objects/commit.ts";
import { type GitConfig, openConfig } from "../../config/config.ts";
import { parseConfig } from "../../config/config-file.ts";
import { type Env, readConfigFile } from "../../config/config-sources.ts";
import { enumerate, type Enumerated } from "../../history/enumerate.ts";
import { withoutMoved } from "../../history/moved-objects.ts";
import { refuseUnsendable } from "../../objects/missing-blobs.ts";
import { refusedByFsck } from "../../fsck/check.ts";
import { isOid } from "../../objects/oid.ts";
import { refuseForeignOrigin } from "../../repository/ownership.ts";
import { checkRefName } from "../../refs/ref-name.ts";
import { listRefs } from "../../refs/refs.ts";
import type { Repository } from "../../repository/repository.ts";
import type { ObjectReader, Oid, PushOptions, RefUpdate } from "../../types.ts";
import type { HeldRepository } from "./hold.ts";
import { hiddenUpdate, refusedByPolicy, tooLarge } from "./receive-policy.ts";
import { movedRefs } from "./ref-transaction.ts";
import { isEmptyTree, isZeroOid } from "../../objects/object-format.ts";

export type Vetted =
  | { readonly status: "lost"; readonly refs: readonly string[] }
  /** `culprit` is the refused ref. If it is absent, all refs are refused. */
  | { readonly status: "refused"; readonly reason: string; readonly culprit?: string }
  | {
    readonly status: "sound";
    /** The origin's current configuration. */
    readonly config: GitConfig;
    /** The objects that the origin lacks, in pack order. */
    readonly list: readonly Enumerated[];
    /** Reads objects from both the clone and the origin. */
    readonly objects: ObjectReader;
  };

/** @throws `repository-foreign`, `object-missing`, `config-invalid` */
export function vetPush(
  origin: Repository,
  held: HeldRepository,
  updates: readonly RefUpdate[],
  from: ObjectReader,
  options: Pick<PushOptions, "remoteHas" | "partial" | "dryRun">,
): Vetted {
  // Reread the configuration for every push, so that a long-running lander sees changes.
  const pushers = currentConfig(origin, held, process.env);
  const { workTree, gitDir, bare, commonDir } = origin;
  refuseForeignOrigin({ workTree, gitDir, commonDir, config: pushers }, process.env);
  // As in git, the pusher's `git -c` settings do not apply to the origin, where they could disable hooks and policies.
  const config = pushers.entries().at(-1)?.level === "command"
    ? currentConfig(origin, held, {
      ...process.env,
      GIT_CONFIG_COUNT: "",
      GIT_CONFIG_PARAMETERS: "",
    })
    : pushers;
  const objects = union(from, origin.objects);
  // Check this before reporting a lost race: a push to a hidden ref could never win.
  const hidden = hiddenUpdate(config, updates);
  if (hidden) return { status: "refused", reason: hidden.reason, culprit: hidden.ref };
  const moved = options.dryRun ? [] : movedRefs(held.commonDir, updates);
  if (moved.length > 0) return { status: "lost", refs: moved };
  const policy = refusedByPolicy({ ...held, bare }, config, updates, objects);
  if (policy) return { status: "refused", reason: policy.reason, culprit: policy.ref };

  const list = newObjects(origin, held, objects, updates, options);
  if (options.partial) refuseUnsendable(list, objects);
  // Read the origin's objects first, as git does. The clone might have to fetch them.
  const checked = union(origin.objects, from);
  const bad = refusedByFsck({ config, gitDir, objects: checked, list }) ??
    tooLarge(config, objects, list);
  return bad ? { status: "refused", reason: bad } : { status: "sound", config, list, objects };
}

/** @throws `internal`, `ref-name-invalid` */
export function checkUpdates(updates: readonly RefUpdate[]): void {
  const names = new Set<string>();
  for (const { ref, old, new: oid } of updates) {
    checkRefName(ref);
    if (names.has(ref)) throw new AgentqError("internal", `A push names ${ref} twice.`);
    names.add(ref);
    if (!isOid(oid) || isZeroOid(oid) || (old !== null && !isOid(old))) {
      throw new AgentqError("internal", `A push of ${ref} has a malformed id.`);
    }
  }
}

function currentConfig(origin: Repository, held: HeldRepository, env: Env): GitConfig {
  const { gitDir, commonDir } = origin;
  const path = `${commonDir}/config`;
  const local = parseConfig(readConfigFile(`${held.commonDir}/config`) ?? "", path);
  const worktreeConfig = origin.config.getBoolean("extensions.worktreeConfig") ?? false;
  const branch = () => origin.refs.read("HEAD")?.target ?? null;
  return openConfig({ repository: { gitDir, commonDir, worktreeConfig, branch, local }, env });
}

/** The objects that the origin lacks. Both repositories are read, so the clone may be shallow or partial. */
function newObjects(
  origin: Repository,
  held: HeldRepository,
  both: ObjectReader,
  updates: readonly RefUpdate[],
  options: Pick<PushOptions, "remoteHas">,
): Enumerated[] {
  const claimed = options.remoteHas ?? listRefs(held, ["refs/heads/"]).map(({ oid }) => oid);
  const olds = updates.flatMap(({ old }) => old ?? []);
  const haves = [...new Set([...claimed, ...olds])].filter((oid) => origin.objects.has(oid));
  // A shallow origin lacks part of its branches' history.
  const receiver = origin.shallow.size > 0 ? origin.objects : undefined;
  const wants = updates.map((update) => update.new);
  const list = [...enumerate(both, wants, haves, receiver)];
  const queued = queuedBefore(origin.objects, olds, list);
  return withoutMoved(
    both,
    queued.length === 0 ? list : [...enumerate(both, wants, [...haves, ...queued], receiver)],
  );
}

/** How many chain entries are searched for a commit that was pushed before. */
const MAX_ENTRIES = 4096;

/**
 * The commits in `list` that are parents of earlier entries of the chains at `heads`. It is not enough that the origin
 * has a commit: only a reachable commit is known to be complete and safe from `git gc`.
 */
function queuedBefore(
  origin: ObjectReader,
  heads: readonly Oid[],
  list: readonly Enumerated[],
): Oid[] {
  const there = new Set(
    list.filter(({ type, oid }) => type === "commit" && origin.has(oid)).map(({ oid }) => oid),
  );
  const found: Oid[] = [];
  const newest = [...there].at(-1);
  for (const head of newest === undefined ? [] : heads) {
    let at: Oid | undefined = head;
    for (let left = MAX_ENTRIES; left > 0 && at !== undefined && origin.has(at); left--) {
      const { type, data } = origin.read(at);
      if (type !== "commit") break;
      const { tree, parents } = parseCommitLinks(data, at);
      if (!isEmptyTree(tree)) break;
      found.push(...parents.filter((oid) => there.has(oid)));
      if (parents.includes(newest!)) return found;
      at = parents[0];
    }
  }
  return found;
}

function union(first: ObjectReader, second: ObjectReader): ObjectReader {
  const either = <T>(read: (reader: ObjectReader) => T): T => {
    try {
      return read(first);
    } catch (error) {
      if (!isAgentqError(error, "object-missing")) throw error;
      try {
        return read(second);
      } catch (again) {
        throw isAgentqError(again, "object-missing") ? error : again;
      }
    }
  };
  return {
    format: first.format ?? second.format,
    read: (oid) => either((reader) => reader.read(oid)),
    stat: (oid) => either((reader) => reader.stat(oid)),
    has: (oid) => first.has(oid) || second.has(oid),
  };
}
