/**
 * Reads git's configuration. Start at {@link openConfig}. Each level's files are read on first use.
 *
 *   command (GIT_CONFIG_COUNT, git -c)  →  worktree  →  local  →  global (~/.gitconfig, XDG)  →  system
 *
 * A lookup of one value searches from the left and stops at the first match. All values of a key are listed
 * from the right, as in git, so the last one wins.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { AgentqError, isAgentqError } from "../../errors.ts";
import type { Input } from "../../platform/fs/inputs.ts";
import { commandEntries } from "./config-command.ts";
import { type ConfigEntry, normalizeKey, parseBoolean, parseInteger } from "./config-file.ts";
import {
  type ConfigLevel,
  type ConfigSources,
  createLoader,
  expandHome,
  filesOf,
} from "./config-sources.ts";
import { isNoPushSetting } from "./no-push.ts";

export interface ConfigValue extends ConfigEntry {
  readonly level: ConfigLevel;
}

export interface GitConfig {
  /** The last value of `section.key` or `section.sub.key`; "" for a key without `=`; null when unset. */
  get(key: string): string | null;
  /** Returns every value, lowest precedence first. */
  getAll(key: string): string[];
  /** @throws `config-invalid` if the value is not a boolean */
  getBoolean(key: string): boolean | null;
  /** Accepts the suffixes k, m and g. @throws `config-invalid` if the value is not a number */
  getInteger(key: string): number | null;
  /** A path with `~/` expanded. */
  getPath(key: string): string | null;
  /** The subsections of a section, in the order they first appear. */
  subsections(section: string): string[];
  entries(): readonly ConfigValue[];
  /** The files that the configuration is read from, or null if they include others. */
  inputs(): readonly Input[] | null;
  /** The configuration as its files are now, or null if they have become unreadable. This object does not change. */
  reread?(): GitConfig | null;
}

const LEVELS: readonly ConfigLevel[] = ["system", "global", "local", "worktree", "command"];
const OPTIONAL = ":(optional)";
const NEAREST_FIRST = LEVELS.toReversed();

/** Opens the configuration that git would see in the given repository, or outside any repository. */
export function openConfig(sources: ConfigSources): GitConfig {
  const env = sources.env ?? process.env;
  const levels = new Map<ConfigLevel, ConfigValue[]>();
  const lasts = new Map<ConfigLevel, Map<string, ConfigValue>>();
  let urls: string[] | null = null;
  const optionalPaths: string[] = [];

  /** Remote URLs from files that are not themselves included by a remote URL condition, as in git. */
  function remoteUrls(): readonly string[] {
    if (urls === null) {
      urls = [];
      for (const level of LEVELS) {
        for (const file of filesOf(level, sources, env)) {
          for (const { key, value } of load(file, false)) {
            if (/^remote\..+\.url$/s.test(key) && value !== null) urls.push(value);
          }
        }
      }
    }
    return urls;
  }
  const load = createLoader(sources, env, remoteUrls);

  /** A value `:(optional)PATH` stands for PATH if that exists. Otherwise the entry counts as absent. */
  function withoutOptional(entry: ConfigEntry): ConfigEntry[] {
    if (!entry.value?.startsWith(OPTIONAL)) return [entry];
    const value = entry.value.slice(OPTIONAL.length);
    const { workTree, gitDir = "." } = sources.repository ?? {};
    const path = resolve(workTree ?? gitDir, expandHome(value, env));
    optionalPaths.push(path);
    return value !== "" && existsSync(path) ? [{ ...entry, value }] : [];
  }

  function level(name: ConfigLevel): ConfigValue[] {
    let values = levels.get(name);
    if (!values) {
      const entries = name === "command"
        ? commandEntries(env)
        : filesOf(name, sources, env).flatMap((file) => load(file));
      values = entries.filter((entry) => !isNoPushSetting(entry)).flatMap(withoutOptional)
        .map((entry) => ({ ...entry, level: name }));
      levels.set(name, values);
    }
    return values;
  }

  function last(key: string): ConfigValue | undefined {
    const wanted = normalizeKey(key);
    for (const name of NEAREST_FIRST) {
      let values = lasts.get(name);
      if (!values) {
        values = new Map(level(name).map((entry) => [entry.key, entry]));
        lasts.set(name, values);
      }
      const found = values.get(wanted);
      if (found) return found;
    }
    return undefined;
  }

  const invalid = (key: string, value: string | null, what: string) =>
    new AgentqError("config-invalid", `${key} is ${JSON.stringify(value)}, which is not ${what}.`, {
      details: { key },
    });

  return {
    get: (key) => {
      const found = last(key);
      return found ? found.value ?? "" : null;
    },
    getAll: (key) => {
      const wanted = normalizeKey(key);
      return LEVELS.flatMap(level).filter((entry) => entry.key === wanted).map((entry) =>
        entry.value ?? ""
      );
    },
    getBoolean: (key) => {
      const found = last(key);
      if (!found) return null;
      const value = parseBoolean(found.value);
      if (value === undefined) throw invalid(key, found.value, "a boolean");
      return value;
    },
    getInteger: (key) => {
      const found = last(key);
      if (!found) return null;
      const value = found.value === null ? undefined : parseInteger(found.value);
      if (value === undefined) throw invalid(key, found.value, "a number");
      return value;
    },
    getPath: (key) => {
      const found = last(key);
      return found?.value ? expandHome(found.value, env) : null;
    },
    subsections: (section) => {
      const prefix = section.toLowerCase() + ".";
      const names = new Set<string>();
      for (const { key } of LEVELS.flatMap(level)) {
        const end = key.lastIndexOf(".");
        if (key.startsWith(prefix) && end >= prefix.length) {
          names.add(key.slice(prefix.length, end));
        }
      }
      return [...names];
    },
    entries: () => LEVELS.flatMap(level),
    inputs: () =>
      LEVELS.flatMap(level).some(({ key }) => /^include(if\..*)?\.path$/s.test(key)) ? null : [
        ...LEVELS.flatMap((name) => filesOf(name, sources, env)).map((
          path,
        ): Input => ["text", path]),
        ...optionalPaths.map((path): Input => ["kind", path]),
      ],
    reread: () => {
      const repository = sources.repository && { ...sources.repository, local: undefined };
      const current = openConfig({ ...sources, repository });
      try {
        current.entries();
        return current;
      } catch (error) {
        if (!isAgentqError(error)) throw error;
        return null;
      }
    },
  };
}
