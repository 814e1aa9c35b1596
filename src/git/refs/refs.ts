/**
 * Reads refs in the files format. Loose files are read before `packed-refs`, so a ref that git is packing
 * at the same time is never missed. reftable/ handles the reftable format.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, dirname } from "node:path";
import { AgentqError } from "../../errors.ts";
import { type PackedRefs, withPackedRefs } from "./packed-refs.ts";
import { checkRefName, isPerWorktreeRef, isPseudoRef, isRefName } from "./ref-name.ts";
import { isInTable, listTableRefs, readTableRef, stackOf } from "./reftable/read.ts";
import type { Oid } from "../types.ts";
import { OID_PATTERN } from "../objects/object-format.ts";
import { cannot, codeOf, isMissing } from "../files.ts";

const DIRECT_REF = new RegExp(String.raw`^(${OID_PATTERN})(?:\s|$)`, "i");

/** The git directory and the common directory. They differ only in a linked worktree. */
export interface RefDirectories {
  readonly gitDir: string;
  readonly commonDir: string;
  /** Defaults to `files`. */
  readonly refStorage?: RefStorage;
}

export type RefStorage = "files" | "reftable";

/** What a ref holds: an object id, or the name of another ref. */
export type RefValue =
  | { readonly oid: Oid; readonly target?: undefined }
  | { readonly target: string; readonly oid?: undefined };

export interface ResolvedRef {
  /** The ref at the end of the symbolic chain. */
  readonly name: string;
  /** null when that ref does not exist yet (an unborn branch). */
  readonly oid: Oid | null;
}

export interface Ref {
  readonly name: string;
  readonly oid: Oid;
}

/** The maximum length of a chain of symbolic refs, the same as git's. */
const MAX_SYMBOLIC = 5;

/** The file of a ref: in the worktree's own directory or in the common one. @throws `ref-name-invalid` */
export function refPath(dirs: RefDirectories, name: string): string {
  if (!isPseudoRef(name)) checkRefName(name);
  return `${isPerWorktreeRef(name) ? dirs.gitDir : dirs.commonDir}/${name}`;
}

/** Where a ref's new value is written before it is renamed into place. */
export const pendingValue = (path: string): string =>
  `${dirname(path)}/.${basename(path)}.agentq.lock`;

/** Reads one loose ref; null when there is no such file. @throws `repository-corrupt`, `io-error` */
function readLooseRef(dirs: RefDirectories, name: string): RefValue | null {
  const path = refPath(dirs, name);
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (cause) {
    // EISDIR occurs when reading `refs/heads/a` while `refs/heads/a/b` exists.
    if (isMissing(cause) || codeOf(cause) === "EISDIR") {
      return name === "HEAD" ? linkedHead(path) : null;
    }
    throw cannot(`read the ref ${name}`, cause, { ref: name, path });
  }
  const symbolic = /^ref:[ \t\n]*(.*?)\s*$/s.exec(text);
  if (symbolic) {
    const target = symbolic[1]!;
    if (!isRefName(target) || !target.startsWith("refs/")) throw brokenRef(name, path);
    return { target };
  }
  const oid = DIRECT_REF.exec(text)?.[1]?.toLowerCase();
  if (oid === undefined) throw brokenRef(name, path);
  if (name === "HEAD") return linkedHead(path) ?? { oid };
  return { oid };
}

/** Reads a HEAD that is a symbolic link, as old versions of git wrote it. Returns null for a regular file. */
function linkedHead(path: string): RefValue | null {
  try {
    const target = readlinkSync(path);
    return target.startsWith("refs/") && isRefName(target) ? { target } : null;
  } catch {
    return null;
  }
}

function notUtf8(name: string, target: string): AgentqError {
  return new AgentqError(
    "path-not-representable",
    `${name} leads to ${JSON.stringify(target)}, a name that is not UTF-8.`,
    { hint: "Rename the branch (git branch -m NEW), or leave it (git switch --detach)." },
  );
}

function brokenRef(name: string, path: string): AgentqError {
  return new AgentqError("repository-corrupt", `The ref ${name} is broken (${path}).`, {
    hint: "Restore the ref from its reflog, or from a dangling commit that git fsck lists.",
    details: { ref: name, path },
  });
}

/** Reads a ref's current value from disk, as is required under its lock. Returns null if it does not exist. */
export function readRefUncached(dirs: RefDirectories, name: string): RefValue | null {
  if (isInTable(dirs, name)) {
    const value = readTableRef(dirs, isPseudoRef(name) ? name : checkRefName(name));
    const target = value?.target;
    if (target === undefined || isRefName(target) && target.startsWith("refs/")) return value;
    throw brokenRef(name, stackOf(dirs, name));
  }
  const loose = readLooseRef(dirs, name);
  if (loose || isPerWorktreeRef(name)) return loose;
  const packed = withPackedRefs(dirs.commonDir, (refs) => refs.get(name));
  return packed && { oid: packed.oid };
}

/** Follows symbolic refs to the end. null when `name` itself does not exist. */
export function resolveRef(dirs: RefDirectories, name: string): ResolvedRef | null {
  let current = name;
  for (let depth = 0; depth <= MAX_SYMBOLIC; depth++) {
    const value = readRefUncached(dirs, current);
    if (value === null) return depth === 0 ? null : { name: current, oid: null };
    if (value.oid !== undefined) return { name: current, oid: value.oid };
    // The target was not valid UTF-8. After lossy decoding, it could name a different ref.
    if (value.target.includes("\ufffd")) throw notUtf8(current, value.target);
    current = value.target;
  }
  throw new AgentqError(
    "repository-corrupt",
    `The ref ${name} leads through too many symbolic refs.`,
    {
      details: { ref: name },
    },
  );
}

