/**
 * Finds HTTP credentials. The URL's user and password, AGENTQ_TOKEN and http.extraHeader are known from the
 * start. The rest are tried in git's order when the server asks: ~/.netrc, credential helpers,
 * ~/.git-credentials, the URL's user alone, GIT_ASKPASS. agentq never prompts on a terminal, and never puts a
 * credential in an error, a log or a process's arguments.
 *
 *   get ▶ helper 1 ▶ helper 2 … ▶ askpass ──▶ 200: every helper is told to store what was found
 *                                       └──▶ 401: every helper is told to erase it, its helper is asked
 *                                                 once more, and the search goes on
 */
import type { GitConfig } from "../../config/config.ts";
import {
  helperCommand,
  type ProgramContext,
  run,
  runHelper,
  whyFailed,
} from "./credential-programs.ts";
import type { Credential } from "./authorization.ts";
import { decode } from "./credential-bytes.ts";
import { helperName, helpersFor, placeOf, question } from "./credential-settings.ts";
import { type CredentialPlace, forget, keep, lookUp, storeFiles } from "./credential-store.ts";
import { netrcCredential } from "./netrc.ts";
import { hasControl } from "./send.ts";
import type { Env } from "../../config/config-sources.ts";

export interface FoundCredential extends Credential {
  /** Where the credential came from, for messages. */
  readonly source: string;
}

/** A credential from one of git's stores. */
export interface StoredCredential extends FoundCredential {
  /** Whether to report the outcome to the helpers. True if it came from a helper or askpass. */
  readonly helped: boolean;
  /** A helper's other fields, to pass on to the other helpers. */
  readonly more?: ReadonlyMap<string, string>;
}

export interface CredentialContext extends ProgramContext {
  readonly config: GitConfig;
  /** Collects, for messages, which programs are missing or have failed. */
  readonly problems: string[];
  /** An askpass program prompts, so it is left out where no credential is needed. */
  readonly skipsAskpass?: boolean;
}

/** The source of the credential that goes before an Authorization in `http.extraHeader`, such as a CI job's token. */
export const OWN_TOKEN = "AGENTQ_TOKEN";

/** The capability for the `authtype` and `credential` fields. */
const AUTHTYPE = "capability[]=authtype";

/**
 * The credential that is known from the start. A token is sent with the user name from the URL or
 * `credential.username`, or else `x-access-token`, the name that major hosts document for tokens.
 */
export function givenCredential(url: URL, env: Env, config: GitConfig): FoundCredential | null {
  const username = decode(url.username);
  const password = decode(url.password);
  // A token that was read from a file often ends in a newline.
  const token = env.AGENTQ_TOKEN?.replace(/[\r\n]+$/, "");
  // GitLab's runner puts the job's own token into the URL. That token starts no pipeline.
  if (token && username === "gitlab-ci-token") {
    return { username: "x-access-token", password: token, source: OWN_TOKEN };
  }
  if (password !== "") return { username, password, source: "the url" };
  if (token) {
    const user = username || placeOf(url, config)?.username || "x-access-token";
    return { username: user, password: token, source: OWN_TOKEN };
  }
  return null;
}

/** {@link givenCredential}, and then `AGENTQ_TOKEN` if the URL's password goes before it. */
export function givenCredentials(url: URL, env: Env, config: GitConfig): FoundCredential[] {
  const first = givenCredential(url, env, config);
  if (first === null) return [];
  if (first.source === OWN_TOKEN) return [first];
  // Before a dummy password, the user name is the URL's token.
  const username = /^x(-oauth-basic)?$/.test(url.password) ? "" : url.username;
  const own = givenCredential(Object.assign(new URL(url), { username, password: "" }), env, config);
  return own ? [first, own] : [first];
}

