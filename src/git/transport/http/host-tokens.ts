/**
 * Finds the tokens of GitHub's and GitLab's command-line tools. A server can claim to be either host, so a token
 * goes only to the name that it was issued for.
 */
import { HOSTS } from "../../hosts.ts";
import { findProgram } from "../../config/installed-git.ts";
import { type ProgramContext, run } from "./credential-programs.ts";
import type { StoredCredential } from "./credentials.ts";
import type { Env } from "../../config/config-sources.ts";

const GITHUB = ["GH_TOKEN", "GITHUB_TOKEN"];
const ENTERPRISE = ["GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN"];
/** A locked keyring can keep gh waiting. */
const GH_LIMIT_MS = 20_000;

/** Yields the tokens in the environment that belong to the server of `url`, then the one that gh has stored for it. */
export async function* hostTokens(
  url: URL,
  context: ProgramContext,
): AsyncGenerator<StoredCredential, void, undefined> {
  const isLoopback = ["127.0.0.1", "[::1]", "localhost"].includes(url.hostname);
  if (url.protocol !== "https:" && !isLoopback) return;
  const { env } = context;
  for (const name of variablesFor(url, env)) yield* credentialOf(env[name], name);
  const gh = findProgram("gh", env);
  if (gh === null) return;
  // gh prints GH_ENTERPRISE_TOKEN for any unknown host, so it must not see the variables.
  const hidden = Object.fromEntries([...GITHUB, ...ENTERPRISE].map((name) => [name, undefined]));
  const args = ["auth", "token", "--hostname", url.host];
  const stored = await run(gh, args, "", { ...context, env: { ...env, ...hidden } }, GH_LIMIT_MS);
  yield* credentialOf(stored, "gh auth token");
}

function variablesFor(url: URL, env: Env): string[] {
  if (HOSTS.github.service?.names.test(url.host)) return GITHUB;
  return [
    ...namesHost(env.GH_HOST, url) ? ENTERPRISE : [],
    ...namesHost(env.GITLAB_HOST || "gitlab.com", url) ? ["GITLAB_TOKEN"] : [],
  ];
}

/** @param setting a host's name, or its URL */
function namesHost(setting: string | undefined, { host }: URL): boolean {
  const text = setting?.includes("://") ? setting : `https://${setting ?? ""}`;
  return URL.canParse(text) && new URL(text).host === host;
}

/** Empty unless `text` is one word of printable ASCII. */
function credentialOf(text: string | null | undefined, source: string): StoredCredential[] {
  const password = text?.trim() ?? "";
  if (!/^[!-~]+$/.test(password)) return [];
  return [{ username: "x-access-token", password, source, helped: false }];
}