/** Yields the names of the loose refs below `directory` (which ends in `/`) that start with `prefix`. */
function* looseNames(dirs: RefDirectories, directory: string, prefix: string): Generator<string> {
  const base = `${isPerWorktreeRef(directory + "x") ? dirs.gitDir : dirs.commonDir}/${directory}`;
  let entries;
  try {
    entries = readdirSync(base, { withFileTypes: true });
  } catch (cause) {
    if (isMissing(cause)) return;
    throw cannot(`list ${base}`, cause, { path: base });
  }
  for (const entry of entries) {
    const name = directory + entry.name;
    if (entry.isDirectory()) {
      const inner = name + "/";
      if (inner.startsWith(prefix) || prefix.startsWith(inner)) {
        yield* looseNames(dirs, inner, prefix);
      }
    } else if (name.startsWith(prefix) && isRefName(name)) yield name;
  }
  // A linked worktree has its own refs/bisect, refs/worktree and refs/rewritten in addition to the shared refs.
  if (directory === "refs/" && dirs.gitDir !== dirs.commonDir) {
    for (const own of ["refs/bisect/", "refs/worktree/", "refs/rewritten/"]) {
      if (own.startsWith(prefix) || prefix.startsWith(own)) yield* looseNames(dirs, own, prefix);
    }
  }
}

/**
 * Lists the refs whose full names start with one of `prefixes` (all under `refs/`), sorted by name. Symbolic refs are
 * resolved. Broken refs are omitted, as in git, although reading one by name throws.
 * @param broken receives the names of the broken refs
 */
export function listRefs(
  dirs: RefDirectories,
  prefixes: readonly string[],
  broken = new Set<string>(),
): Ref[] {
  const { found, symbolic } = dirs.refStorage === "reftable"
    ? listInTables(dirs, prefixes)
    : listInFiles(dirs, prefixes, broken);
  for (const name of symbolic) {
    const oid = unlessBroken(() => resolveRef(dirs, name))?.oid;
    if (oid) found.set(name, oid);
    else found.delete(name);
  }
  return [...found].map(([name, oid]) => ({ name, oid }))
    .sort((a, b) => a.name < b.name ? -1 : a.name > b.name ? 1 : 0);
}

interface Listing {
  readonly found: Map<string, Oid>;
  /** The names of the symbolic refs. */
  readonly symbolic: string[];
}

function listInTables(dirs: RefDirectories, prefixes: readonly string[]): Listing {
  const found = new Map<string, Oid>();
  const symbolic: string[] = [];
  for (const { name, value } of listTableRefs(dirs, prefixes)) {
    if (!name.startsWith("refs/") || !isRefName(name)) continue;
    if (value.oid === undefined) symbolic.push(name);
    else found.set(name, value.oid);
  }
  return { found, symbolic };
}

function listInFiles(
  dirs: RefDirectories,
  prefixes: readonly string[],
  broken: Set<string>,
): Listing {
  const found = new Map<string, Oid>();
  const symbolic: string[] = [];
  for (const prefix of prefixes) {
    const directory = prefix.slice(0, prefix.lastIndexOf("/") + 1);
    const start = directory.startsWith("refs/") ? directory : "refs/";
    if (!start.startsWith(prefix) && !prefix.startsWith(start)) continue;
    for (const name of looseNames(dirs, start, prefix)) {
      const value = unlessBroken(() => readLooseRef(dirs, name));
      if (value === undefined) broken.add(name);
      else if (value?.oid !== undefined) found.set(name, value.oid);
      else if (value) symbolic.push(name);
    }
  }
  withPackedRefs(dirs.commonDir, (packed: PackedRefs) => {
    for (const prefix of prefixes) {
      for (const { name, oid } of packed.list(prefix)) {
        if (!found.has(name) && !broken.has(name) && isRefName(name)) found.set(name, oid);
      }
    }
  });
  return { found, symbolic };
}

/** What the annotated tags below `prefix` lead to, by their ids, as far as that is stored with the refs. */
export function storedPeels(dirs: RefDirectories, prefix: string): Map<Oid, Oid> {
  const refs = dirs.refStorage === "reftable"
    ? listTableRefs(dirs, [prefix]).map(({ value, peeled }) => ({ oid: value.oid, peeled }))
    : withPackedRefs(dirs.commonDir, (packed) => packed.list(prefix));
  const peels = new Map<Oid, Oid>();
  for (const { oid, peeled } of refs) if (oid && peeled) peels.set(oid, peeled);
  return peels;
}

function unlessBroken<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof AgentqError) || error.code === "io-error") throw error;
    return undefined;
  }
}

export interface RefStore {
  /** Reads a ref without following symbolic refs. Returns null if it does not exist. */
  read(name: string): RefValue | null;
  /** Reads a ref and follows symbolic refs. Returns null if it does not exist. */
  resolve(name: string): ResolvedRef | null;
  /** Returns the object id that the ref resolves to, or null if there is none. */
  get(name: string): Oid | null;
  list(...prefixes: string[]): Ref[];
}

export function openRefStore(dirs: RefDirectories): RefStore {
  return {
    read: (name) => readRefUncached(dirs, name),
    resolve: (name) => resolveRef(dirs, name),
    get: (name) => resolveRef(dirs, name)?.oid ?? null,
    list: (...prefixes) => listRefs(dirs, prefixes),
  };
}