/** Yields git's stored credentials one by one, until the server accepts one. */
export async function* storedCredentials(
  url: URL,
  context: CredentialContext,
): AsyncGenerator<StoredCredential, void, undefined> {
  const { config, env } = context;
  const netrc = netrcCredential(url.hostname, decode(url.username), env, context.base);
  if (netrc) {
    yield { ...netrc, source: env.NETRC ? "the file of NETRC" : "~/.netrc", helped: false };
  }
  let place: CredentialPlace | null = placeOf(url, config);
  if (place !== null) {
    const helpers = helpersFor(url, config);
    for (const [index, helper] of helpers.entries()) {
      const source = helperName(helper, index);
      const found = await askHelper(helper, place, context);
      if (typeof found === "string") {
        context.problems.push(`${source} ${found}`);
        continue;
      }
      if (found === null) continue;
      const username: string = found.get("username") ?? place.username ?? "";
      const credential = credentialIn(found, place, source);
      if (credential) {
        yield credential;
        yield* renewedBy(helper, credential, place, context);
      } else if (username !== "") place = { ...place, username };
      // After a `url` field, git asks no more helpers.
      if (found.has("url")) break;
      // The helper asked to stop the search.
      if (/^(1|true)$/.test(found.get("quit") ?? "")) return;
    }
    // Read the files of the `store` helper even if it is not configured.
    const unused = !helpers.some(isStore);
    const kept = unused ? lookUp(await storeFiles("store", context), place) : null;
    if (kept) yield { ...kept, source: "git's credentials file", helped: false };
  }
  // `https://TOKEN@host`. It comes after the helpers, so a plain user name causes no failed attempt.
  if (url.username !== "" && url.password === "") {
    yield {
      username: decode(url.username),
      password: "",
      source: "the url (a user without a password)",
      helped: false,
    };
  }
  const asked = context.skipsAskpass ? null : await fromAskpass(url, place, context);
  if (asked) yield { ...asked, source: "the askpass program", helped: true };
}

/** Tells every helper, as git does, that a server accepted (`store`) or rejected (`erase`) a credential. */
export async function notifyHelpers(
  action: "store" | "erase",
  url: URL,
  credential: StoredCredential,
  context: CredentialContext,
): Promise<void> {
  const { config } = context;
  const place = placeOf(url, config);
  if (place === null) return;
  for (const helper of helpersFor(url, config)) {
    if (isStore(helper)) {
      // The `store` helper's files can hold only a user name and password.
      if (credential.header !== undefined) continue;
      const files = await storeFiles(helper, context);
      if (action === "store") keep(files, place, credential);
      else forget(files, place, credential);
      continue;
    }
    const command = await helperCommand(helper, context);
    if (command === null) continue;
    const fields: Record<string, string> = { ...place };
    const { username, password, header } = credential;
    const typed = header === undefined
      ? []
      : ["authtype", "credential", "ephemeral", "username", "password"];
    for (const key of ["password_expiry_utc", "oauth_refresh_token", ...typed]) {
      const value = credential.more?.get(key);
      if (value !== undefined) fields[key] = value;
    }
    const input = question(
      header === undefined
        ? { ...fields, username, password }
        : { "capability[]": "authtype", ...fields },
    );
    if (input !== null) {
      await runHelper(`${command} ${action}`, input, {
        ...context,
        isWhole: () => true,
      });
    }
  }
}

/** The credential in a helper's answer, or null if it has none that is still valid. */
function credentialIn(
  found: ReadonlyMap<string, string>,
  place: CredentialPlace,
  source: string,
): StoredCredential | null {
  const username = found.get("username") ?? place.username ?? "";
  const password = found.get("password");
  const header = headerOf(found);
  if ((header ?? password) === undefined || expired(found)) return null;
  return { username, password: password ?? "", header, source, helped: true, more: found };
}

