/** Opens a local repository. Its configuration and object store are loaded on first use. */
import { join, resolve } from "node:path";
import { AgentqError } from "../../errors.ts";
import { type GitConfig, openConfig } from "../config/config.ts";
import { readConfigFile } from "../config/config-sources.ts";
import { sharedRepositoryMode } from "./shared-repository.ts";
import {
  type ConfigEntry,
  parseBoolean,
  parseConfig,
  parseInteger,
} from "../config/config-file.ts";
import { type Discovered, discoverRepository } from "./discovery.ts";
import { type ObjectStore, openObjectStore } from "../objects/odb.ts";
import { openRefStore, type RefStorage, type RefStore, resolveRef } from "../refs/refs.ts";
import { refStorageAt } from "../refs/ref-storage.ts";
import type { ObjectFormat, Oid } from "../types.ts";
import { formatNamed, SHA1 } from "../objects/object-format.ts";
import { isOid } from "../objects/oid.ts";
import { readText } from "../files.ts";

export interface Head {
  /** The branch HEAD names (`refs/heads/main`); null when HEAD is detached. */
  readonly branch: string | null;
  /** null on an unborn branch. */
  readonly oid: Oid | null;
}

export interface Repository {
  /** This worktree's own git directory (HEAD, index, MERGE_HEAD). */
  readonly gitDir: string;
  /** Shared by all worktrees (objects, refs, config). */
  readonly commonDir: string;
  /** null for a bare repository. */
  readonly workTree: string | null;
  readonly bare: boolean;
  readonly config: GitConfig;
  readonly objects: ObjectStore;
  readonly refs: RefStore;
  readonly refStorage: RefStorage;
  head(): Head;
  /** The boundary commits of a shallow clone. The `shallow` file is read on every access. */
  readonly shallow: ReadonlySet<Oid>;
  /** Closes descriptors; the repository stays usable. */
  close(): void;
}

export interface OpenOptions {
  /**
   * The environment from which GIT_DIR, GIT_WORK_TREE and similar variables are read. It is empty by default. Pass
   * `process.env` only if the user did not name a repository.
   */
  env?: Readonly<Record<string, string | undefined>>;
  /** The repository's location, if `enterRepository` has already found it. Discovery is then skipped. */
  found?: Discovered;
}

/** Extensions that change nothing about how a repository is read. */
const HARMLESS = new Set([
  "noop",
  "noop-v1",
  "preciousobjects",
  "partialclone",
  "worktreeconfig",
  "relativeworktrees",
  "submodulepathconfig",
]);

interface Format {
  readonly objectFormat: ObjectFormat;
  readonly bare: boolean | null;
  readonly workTree: string | null;
  readonly worktreeConfig: boolean;
  readonly promisor: string | null;
  readonly refStorage: RefStorage;
}

function unsupported(commonDir: string, what: string): AgentqError {
  return new AgentqError("repository-unsupported", `${commonDir} ${what}.`, {
    details: { path: commonDir },
  });
}

/** Reads the repository's format from its own config. @throws `repository-unsupported` */
function readFormat(commonDir: string, entries: readonly ConfigEntry[]): Format {
  const last = (key: string) => entries.findLast((entry) => entry.key === key);
  const version = parseInteger(last("core.repositoryformatversion")?.value ?? "0");
  if (version !== 0 && version !== 1) {
    throw unsupported(
      commonDir,
      `has repository format ${last("core.repositoryformatversion")?.value}`,
    );
  }
  for (const { key, value } of entries) {
    if (!key.startsWith("extensions.")) continue;
    const name = key.slice("extensions.".length);
    if (HARMLESS.has(name)) continue;
    const set = `extensions.${name}=${value ?? "true"}`;
    if (name === "objectformat" && formatNamed(value)) continue;
    if (name === "refstorage" && (value === "files" || value === "reftable")) continue;
    // Format 0 predates extensions, so git ignores unknown ones in it.
    if (version === 1 || ["objectformat", "refstorage", "compatobjectformat"].includes(name)) {
      throw unsupported(commonDir, `uses ${set}`);
    }
  }
  return {
    objectFormat: formatNamed(last("extensions.objectformat")?.value ?? null) ?? SHA1,
    bare: last("core.bare") ? parseBoolean(last("core.bare")!.value) ?? null : null,
    workTree: last("core.worktree")?.value ?? null,
    worktreeConfig: parseBoolean(last("extensions.worktreeconfig")?.value ?? "false") ?? false,
    promisor: last("extensions.partialclone")?.value ?? null,
    refStorage: last("extensions.refstorage")?.value === "reftable" ? "reftable" : "files",
  };
}

/**
 * Opens the repository that contains the directory `start`.
 *
 * @example
 * ```ts
 * import { openRepository } from "agentq";
 *
 * const repository = openRepository(".");
 * console.log(repository.head().oid);
 * ```
 * @throws `not-a-repository`, `repository-unsupported`, `config-invalid`
 */
