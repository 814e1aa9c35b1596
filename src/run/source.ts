/**
 * What the jobs take over from the caller: its origin, its settings and its login.
 *
 *   STATE/jobs/ORIGIN/cache/     the fetched objects (cache.ts)
 *   STATE/jobs/ORIGIN/records/   a record for each job (records.ts)
 *   STATE/jobs/ORIGIN/clones/    a clone for each job (clones.ts)
 */
import { join } from "node:path";
import process from "node:process";
import { type GitConfig, openConfig } from "../git/config/config.ts";
import { commandEntries } from "../git/config/config-command.ts";
import { type ConfigEntry, quoteConfig } from "../git/config/config-file.ts";
import type { Env } from "../git/config/config-sources.ts";
import { childEnvironment } from "../git/repository/child-environment.ts";
import { openRepository, type Repository } from "../git/repository/repository.ts";
import { parseRemoteUrl, resolveRemote } from "../git/transport/remote.ts";
import type { Context } from "../landing/client/call/context.ts";
import type { ClientOptions } from "../landing/client/call/options.ts";
import { type Client, createClient } from "../landing/client/commands/mod.ts";
import { currentDirectory } from "../platform/fs/directory.ts";
import { hash } from "../platform/hash.ts";

/** Who commits, what may be committed, and how ssh is called. */
const SETTINGS =
  /^((user|author|committer|gpg|hook)\.|commit\.gpgsign$|core\.(sshcommand|askpass|excludesfile)$)/;
/** Any of these may hold a password. */
const LOGIN = /^(credential|http|url)\./;

export interface Source {
  /** It has no password. */
  readonly url: string;
  readonly isLocal: boolean;
  readonly namespace: string;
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

export function sourceOf(context: Context): Source {
  const caller = context.repositoryOrNull();
  const general = openConfig({ repository: null });
  const config = caller?.config ?? general;
  const base = caller ? caller.workTree ?? caller.gitDir : currentDirectory();
  const { pushUrl } = resolveRemote(config, context.remote, base);
  const location = parseRemoteUrl(pushUrl, base, process.env);
  const whole = location.kind === "file" ? location.path : pushUrl;
  const url = whole.replace(/^(https?:\/\/)[^/]*@/i, "$1");
  const { branch, namespace, stateDirectory: state } = context;
  const name = hash("sha256", JSON.stringify([url, branch, namespace])).slice(0, 12);
  // A global file counts too, because it may apply only to the caller's directory.
  const own = config.entries().filter(({ key, value, level }) =>
    level === "local" || level === "worktree" || !general.getAll(key).includes(value ?? "")
  );
  return {
    ...{ url, namespace, state, caller, config },
    isLocal: location.kind === "file",
    directory: join(state, "jobs", name),
    settings: [
      ...own.filter(({ key }) => SETTINGS.test(key)),
      { key: "agentq.namespace", value: namespace },
    ],
    login: [
      ...own.filter(({ key }) => LOGIN.test(key)).map((entry) => limitToServer(entry, url)),
      ...url === whole ? [] : [{ key: `url.${whole}.insteadof`, value: url }],
    ],
  };
}

/** The agent's environment applies to every repository, so a header must not go to every server. */
function limitToServer({ key, value }: ConfigEntry, url: string): ConfigEntry {
  const server = /^https?:\/\/[^/]+/i.exec(url)?.[0];
  const [section, name, more] = key.split(".");
  return { key: server && more === undefined ? `${section}.${server}.${name}` : key, value };
}

export function configText({ key, value }: ConfigEntry): string {
  const [section, ...rest] = key.split(".");
  const name = rest.pop();
  const subsection = rest.length > 0 ? ` ${quoteConfig(rest.join("."))}` : "";
  return `[${section}${subsection}]\n\t${name} = ${quoteConfig(value ?? "true")}\n`;
}

/** The changes to the environment that add these settings, and that lead no command to the caller's clone. */
export const environmentWith = (settings: readonly ConfigEntry[]): Env =>
  childEnvironment(process.env, [...settings, ...commandEntries(process.env)]);

/** A repository of ours, with the settings that it gets in memory. */
export interface Place {
  readonly directory: string;
  readonly settings: readonly ConfigEntry[];
}

export function openPlace({ directory, settings }: Place): Repository {
  const repository = openRepository(directory);
  if (settings.length === 0) return repository;
  const { gitDir, commonDir, workTree } = repository;
  const branch = (): string | null => repository.head().branch;
  const config = openConfig({
    repository: { gitDir, commonDir, workTree, branch, worktreeConfig: false },
    env: { ...process.env, ...environmentWith(settings) },
  });
  return Object.defineProperty(repository, "config", { value: config });
}

/** Makes one call of a client. */
export type UseClient = <T>(call: (client: Client) => Promise<T>) => Promise<T>;

/** The repository is opened for each call, because an agent may have changed it since the last. */
export const clientIn = (place: Place, options: ClientOptions): UseClient => async (call) => {
  const repository = openPlace(place);
  const opener = Object.assign(() => repository, { problem: () => null, close: repository.close });
  try {
    return await call(createClient({ ...options, repo: place.directory }, opener));
  } finally {
    repository.close();
  }
};
