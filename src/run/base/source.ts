/**
 * What the jobs take over from the caller: its origin, its settings and its login.
 *
 *   STATE/jobs/ORIGIN/cache/     the fetched objects of all branches (cache.ts)
 *   STATE/jobs/BRANCH/records/   a record for each job (records.ts)
 *   STATE/jobs/BRANCH/logs/      a log for each job (logs.ts)
 *   STATE/jobs/BRANCH/clones/    a folder for each job, with its clone (clones.ts)
 */
import { join } from "node:path";
import { type GitConfig, openConfig } from "../../git/config/config.ts";
import type { ConfigEntry } from "../../git/config/config-file.ts";
import { cleanOnlyFilters } from "../../git/paths/smudge-filter.ts";
import {
  loginOf,
  mayHavePassword,
  ownEntries,
  routeOf,
  withoutPassword,
  withSettings,
} from "../../git/repository/borrowed-login.ts";
import { openRepository, type Repository } from "../../git/repository/repository.ts";
import {
  type Context,
  createContext,
  type Progress,
  type RepositoryOpener,
  repositoryOpener,
} from "../../landing/client/call/context.ts";
import type { ClientOptions } from "../../landing/client/call/options.ts";
import { createClient, type InternalClient } from "../../landing/client/commands/mod.ts";
import { currentDirectory } from "../../platform/fs/directory.ts";
import { hash } from "../../platform/hash.ts";
import { locate } from "./stores.ts";

/** Who commits, what may be committed, and how ssh is called. */
const SETTINGS =
  /^((user|author|committer|gpg|hook)\.|commit\.gpgsign$|core\.(sshcommand|askpass|excludesfile)$)/;

/** A clone is checked out without filters. Any other filter than these would harm such a file. */
function settingsOf(config: GitConfig): ConfigEntry[] {
  const filters = ["lfs", ...cleanOnlyFilters(config)].map((name) => `filter.${name}`);
  return ownEntries(config)
    .filter(({ key }) => SETTINGS.test(key) || filters.includes(key.replace(/\.[^.]*$/, "")));
}

export interface Source {
  /** It has no password. */
  readonly url: string;
  readonly isLocal: boolean;
  readonly namespace: string;
  /** Null if the run has named none. */
  readonly branch: string | null;
  readonly state: string;
  /** The directory of the jobs for this origin and branch. */
  readonly directory: string;
  readonly caller: Repository | null;
  readonly config: GitConfig;
  /** The settings that a job's clone stores. */
  readonly settings: readonly ConfigEntry[];
  /** The settings that stay in memory. */
  readonly login: readonly ConfigEntry[];
}

const ignore = (): void => {};
const SILENT: Progress = {
  update: ignore,
  line: ignore,
  warn: ignore,
  remedy: ignore,
  stream: ignore,
};

/** Opens a call that reports no progress. It closes `opener` too. */
export async function withContext<T>(
  settings: ClientOptions,
  work: (context: Context) => Promise<T> | T,
  opener: RepositoryOpener = repositoryOpener(settings.repo),
): Promise<T> {
  const { signal = new AbortController().signal } = settings;
  const context = createContext(settings, opener, signal, SILENT);
  try {
    return await work(context);
  } finally {
    context.close();
    opener.close();
  }
}

/** @param branch is null if the run has named none */
export function directoryOf(
  { state, url, namespace }: Pick<Source, "state" | "url" | "namespace">,
  branch: string | null,
): string {
  return join(state, "jobs", hash("sha256", JSON.stringify([url, branch, namespace])).slice(0, 12));
}

export function sourceOf(context: Context): Source {
  const caller = context.repositoryOrNull();
  const config = caller?.config ?? openConfig({ repository: null });
  const base = caller ? caller.workTree ?? caller.gitDir : currentDirectory();
  const { whole, isLocal } = locate(config, context.remote, base);
  const url = withoutPassword(whole);
  const { branch, namespace, stateDirectory: state } = context;
  return {
    ...{ url, namespace, branch, state, caller, config },
    isLocal,
    directory: directoryOf({ state, url, namespace }, branch),
    settings: [
      ...settingsOf(config),
      ...routeOf(config, context.remote).filter((entry) => !mayHavePassword(entry)),
      { key: "agentq.namespace", value: namespace },
    ],
    login: loginOf(config, context.remote, whole),
  };
}

/** A repository of ours, with the settings that it gets in memory. */
export interface Place {
  readonly directory: string;
  readonly settings: readonly ConfigEntry[];
}

export const openPlace = ({ directory, settings }: Place): Repository =>
  withSettings(openRepository(directory), settings);

export function openerOf(place: Place): RepositoryOpener {
  const repository = openPlace(place);
  return Object.assign(() => repository, { problem: () => null, close: repository.close });
}

/** Makes one call of a client. */
export type UseClient = <T>(call: (client: InternalClient) => Promise<T>) => Promise<T>;

/** The repository is opened for each call, because an agent may have changed it since the last. */
export const clientIn = (place: Place, options: ClientOptions): UseClient => async (call) => {
  const opener = openerOf(place);
  try {
    return await call(createClient({ ...options, repo: place.directory }, opener));
  } finally {
    opener.close();
  }
};