/** Asks a helper again after a rejection. It may have dropped a cached token, or its token has just been replaced. */
async function* renewedBy(
  helper: string,
  rejected: StoredCredential,
  place: CredentialPlace,
  context: CredentialContext,
): AsyncGenerator<StoredCredential, void, undefined> {
  const found = await askHelper(helper, place, context);
  if (found === null || typeof found === "string") return;
  const next = credentialIn(found, place, rejected.source);
  if (next?.username !== rejected.username) return;
  if (next.password !== rejected.password || next.header !== rejected.header) yield next;
}

const isStore = (helper: string) => /^store(\s|$)/.test(helper);

/** A helper's ready-made Authorization value, if it is valid in a header. */
function headerOf(found: ReadonlyMap<string, string>): string | undefined {
  const [type = "", value] = [found.get("authtype"), found.get("credential")];
  const sound = /^[\w!#$%&'*+.^`|~-]+$/.test(type) && value && !hasControl(value);
  return found.has(AUTHTYPE) && sound ? `${type} ${value}` : undefined;
}

function expired(found: ReadonlyMap<string, string>): boolean {
  const at = Number(found.get("password_expiry_utc") ?? Infinity);
  return at * 1000 <= Date.now();
}

const NO_FIELDS = "printed no line such as password=…";

async function askHelper(
  helper: string,
  place: CredentialPlace,
  context: CredentialContext,
): Promise<ReadonlyMap<string, string> | "is not installed" | "failed" | typeof NO_FIELDS | null> {
  if (isStore(helper)) {
    const found = lookUp(await storeFiles(helper, context), place);
    return found && new Map(Object.entries(found));
  }
  const command = await helperCommand(helper, context);
  if (command === null) return "is not installed";
  const input = `${AUTHTYPE}\n${question({ ...place })}`;
  const isWhole = (output: string) => /(?:^|\n)\r?\n/.test(output);
  const output = await runHelper(`${command} get`, input, { ...context, isWhole });
  if (output === null) return "failed";
  return output.trim() !== "" && !/^\w+(\[\])?=/m.test(output)
    ? NO_FIELDS
    : parseHelperOutput(output);
}

/** Parses a helper's output. `url=` expands to its fields and replaces the earlier ones. */
function parseHelperOutput(output: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const line of output.split("\n")) {
    const equals = line.indexOf("=");
    if (equals < 0) continue;
    const value = line.slice(equals + 1).replace(/\r$/, "");
    const key = line.slice(0, equals);
    // Store each item of a multi-valued field under its own key, such as `capability[]=authtype`.
    found.set(key.endsWith("[]") ? `${key}=${value}` : key, value);
    const login = line.startsWith("url=") ? /^[^:/]+:\/\/([^/@]*)@/.exec(value)?.[1] : undefined;
    if (login === undefined) continue;
    const colon = login.indexOf(":");
    found.delete("password");
    found.set("username", decode(colon < 0 ? login : login.slice(0, colon)));
    if (colon >= 0) found.set("password", decode(login.slice(colon + 1)));
  }
  return found;
}

/** GIT_ASKPASS, core.askPass or SSH_ASKPASS: a program that is given the prompt and prints the answer. */
async function fromAskpass(
  url: URL,
  place: CredentialPlace | null,
  context: CredentialContext,
): Promise<Credential | null> {
  const { config, env } = context;
  const program = env.GIT_ASKPASS || config.getPath("core.askPass") || env.SSH_ASKPASS;
  if (!program) return null;
  const path = place?.path === undefined ? "" : `/${place.path}`;
  const ask = async (prompt: string) => {
    const output = await run(program, [prompt], "", context);
    if (output === null) {
      context.problems.push(`the askpass program ${whyFailed(program, context)}`);
    }
    return output?.replace(/\r?\n[\s\S]*$/, "") ?? null;
  };
  const username = place?.username || decode(url.username) ||
    await ask(`Username for '${url.protocol}//${url.host}${path}': `);
  if (!username) return null;
  const user = encodeURIComponent(username);
  const password = await ask(`Password for '${url.protocol}//${user}@${url.host}${path}': `);
  return password === null ? null : { username, password };
}