export function openRepository(start: string, options: OpenOptions = {}): Repository {
  const env = options.env ?? {};
  const found = options.found ?? discoverRepository(start, env);
  const { gitDir, commonDir } = found;
  const configPath = join(commonDir, "config");
  const local = parseConfig(readConfigFile(configPath) ?? "", configPath);
  const format = readFormat(commonDir, local);
  // The variable overrides extensions.refStorage, so git would see another HEAD and other branches.
  if (env.GIT_REFERENCE_BACKEND && env.GIT_REFERENCE_BACKEND !== format.refStorage) {
    throw new AgentqError(
      "repository-unsupported",
      `GIT_REFERENCE_BACKEND is ${
        JSON.stringify(env.GIT_REFERENCE_BACKEND)
      }, but agentq reads only the refs that ${commonDir} stores itself.`,
      { hint: "Unset GIT_REFERENCE_BACKEND.", details: { path: commonDir } },
    );
  }
  let { bare, workTree: configured } = format;
  if (format.worktreeConfig) {
    const path = join(gitDir, "config.worktree");
    for (const { key, value } of parseConfig(readConfigFile(path) ?? "", path)) {
      if (key === "core.bare") bare = parseBoolean(value) ?? bare;
      if (key === "core.worktree") configured = value;
    }
  }
  // A linked worktree has a work tree even if the main repository is bare.
  const linked = gitDir !== commonDir;
  const workTree = found.workTree ??
    (linked
      ? found.dotGitParent
      : bare === true
      ? null
      : configured !== null
      ? resolve(gitDir, configured)
      : found.dotGitParent);

  let config: GitConfig | undefined;
  let objects: ObjectStore | undefined;
  const { refStorage } = format;
  const refs = openRefStore({ gitDir, commonDir, refStorage });
  const repository: Repository = {
    gitDir,
    commonDir,
    workTree,
    bare: workTree === null,
    get config() {
      return config ??= openConfig({
        repository: {
          gitDir,
          commonDir,
          workTree,
          worktreeConfig: format.worktreeConfig,
          branch: () => refs.read("HEAD")?.target ?? null,
          local,
        },
        env: process.env,
      });
    },
    get objects() {
      return objects ??= openObjectStore(
        env.GIT_OBJECT_DIRECTORY ? resolve(env.GIT_OBJECT_DIRECTORY) : join(commonDir, "objects"),
        {
          format: format.objectFormat,
          sharedMode: () => sharedRepositoryMode(repository.config),
          promisor: () => format.promisor ?? promisorRemote(repository.config),
          shallow: () => readShallow(commonDir),
          commonDir,
          ...(env.GIT_ALTERNATE_OBJECT_DIRECTORIES
            ? { alternates: env.GIT_ALTERNATE_OBJECT_DIRECTORIES }
            : {}),
        },
      );
    },
    refs,
    refStorage,
    head: () => readHead(gitDir, commonDir, refStorage),
    get shallow() {
      return readShallow(commonDir);
    },
    close: () => objects?.close(),
  };
  return repository;
}

/** Returns the first promisor remote. A filtered clone always has one, but may lack `extensions.partialClone`. */
function promisorRemote(config: GitConfig): string | null {
  const promises = (remote: string) => config.getBoolean(`remote.${remote}.promisor`) === true;
  return config.subsections("remote").find(promises) ?? null;
}

/**
 * Returns a repository's location and configuration without checking its format. It works even if `openRepository`
 * throws `repository-unsupported`.
 * @throws `not-a-repository`, `config-invalid`
 */
export function openConfigOnly(
  start: string,
  options: OpenOptions = {},
): Pick<Repository, "gitDir" | "commonDir" | "workTree" | "config"> {
  const { gitDir, commonDir, workTree, dotGitParent } = discoverRepository(
    start,
    options.env ?? {},
  );
  const config = openConfig({
    repository: {
      gitDir,
      commonDir,
      workTree: workTree ?? dotGitParent,
      worktreeConfig: false,
      branch: () => null,
    },
    env: process.env,
  });
  return { gitDir, commonDir, workTree: workTree ?? dotGitParent, config };
}

/** HEAD of the worktree that has this git directory. @throws `repository-corrupt` */
export function readHead(
  gitDir: string,
  commonDir: string,
  refStorage: RefStorage = refStorageAt(commonDir),
): Head {
  const resolved = resolveRef({ gitDir, commonDir, refStorage }, "HEAD");
  if (!resolved) {
    throw new AgentqError("repository-corrupt", `${gitDir} has no HEAD.`, {
      details: { path: gitDir },
    });
  }
  return { branch: resolved.name === "HEAD" ? null : resolved.name, oid: resolved.oid };
}

/** The boundary commits of a shallow clone. @throws `repository-corrupt` */
function readShallow(commonDir: string): ReadonlySet<Oid> {
  const text = readText(join(commonDir, "shallow"), "latin1") ?? "";
  const oids = text.split("\n").filter((line) => line !== "");
  if (!oids.every(isOid)) {
    throw new AgentqError("repository-corrupt", `${commonDir}/shallow is malformed.`, {
      details: { path: commonDir },
    });
  }
  return new Set(oids);
}

/** Returns true if there is a readable repository at `path` that has the commit. Never throws. */
export function holdsCommit(path: string, commit: Oid): boolean {
  let repository: Repository | null = null;
  try {
    repository = openRepository(path);
    return repository.objects.has(commit);
  } catch {
    return false;
  } finally {
    repository?.close();
  }
}
