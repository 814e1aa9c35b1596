/** Points at the checkout whatever in the lander's environment points at the sources in a clone of the project. */
import fs from "node:fs";
import { delimiter, dirname, isAbsolute, join, relative } from "node:path";
import type { Env } from "../../../git/config/config-sources.ts";
import { namesIn } from "../../../git/files.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { isLockFile } from "../../../merge/gate/exemptions.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { cacheRule } from "../../settings/cache.ts";
import { cachesOf } from "../../settings/install.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import type { Check } from "../../settings/types.ts";
import { realPath } from "./checkouts.ts";
import { editableTargets, foldersBehind } from "./editable-installs.ts";
import { ignoredPaths, type IsIgnored, trackedPaths } from "./ignored-paths.ts";
import { type Found, ignoredEntries, pythonInstallers } from "./lent-tools.ts";
import { HOOK_VARIABLE, type Source, writeHook } from "./python-hook.ts";
import { quietly } from "../../../platform/quietly.ts";
import { addressOf } from "./shared-pool.ts";

const SEARCH_PATHS = [
  ...["PATH", "PYTHONPATH", "MYPYPATH", "NODE_PATH", "RUBYLIB", "PERL5LIB", "CLASSPATH", "CPATH"],
  ...["LIBRARY_PATH", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH"],
];
/** These name a project's folder or manifest. npx and Yarn set some of them. */
const PROJECT_PATHS = [
  ...["INIT_CWD", "PROJECT_CWD", "npm_config_local_prefix", "npm_package_json"],
  ...["BUNDLE_GEMFILE", "COMPOSE_FILE", "GOWORK", "UV_PROJECT"],
];
const INSTALLS_PACKAGES = /\b(npm|pnpm|yarn|bun|deno) (ci|i|install)\b[^;&|\n]*/g;
const CHOSEN_FOLDER = /(?:\bcd|--prefix|--cwd|--dir|-C)[ =]+([\w./-]+)/g;

export interface Redirection {
  readonly checkout: string;
  readonly gitDir: string;
  readonly checks: readonly Check[];
  /** The lander's clone, and the origin's URL, by which other clones are known. */
  readonly clone: Repository | null;
  readonly url: string;
}

/** A clone's folder for which a search path has the checkout's. */
export type Replaced = Pick<Found, "real" | "moved" | "top"> & {
  /** Null for the imports of Python. */
  readonly variable: string | null;
};

/** Returns changes to `env`. @throws `io-error` */
export function redirectedPaths(
  request: Redirection,
  env: Env,
): { changes: Record<string, string>; replaced: Replaced[] } {
  const find = finderFor(request);
  const changes: Record<string, string> = {};
  const replaced: Replaced[] = [];
  const scratch = join(request.gitDir, "agentq-paths");
  writingTo(scratch, () => fs.rmSync(scratch, { recursive: true, force: true }));
  let count = 0;
  const newFolder = () => join(scratch, String(count++));
  /** A run with a setup has environments of its own. */
  const environmentsIn = (top: string): string[] =>
    request.checks[0]?.setup
      ? []
      : namesIn(top).filter((name) =>
        isEnvironment(join(top, name)) && !fs.existsSync(join(request.checkout, name))
      );

  // The clone may still supply tools and libraries that no commit has, but what the run makes comes first.
  function searched(path: string, name: string): string[] {
    const found = find(path);
    if (found === null) return [path];
    if (found.kind === "conda") return [path];
    if (found.kind === "environment" && !installsEnvironment(request)) return [path];
    const { kind, real, moved, top } = found;
    if (kind === "untracked" || kind === "packages" && !installsPackages(request, moved)) {
      return [moved, path];
    }
    replaced.push({ variable: name === "PYTHONPATH" ? null : name, real, moved, top });
    if (kind === "environment") {
      return name === "PATH" ? writingTo(scratch, () => pythonInstallers(found, newFolder())) : [];
    }
    // An ignored module or header among the sources may be one that the task forgot to commit.
    if (kind === "packages" || name !== "PATH") return [moved];
    return [moved, ...writingTo(scratch, () => ignoredEntries(found, newFolder()))];
  }

  function named(path: string): string[] {
    const found = find(path);
    return [found?.kind === "source" ? found.moved : path];
  }

  for (const name of [...SEARCH_PATHS, ...PROJECT_PATHS]) {
    const move = PROJECT_PATHS.includes(name) ? named : searched;
    const value = env[name]?.split(delimiter).flatMap((path) => move(path, name)).join(delimiter);
    if (value !== env[name]) changes[name] = value!;
  }

  function sourceAt(path: string): Source[] {
    const found = find(path);
    if (found?.kind !== "source") return [];
    const folderOf = (one: string) => one.replace(/\/__init__\.py$/, "");
    const real = folderOf(found.real);
    replaced.push({ variable: null, real, moved: folderOf(found.moved), top: found.top });
    return [{ old: found.real, new: found.moved }];
  }

  const top = request.clone?.workTree;
  const installs = editableTargets(env, top ? environmentsIn(top).map((one) => join(top, one)) : [])
    .map((one) => ({ ...one, sources: foldersBehind(one.path).flatMap(sourceAt) }))
    .filter(({ sources }) => sources.length > 0);
  if (installs.length === 0) return { changes, replaced };
  const folder = newFolder();
  const editable = Object.fromEntries(installs.map(({ path, sources }) => [path, sources]));
  writeHook(folder, editable, installs.map(({ site }) => site));
  const rest = changes.PYTHONPATH ?? env.PYTHONPATH;
  const PYTHONPATH = rest ? folder + delimiter + rest : folder;
  return { changes: { ...changes, PYTHONPATH, [HOOK_VARIABLE]: folder }, replaced };
}

/** Whether the run fills the `node_modules` that `path` lies in, so that it must not borrow the clone's. */
function installsPackages({ checks, checkout }: Redirection, path: string): boolean {
  /** For each install of the command, whether it may be that of `path`. A folder with a lock file is a project of its own. */
  const installsOf = (command: string): boolean[] =>
    [...command.matchAll(INSTALLS_PACKAGES)].map(({ 0: text, index }) => {
      const chosen = [...command.slice(0, index + text.length).matchAll(CHOSEN_FOLDER)].at(-1);
      const folder = join(checkout, chosen?.[1] ?? "", "/");
      return path.startsWith(folder) || !namesIn(folder).some(isLockFile);
    });
  const folder = { path: "node_modules", isDirectory: true, isIgnored: true };
  return checks.some(({ command, setup, cache }) =>
    installsOf(command).includes(true) ||
    setup !== undefined && cacheRule(cache)(folder, openWorkTree(checkout))
  );
}

/** Whether the run has a Python environment of its own, so that it must not borrow the clone's. */
const installsEnvironment = ({ checks }: Redirection): boolean =>
  cachesOf(checks[0]?.setup?.installs ?? []).some((pattern) => pattern.endsWith("/.venv"));

const isWorkTree = (folder: string): boolean => fs.existsSync(join(folder, ".git"));

/** It holds compilers and libraries too, which no `install` supplies. */
const isCondaPrefix = (folder: string): boolean => fs.existsSync(join(folder, "conda-meta"));

const isEnvironment = (folder: string): boolean =>
  isCondaPrefix(folder) || fs.existsSync(join(folder, "pyvenv.cfg"));

/** What git knows about the paths of a work tree. */
interface Rules {
  readonly isIgnored: IsIgnored;
  readonly isTracked: (path: string) => boolean;
}

function rulesOf(repository: Repository, top: string): Rules {
  const tracked = trackedPaths(repository);
  return {
    isIgnored: ignoredPaths(repository, top, tracked),
    isTracked: (path) => tracked.has(byteString(path)),
  };
}

function finderFor({ checkout, clone, url }: Redirection): (path: string) => Found | null {
  const ownTop = clone?.workTree ? realPath(clone.workTree) : null;
  const clones = new Map<string, Rules | null>();

  /** Null unless `top` is a work tree of this project. One environment may serve several agents' clones. */
  function rulesAt(top: string): Rules | null {
    if (clones.has(top)) return clones.get(top)!;
    clones.set(top, null);
    quietly(() => {
      if (top === ownTop) return clones.set(top, rulesOf(clone!, top));
      if (!isWorkTree(top)) return;
      const other = openRepository(top);
      const isSame = other.commonDir === clone?.commonDir ||
        [...other.config.entries()].some(({ key, value }) =>
          /^remote\..*\.url$/.test(key) && addressOf(value ?? "") === addressOf(url)
        );
      if (isSame) clones.set(top, rulesOf(other, top));
      other.close();
    });
    return clones.get(top)!;
  }

  return (path) => {
    if (!isAbsolute(path)) return null;
    const real = realPath(path);
    const between: string[] = [];
    let top = real;
    for (; rulesAt(top) === null; top = dirname(top)) {
      if (top === dirname(top)) return null;
      between.push(top);
    }
    const [rules, inside] = [rulesAt(top)!, relative(top, real)];
    const moved = join(checkout, inside);
    function kindOf(): Found["kind"] {
      if (inside.split("/").includes("node_modules")) return "packages";
      if (between.some(isCondaPrefix)) return "conda";
      if (between.some(isEnvironment)) return "environment";
      // A submodule may be empty in the checkout.
      if (between.some(isWorkTree)) return "untracked";
      // The finder of setuptools names a module without its ending.
      const isTracked = inside === "" || [inside, `${inside}.py`].some(rules.isTracked);
      return isTracked || fs.existsSync(moved) && !rules.isIgnored(inside, true)
        ? "source"
        : "untracked";
    }
    const isIgnored: IsIgnored = (one, isDirectory) =>
      rules.isIgnored(relative(top, one), isDirectory);
    return { real, moved, top, kind: kindOf(), isIgnored };
  };
}
