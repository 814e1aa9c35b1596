/** The refs of a repository in the reftable format. agentq does not implement the format: it runs git's plumbing. */
import { AgentqError } from "../../errors.ts";
import { nodeChildProcess } from "../../platform/builtins.ts";
import { installedGit } from "../config/installed-git.ts";
import { childEnvironment } from "../repository/child-environment.ts";
import { parseIdentity } from "../objects/identity.ts";
import type { Oid } from "../types.ts";
import { formatOf, OID_PATTERN } from "../objects/object-format.ts";

const REFLOG_LINE = new RegExp(String.raw`^(${OID_PATTERN}) \S*@\{(\d+)\} (.*)$`, "s");

const FORMAT = "--format=%(refname) %(objectname) %(symref)";

/** The git program to use for the repository in `gitDir`. @throws `repository-unsupported` if there is none */
export function gitForReftable(gitDir: string): string {
  const git = installedGit(process.env);
  if (git !== null) return git;
  throw needsGit(gitDir, "and git is not on PATH");
}

function needsGit(gitDir: string, problem: string): AgentqError {
  return new AgentqError(
    "repository-unsupported",
    `${gitDir} uses extensions.refstorage=reftable, which needs git 2.45 or newer, ${problem}.`,
    {
      hint: "Install a current git, or convert the repository on a machine that has one: " +
        "git refs migrate --ref-format=files",
      details: { path: gitDir },
    },
  );
}

/** Runs git and returns its output. Status 1 means "no such ref" and gives "". */
function plumbing(
  gitDir: string,
  args: readonly string[],
  env: Record<string, string> = {},
): string {
  const all = { ...process.env, ...childEnvironment(process.env, []), LC_ALL: "C", ...env };
  // Hooks are not run for the files format either.
  const options = [`--git-dir=${gitDir}`, "-c", "core.hooksPath=/dev/null"];
  const run = nodeChildProcess().spawnSync(gitForReftable(gitDir), [...options, ...args], {
    cwd: gitDir,
    env: Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)),
    stdio: ["ignore", "pipe", "pipe"],
    encoding: "utf8",
    maxBuffer: 2 ** 30,
  });
  if (run.status === 0 || run.status === 1 && run.stderr === "") return run.stdout;
  const reason = run.error?.message ??
    (run.stderr.trim().replace(/\s+/g, " ") || `killed by ${run.signal}`);
  if (/repository extension/.test(reason)) throw needsGit(gitDir, "and the one on PATH is older");
  const code = /but expected|reference already exists|unable to resolve reference/.test(reason)
    ? "ref-moved"
    : /cannot lock references|data is locked/.test(reason)
    ? "ref-locked"
    : "io-error";
  throw new AgentqError(code, `git ${args[0]} failed in ${gitDir}: ${reason}`, {
    details: { path: gitDir },
  });
}

function forEachRef(gitDir: string, args: readonly string[]) {
  return plumbing(gitDir, ["for-each-ref", FORMAT, ...args]).split("\n").filter(Boolean).map(
    (line) => {
      const [name, oid, target] = line.split(" ") as [string, Oid, string];
      return { name, oid, target };
    },
  );
}

/** Reads a ref without following symbolic refs. Returns null if it does not exist. */
export function readReftableRef(
  gitDir: string,
  name: string,
): { oid: Oid } | { target: string } | null {
  const found = forEachRef(gitDir, ["--include-root-refs", name]).find((ref) => ref.name === name);
  if (found?.target === "") return { oid: found.oid };
  // A symbolic ref to an unborn branch is not listed.
  const target = found?.target ?? plumbing(gitDir, ["symbolic-ref", "--quiet", name]).trim();
  return target === "" ? null : { target };
}

export function listReftableRefs(
  gitDir: string,
  prefixes: readonly string[],
): { name: string; oid: Oid }[] {
  const directories = prefixes.map((prefix) =>
    prefix.slice(0, prefix.lastIndexOf("/") + 1) || "refs/"
  );
  return forEachRef(gitDir, directories)
    .filter(({ name }) => prefixes.some((prefix) => name.startsWith(prefix)))
    .map(({ name, oid }) => ({ name, oid }));
}

export interface RefChange {
  /** A full name, or HEAD. */
  readonly ref: string;
  /** The new value; null deletes the ref. */
  readonly new: Oid | null;
  /** The expected current value, or null if the ref must not exist. If omitted, the value is not checked. */
  readonly old?: Oid | null;
  /** Changes a symbolic ref itself instead of what it points to (detaching HEAD). */
  readonly noDeref?: boolean;
  /** The reflog's message, one line. */
  readonly message?: string;
  /** `Name <mail>` for the reflog, a byte string. */
  readonly identity?: string;
}

/** @throws `ref-moved`, `ref-locked`, `io-error` */
export function updateReftableRef(gitDir: string, change: RefChange): void {
  const identity = change.identity === undefined ? null : parseIdentity(change.identity);
  plumbing(gitDir, [
    "update-ref",
    ...change.message ? ["-m", change.message.slice(0, 1000)] : [],
    ...change.noDeref ? ["--no-deref"] : [],
    ...change.new === null ? ["-d", change.ref] : [change.ref, change.new],
    // An empty old value means that the ref must not exist.
    ...change.old === undefined ? [] : [change.old ?? ""],
  ], identity ? { GIT_COMMITTER_NAME: identity.name, GIT_COMMITTER_EMAIL: identity.email } : {});
}

export function setReftableSymbolicRef(gitDir: string, name: string, target: string): void {
  plumbing(gitDir, ["symbolic-ref", name, target]);
}

/** The reflog in the files format, oldest entry first. Git prints only new values, so the old ones are inferred. */
export function reftableReflog(gitDir: string, name: string): string[] {
  const format = "--format=%H %gd %gs";
  const args = [
    "log",
    "--walk-reflogs",
    "--ignore-missing",
    "--no-show-signature",
    "--date=unix",
    format,
  ];
  let old: string | undefined;
  return plumbing(gitDir, [...args, name, "--"]).split("\n").reverse().flatMap((line) => {
    const [, oid, seconds, message] = REFLOG_LINE.exec(line) ?? [];
    return oid === undefined
      ? []
      : `${old ?? formatOf(oid).zero} ${old = oid} <> ${seconds} +0000\t${message}`;
  });
}
