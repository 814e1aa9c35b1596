/** Lets a clone use the login of the repository that it was made for. The clone stores only that repository's path. */
import { join } from "node:path";
import process from "node:process";
import { attempt } from "../../errors.ts";
import { type GitConfig, openConfig } from "../config/config.ts";
import { commandEntries } from "../config/config-command.ts";
import type { ConfigEntry } from "../config/config-file.ts";
import type { Env } from "../config/config-sources.ts";
import { readText } from "../files.ts";
import { rewriteUrl } from "../transport/url-rewrite.ts";
import { childEnvironment } from "./child-environment.ts";
import { openRepository, type Repository } from "./repository.ts";

/** The file in the git directory that has the lender's path. */
export const LENDER_FILE = "agentq-login-from";

/** Any of these may hold a password. */
const LOGIN = /^(credential|http|url)\./;

export const withoutPassword = (url: string): string => url.replace(/^(https?:\/\/)[^/]*@/i, "$1");

/** The entries that another repository would lack. A global file counts too, because it may apply to one directory. */
export function ownEntries(config: GitConfig): ConfigEntry[] {
  const general = openConfig({ repository: null });
  return config.entries().filter(({ key, value, level }) =>
    level === "local" || level === "worktree" || !general.getAll(key).includes(value ?? "")
  );
}

/** How `remote` reaches its host, as the settings of another repository's `origin`. */
export function routeOf(config: GitConfig, remote: string): ConfigEntry[] {
  return ["agentqhost", "proxy", "proxyauthmethod"]
    .map((name) => ({
      key: `remote.origin.${name}`,
      value: config.get(`remote.${remote}.${name}`),
    }))
    .filter(({ value }) => value !== null);
}

/** A proxy's URL may have no scheme, so any `@` counts. */
export const mayHavePassword = ({ value }: ConfigEntry): boolean => value?.includes("@") ?? false;

/** The settings with which another repository reaches `whole`, the URL of `remote`, by that URL without the password. */
export function loginOf(config: GitConfig, remote: string, whole: string): ConfigEntry[] {
  const url = withoutPassword(whole);
  return [
    ...ownEntries(config).filter(({ key }) => LOGIN.test(key)).map((one) =>
      limitToServer(one, url)
    ),
    ...routeOf(config, remote).filter(mayHavePassword),
    ...url === whole ? [] : [{ key: `url.${whole}.insteadof`, value: url }],
  ];
}

/** An agent's environment applies to every repository, so a header must not go to every server. */
function limitToServer({ key, value }: ConfigEntry, url: string): ConfigEntry {
  const server = /^https?:\/\/[^/]+/i.exec(url)?.[0];
  const [section, name, more] = key.split(".");
  return { key: server && more === undefined ? `${section}.${server}.${name}` : key, value };
}

/** The changes to the environment that add these settings, and that lead no command to the caller's clone. */
export const environmentWith = (settings: readonly ConfigEntry[]): Env =>
  childEnvironment(process.env, [...settings, ...commandEntries(process.env)]);

/** Adds settings to the repository's configuration, in memory. */
export function withSettings(repository: Repository, settings: readonly ConfigEntry[]): Repository {
  if (settings.length === 0) return repository;
  const { gitDir, commonDir, workTree } = repository;
  const branch = (): string | null => repository.head().branch;
  const config = openConfig({
    repository: { gitDir, commonDir, workTree, branch, worktreeConfig: false },
    env: { ...process.env, ...environmentWith(settings) },
  });
  return Object.defineProperty(repository, "config", { value: config });
}

/** Only a lender that has the clone's origin among its own remotes gives its login. */
export function withBorrowedLogin(repository: Repository): Repository {
  const path = readText(join(repository.commonDir, LENDER_FILE));
  const lender = path === null ? undefined : attempt(() => openRepository(path).config);
  if (lender === undefined) return repository;
  const found = lender.entries().flatMap(({ key, value }) => {
    const [, remote, field] = /^remote\.(.+)\.(url|pushurl)$/s.exec(key) ?? [];
    if (!remote || !value) return [];
    return { remote, whole: rewriteUrl(lender, value, field === "url" ? "push" : "fetch") };
  }).find(({ whole }) => withoutPassword(whole) === repository.config.get("remote.origin.url"));
  if (found === undefined) return repository;
  const login = loginOf(lender, found.remote, found.whole);
  // An agent has the login in its environment already, and servers refuse a header that comes twice.
  const given = new Set(commandEntries(process.env).map(({ key }) => key));
  return withSettings(repository, login.filter(({ key }) => !given.has(key)));
}
