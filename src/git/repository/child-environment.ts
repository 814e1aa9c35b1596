/** Builds the environment for child processes that run git. A value of undefined removes a variable. */
import type { ConfigEntry } from "../config/config-file.ts";
import type { Env } from "../config/config-sources.ts";

/** Variables that point git at a repository, or at a part of one, regardless of the working directory. */
const OF_A_REPOSITORY = [
  "GIT_ALTERNATE_OBJECT_DIRECTORIES",
  "GIT_ATTR_SOURCE",
  "GIT_COMMON_DIR",
  "GIT_CONFIG",
  "GIT_DIR",
  "GIT_GRAFT_FILE",
  "GIT_IMPLICIT_WORK_TREE",
  "GIT_INDEX_FILE",
  "GIT_INTERNAL_SUPER_PREFIX",
  "GIT_NAMESPACE",
  "GIT_OBJECT_DIRECTORY",
  "GIT_PREFIX",
  "GIT_QUARANTINE_PATH",
  "GIT_REFERENCE_BACKEND",
  "GIT_REPLACE_REF_BASE",
  "GIT_SHALLOW_FILE",
  "GIT_WORK_TREE",
];

/** Returns the changes to `env` that remove all repository variables and pass on exactly the config `settings`. */
export function childEnvironment(env: Env, settings: readonly ConfigEntry[]): Env {
  const removed = Object.keys(env).filter((name) => OF_A_REPOSITORY.includes(name));
  return {
    ...Object.fromEntries(removed.map((name) => [name, undefined])),
    ...settingVariables(env, settings),
  };
}

/** Returns the changes to `env` that pass on exactly the config `settings`. */
export function settingVariables(env: Env, settings: readonly ConfigEntry[]): Env {
  const changes: Record<string, string | undefined> = {};
  for (const name of Object.keys(env)) {
    if (/^GIT_CONFIG_(PARAMETERS|COUNT|(KEY|VALUE)_\d+)$/.test(name)) changes[name] = undefined;
  }
  if (settings.length > 0) changes.GIT_CONFIG_COUNT = String(settings.length);
  settings.forEach(({ key, value }, i) => {
    changes[`GIT_CONFIG_KEY_${i}`] = key;
    changes[`GIT_CONFIG_VALUE_${i}`] = value ?? "true";
  });
  return changes;
}

/**
 * Returns settings that make the shell code `answer` the only credential helper for the server of `url`, so that no
 * other helper stores the credentials. The code appears in process arguments, so it must never contain a secret itself.
 * @param erase shell code to run when the server rejects the credentials
 */
export function soleCredentialHelper(url: URL, answer: string, erase = ":"): ConfigEntry[] {
  const key = `credential.${url.origin}.helper`;
  return [{ key, value: "" }, {
    key,
    value: `!f() { case "$1" in get) ${answer};; erase) ${erase};; esac; }; f`,
  }];
}
