/**
 * An origin on this machine's file system, read and written without git. Start here for this folder: push.ts
 * follows git's receive-pack, and ref-transaction.ts moves the refs.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { AgentqError, isAgentqError, orElse } from "../../../errors.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { enterRepository } from "../../repository/discovery.ts";
import { refInputs, repositoryInputs } from "../../repository/inputs.ts";
import { leavesForeignFiles } from "../../repository/ownership.ts";
import type { ObjectStore } from "../../objects/odb.ts";
import { listRefs } from "../../refs/refs.ts";
import { openRepository, readHead, type Repository } from "../../repository/repository.ts";
import type { FetchOptions, FetchTarget, ObjectReader, Oid, Origin } from "../../types.ts";
import { hiddenRefs } from "./hidden-refs.ts";
import { displaced, holdRepository, identityOf, isSame, type Place } from "./hold.ts";
import { hooksDirectory, ignoredHooks } from "./hook-files.ts";
import { enumerate, type Enumerated } from "../../history/enumerate.ts";
import { fetchedList } from "../../refs/fetched-list.ts";
import { storePack } from "../../pack/pack-store.ts";
import { tidyPacks } from "../../pack/pack-tidy.ts";
import { assertSameFormat, formatIn, formatOf } from "../../objects/object-format.ts";

/**
 * Opens the repository at `path`.
 * @param url the origin's name in messages
 * @param localHaves commits whose whole history the clone has
 * @param note receives, once, each warning that git would print during a push
 * @throws `origin-not-found`, `repository-unsupported`
 */
export function openFileOrigin(
  path: string,
  url: string,
  localHaves: () => readonly Oid[],
  note?: (text: string) => void,
): Origin {
  let opened = openAt(path, url);
  let noted = false;

  /** The repository that is at the path now. It may have been replaced. */
  function current(): Opened {
    const { repository, place } = opened;
    const now = identityOf(repository, place.path);
    if (isSame(now, place.identity) && now.born === place.identity.born) return opened;
    let next: Opened;
    try {
      next = openAt(path, url);
    } catch (error) {
      if (!isAgentqError(error, "origin-not-found")) throw error;
      throw displaced(url, repository.gitDir, error);
    }
    repository.close();
    return opened = next;
  }

  /** Maps an error to `origin-unreachable` if the directory was unmounted, moved or replaced. It may come back. */
  function gone(error: unknown): unknown {
    if (isAgentqError(error, "origin-unreachable")) return error;
    const { repository, place } = opened;
    return isSame(identityOf(repository, place.path), place.identity)
      ? error
      : displaced(url, repository.gitDir, error);
  }

  /** Queries the object store. A missing object counts only if the store still belongs to the origin. */
  function ask<T>(question: (store: ObjectStore) => T): T {
    try {
      return question(opened.repository.objects);
    } catch (error) {
      throw isAgentqError(error, "object-missing") ? gone(error) : error;
    }
  }

  const objects: ObjectReader & Pick<ObjectStore, "commitInfo"> = {
    get format() {
      return opened.repository.objects.format;
    },
    read: (oid) => ask((store) => store.read(oid)),
    stat: (oid) => ask((store) => store.stat(oid)),
    commitInfo: (oid) => ask((store) => store.commitInfo(oid)),
    has: (oid) => opened.repository.objects.has(oid),
  };

  /** Runs synchronous work as a promise, and maps its errors with `gone`. */
  function attempt<T>(work: () => T): Promise<T> {
    return new Promise<T>((settle) => settle(work())).catch((error) => {
      throw gone(error);
    });
  }

  return {
    kind: "file",
    directory: opened.repository.commonDir,
    url,
    refs(prefixes, signal) {
      return attempt(() => {
        throwIfAborted(signal);
        const { repository, place } = current();
        const hidden = hiddenRefs(repository.config, "uploadpack");
        const refs = new Map<string, Oid>();
        // A briefly missing directory would appear to have no refs.
        const held = holdRepository(repository, place);
        try {
          const broken = new Set<string>();
          for (const { name, oid } of listRefs(held, prefixes, broken)) {
            if (hidden(name) === null) refs.set(name, oid);
          }
          // List broken refs with the zero id, as git's server does.
          for (const name of broken) {
            if (hidden(name) === null) refs.set(name, repository.objects.format.zero);
          }
          const head = readHead(held.gitDir, held.commonDir, held.refStorage).branch;
          held.check();
          return { refs, head };
        } catch (error) {
          throw held.named(error);
        } finally {
          held.close();
        }
      });
    },
    objectFormat: () => attempt(() => formatIn(objects)),
    inputs(prefixes) {
      const { repository, looked } = opened;
      const found = repositoryInputs(repository, repository.gitDir);
      const refs = refInputs(repository, prefixes);
      if (looked.slice(0, -1).some((at) => existsSync(at))) return null;
      if (found === null || refs === null) return null;
      return [
        ...looked.map((at) => ["place", at] as const),
        // A `.git` file can be rewritten in place to point elsewhere, so its content is an input too.
        ["text", looked.at(-1)!],
        ...found,
        ...refs,
      ];
    },
    remark() {
      const { repository } = opened;
      const ignored = ignoredHooksWarning(repository, url);
      if (ignored !== null) return ignored;
      if (!leavesForeignFiles(repository)) return null;
      return {
        message:
          `files pushed to ${url} by this user will not belong to its owner, who may be unable to change them`,
        hint: "Push as its owner, or run `git config core.sharedRepository group` in the origin.",
      };
    },
    async sync(ref) {
      const { syncRef } = await import("./unsynced.ts");
      syncRef(opened.repository.commonDir, ref);
    },
    async tidy(refs) {
      const { removeDeadLocks } = await import("./left-locks.ts");
      removeDeadLocks(opened.repository, refs);
    },
    async leftLocks(refs, signal) {
      const { leftLocks } = await import("./left-locks.ts");
      return await leftLocks(opened.repository.commonDir, refs, signal ? { signal } : {});
    },
    readCommits(oids, signal) {
      return attempt(() => {
        throwIfAborted(signal);
        const found = new Map<Oid, Uint8Array>();
        for (const oid of oids) {
          const object = orElse(null, () => objects.read(oid), "object-missing");
          if (object?.type === "commit") found.set(oid, object.data);
        }
        return found;
      });
    },
    shallow: () => attempt(() => [...opened.repository.shallow]),
    objects: (): ObjectReader => objects,
    fetch: (wants, into, options = {}) =>
      attempt(() => {
        const { shallow } = current().repository;
        assertSameFormat(formatIn(into), formatIn(objects), url);
        const haves = [...(options.haves ?? []), ...localHaves()];
        copyObjects(objects, wants, into, { ...options, haves, shallow });
      }),
    async push(updates, from, options = {}) {
      const { pushToFile } = await import("./push.ts");
      const { repository, place } = current();
      for (const update of updates) assertSameFormat(formatOf(update.new), formatIn(objects), url);
      if (!noted) {
        noted = true;
        const ignored = note && ignoredHooksWarning(repository, url);
        if (ignored) note(ignored.message);
      }
      return await pushToFile(repository, place, updates, from, options).catch((error) => {
        throw gone(error);
      });
    },
    closeFiles: () => opened.repository.close(),
    close: () => opened.repository.close(),
  };
}

