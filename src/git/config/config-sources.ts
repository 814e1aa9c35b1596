/** Finds and loads the configuration files of each level, and the files that they include. */
import { readFileSync } from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { AgentqError } from "../../errors.ts";
import { type ConfigEntry, parseBoolean, parseConfig } from "./config-file.ts";
import { gitPrefix, systemFiles } from "./installed-git.ts";
import { compileWildmatch } from "../paths/wildmatch.ts";
import { cannot, codeOf, realPathOrNull } from "../files.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";

export type ConfigLevel = "system" | "global" | "local" | "worktree" | "command";

export interface ConfigSources {
  /** The repository whose files are read, or null outside a repository. */
  readonly repository: {
    readonly gitDir: string;
    readonly commonDir: string;
    /** The top of the work tree, if there is one. */
    readonly workTree?: string | null;
    /** True when `extensions.worktreeConfig` is on. */
    readonly worktreeConfig: boolean;
    /** Returns the current branch (`refs/heads/x`), for `includeIf "onbranch:"`. */
    readonly branch: () => string | null;
    /** The entries of the common directory's `config`, if the caller has already parsed it. */
    readonly local?: readonly ConfigEntry[];
  } | null;
  readonly env?: Readonly<Record<string, string | undefined>>;
}

export type Env = Readonly<Record<string, string | undefined>>;

const MAX_INCLUDES = 10;

/** Returns the text of a file, or null if it is missing or access is denied. */
export function readConfigFile(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch (cause) {
    if (["ENOENT", "ENOTDIR", "EACCES", "EPERM"].includes(codeOf(cause) ?? "")) return null;
    throw cannot(`read ${path}`, cause, { path });
  }
}

function homeOf(env: Env): string | null {
  return env.HOME ?? env.USERPROFILE ?? null;
}

/** Expands a leading `~/` to the home directory, and `%(prefix)/` to the directory that git is installed under. */
export function expandHome(path: string, env: Env): string {
  if (path.startsWith("%(prefix)/")) {
    const rest = path.slice("%(prefix)/".length);
    return resolve(gitPrefix(env) ?? "/usr", rest);
  }
  if (path !== "~" && !path.startsWith("~/")) return path;
  const home = homeOf(env);
  return home === null ? path : join(home, path.slice(1));
}

/** Creates a function that reads one configuration file, following `include` and `includeIf`. */
export function createLoader(
  sources: ConfigSources,
  env: Env,
  remoteUrls: () => readonly string[],
) {
  /** The paths that a `gitdir` or `worktree` condition is matched against. */
  function placesOf(keyword: string): string[] {
    const { gitDir, workTree } = sources.repository ?? {};
    if (keyword.startsWith("gitdir")) return gitDir ? [resolve(gitDir), realOr(gitDir)] : [];
    return workTree ? [realOr(workTree)] : [];
  }

  function matchesPlace(keyword: string, pattern: string, file: string): boolean {
    const ignoreCase = keyword.endsWith("/i");
    let glob = expandHome(pattern, env);
    let literal = "";
    if (glob.startsWith("./")) {
      literal = dirname(realOr(file)) + "/";
      glob = glob.slice(2);
    } else if (!isAbsolute(glob)) glob = "**/" + glob;
    if (glob.endsWith("/")) glob += "**";
    const matcher = compileWildmatch(byteString(glob), { ignoreCase });
    const fold = (text: string) => ignoreCase ? text.toLowerCase() : text;
    return placesOf(keyword).some((dir) =>
      fold(dir).startsWith(fold(literal)) && matcher(byteString(dir.slice(literal.length)))
    );
  }

  function applies(condition: string, file: string): boolean {
    const colon = condition.indexOf(":");
    const pattern = condition.slice(colon + 1);
    const keyword = condition.slice(0, colon);
    switch (keyword) {
      case "gitdir":
      case "gitdir/i":
      case "worktree":
      case "worktree/i":
        return matchesPlace(keyword, pattern, file);
      case "onbranch": {
        const ref = sources.repository?.branch();
        if (!ref?.startsWith("refs/heads/")) return false;
        return compileWildmatch(byteString(pattern.endsWith("/") ? pattern + "**" : pattern))(
          byteString(ref.slice(11)),
        );
      }
      case "hasconfig": {
        if (!pattern.startsWith("remote.*.url:")) return false;
        const matcher = compileWildmatch(byteString(pattern.slice("remote.*.url:".length)));
        return remoteUrls().some((url) => matcher(byteString(url)));
      }
      default:
        return false;
    }
  }

  function expand(
    entries: readonly ConfigEntry[],
    file: string,
    depth: number,
    conditions: boolean,
  ): ConfigEntry[] {
    const result: ConfigEntry[] = [];
    for (const entry of entries) {
      result.push(entry);
      const { key, value } = entry;
      if (value === null || !/^include(if\..*)?\.path$/s.test(key)) continue;
      if (key !== "include.path") {
        const condition = key.slice("includeif.".length, -".path".length);
        if (condition.startsWith("hasconfig:") && !conditions) continue;
        if (!applies(condition, file)) continue;
      }
      if (depth >= MAX_INCLUDES) {
        throw new AgentqError(
          "config-invalid",
          `${file} includes itself, or its includes are nested too deeply: ${value}.`,
        );
      }
      const path = resolve(dirname(realOr(file)), expandHome(value, env));
      const text = readConfigFile(path);
      if (text !== null) {
        result[result.length - 1] = { ...entry, includes: path };
        result.push(...expand(parseConfig(text, path), path, depth + 1, conditions));
      }
    }
    return result;
  }

  return (path: string, conditions = true): ConfigEntry[] => {
    const { commonDir, local } = sources.repository ?? {};
    if (local && path === join(commonDir!, "config")) return expand(local, path, 0, conditions);
    const text = readConfigFile(path);
    return text === null ? [] : expand(parseConfig(text, path), path, 0, conditions);
  };
}

const realOr = (path: string): string => realPathOrNull(path) ?? resolve(path);

/** Returns the files of a level, lowest precedence first. */
export function filesOf(level: ConfigLevel, sources: ConfigSources, env: Env): string[] {
  const home = homeOf(env);
  switch (level) {
    case "system":
      if (parseBoolean(env.GIT_CONFIG_NOSYSTEM ?? "")) return [];
      return env.GIT_CONFIG_SYSTEM === undefined
        ? systemFiles("gitconfig", env)
        : [env.GIT_CONFIG_SYSTEM];
    case "global": {
      if (env.GIT_CONFIG_GLOBAL !== undefined) {
        return env.GIT_CONFIG_GLOBAL === "" ? [] : [env.GIT_CONFIG_GLOBAL];
      }
      const xdg = env.XDG_CONFIG_HOME || (home === null ? null : join(home, ".config"));
      return [
        ...(xdg === null ? [] : [join(xdg, "git", "config")]),
        ...(home === null ? [] : [join(home, ".gitconfig")]),
      ];
    }
    case "local":
      return sources.repository ? [join(sources.repository.commonDir, "config")] : [];
    case "worktree":
      return sources.repository?.worktreeConfig
        ? [join(sources.repository.gitDir, "config.worktree")]
        : [];
    case "command":
      return [];
  }
}