/** The warning about hooks that are not executable. Null if there are none or `advice.ignoredHook` is off. */
function ignoredHooksWarning(
  { gitDir, commonDir, config }: Repository,
  url: string,
): { message: string; hint: string } | null {
  if (config.getBoolean("advice.ignoredHook") === false) return null;
  const hooksDir = hooksDirectory(gitDir, commonDir, config.getPath("core.hooksPath"));
  const names = ignoredHooks({ gitDir, hooksDir });
  if (names.length === 0) return null;
  return {
    message: `hooks of ${url} are ignored, since they are not executable: ${names.join(", ")}`,
    hint: `Run chmod +x on them in ${hooksDir}, or delete them.`,
  };
}

interface Opened {
  readonly repository: Repository;
  readonly place: Place;
  /** The paths that were tried. The last is the repository. */
  readonly looked: readonly string[];
}

/** Opens the repository at `path`. @throws `origin-not-found` */
function openAt(path: string, url: string): Opened {
  const missing = (why: string, cause?: AgentqError) =>
    new AgentqError("origin-not-found", `There is no repository at ${url}${why}`, {
      cause,
      hint: "Check the remote's url, and whether the directory is mounted here.",
      details: { ...cause?.details, path: resolve(path) },
    });
  try {
    const { found, looked } = enterRepository(path);
    if (found === null) throw missing(".");
    const repository = openRepository(path, { found });
    const last = looked.at(-1)!;
    return {
      repository,
      place: { url, path: last, identity: identityOf(repository, last) },
      looked,
    };
  } catch (error) {
    if (!isAgentqError(error, "not-a-repository")) throw error;
    throw missing(`: ${error.message}`, error);
  }
}

/** Copies `wants` and all they reach into `into`, as one pack that is durable on return. */
function copyObjects(
  origin: ObjectReader,
  wants: readonly Oid[],
  into: FetchTarget,
  options: FetchOptions & { readonly shallow?: ReadonlySet<Oid> },
): void {
  throwIfAborted(options.signal);
  for (const oid of wants) {
    if (!origin.has(oid)) {
      throw new AgentqError("object-missing", `The origin does not have ${oid}.`, {
        details: { oid, absent: oid },
      });
    }
  }
  function copy(known: readonly Oid[]): void {
    const haves = known.filter((oid) => into.has(oid));
    const missing: Enumerated[] = [];
    for (const item of enumerate(origin, wants, haves, into, options.shallow)) {
      if (!into.has(item.oid)) missing.push(item);
    }
    throwIfAborted(options.signal);
    const promisor = into.isPartial === true;
    if (storePack(into.packDirectory, origin, missing, { promisor }) === null) return;
    tidyPacks(into.packDirectory, 0, into.format);
    into.refresh();
  }
  const { haves = [] } = options;
  const record = into.fetched ?? fetchedList(into);
  copy([...haves, ...record.list().filter((oid) => !wants.includes(oid))]);
  // The recorded commits may be unreferenced, so `git gc` may have pruned their history. Retry without them.
  if (!wants.every((oid) => into.has(oid))) copy(haves);
  record.add(wants.filter((oid) => into.has(oid) && into.stat(oid).type === "commit"), []);
}
