/**
 * Chooses the credential for each request of a session, and replaces one that the server rejects.
 *
 *   the accepted one ── 401 ▶ read the settings again ▶ URL, AGENTQ_TOKEN, http.extraHeader ▶ git's stores ▶ gh, glab
 *
 * Requests overlap, so each one searches by itself. They share only a credential that the server has not rejected.
 */
import type { AgentqError } from "../../../errors.ts";
import type { Login } from "../../types.ts";
import { redactUrl } from "../remote.ts";
import { authorization } from "./authorization.ts";
import type { HttpResponse } from "./client.ts";
import type { ConnectOptions } from "./connect.ts";
import {
  type CredentialContext,
  type FoundCredential,
  givenCredential,
  givenCredentials,
  notifyHelpers,
  OWN_TOKEN,
  type StoredCredential,
  storedCredentials,
} from "./credentials.ts";
import { extraHeaders } from "./extra-headers.ts";
import { drain, headerRefusal, unauthorized } from "./failure.ts";
import { hostTokens } from "./host-tokens.ts";
import { type RemoteSettings, rereadSettings } from "./reread.ts";
import { httpSettings } from "./settings.ts";

/** A header without a value removes ours. */
export type Header = readonly [name: string, value: string | null];

/** One way to sign a request for the repository at `url`. */
interface Attempt extends RemoteSettings {
  readonly credential: FoundCredential | null;
  /** The credential, if its outcome is reported to the helpers. */
  readonly helped?: StoredCredential;
}

export interface SignIn {
  /**
   * Calls `send` with the credential and the configured headers, and again with the next credential after each 401.
   * @throws `auth-required`
   */
  request(
    send: (headers: readonly Header[]) => Promise<HttpResponse>,
    signal?: AbortSignal,
  ): Promise<HttpResponse>;
  /** Later requests go to `url`. No credential follows them to another server. */
  redirect(url: URL): void;
  login(): Login | null;
}

const MAX_CREDENTIALS = 8;
const EXTRA_HEADER = "http.extraHeader";

export const isAuthorization = ([name]: Header): boolean => /^authorization$/i.test(name);

/** @param home the repository before any redirect. Only its server gets the configured secrets. */
export function createSignIn(home: URL, options: ConnectOptions): SignIn {
  const { env, base } = options;
  const first: Attempt = {
    url: home,
    config: options.config,
    credential: givenCredential(home, env, options.config),
  };
  let accepted = first;
  const stored = new WeakSet<StoredCredential>();

  function configuredHeaders({ url, config }: RemoteSettings): Header[] {
    if (url.origin !== home.origin) return [];
    return extraHeaders(httpSettings(config, url).all("extraHeader"));
  }

  const usesHeader = (attempt: Attempt): boolean =>
    attempt.credential?.source !== OWN_TOKEN && configuredHeaders(attempt).some(isAuthorization);

  function headersOf(attempt: Attempt): Header[] {
    const configured = configuredHeaders(attempt);
    if (attempt.credential === null || usesHeader(attempt)) return configured;
    const others = configured.filter((header) => !isAuthorization(header));
    return [["Authorization", authorization(attempt.credential)], ...others];
  }

  /** Yields the next attempt after each one that the caller has added to `rejected`. */
  async function* attempts(
    start: Attempt,
    rejected: readonly Attempt[],
    context: Omit<CredentialContext, "config">,
  ): AsyncGenerator<Attempt, void, undefined> {
    const isNew = (attempt: Attempt): boolean =>
      rejected.every((old) => String(headersOf(old)) !== String(headersOf(attempt)));
    yield start;
    if (accepted.url.origin === start.url.origin && isNew(accepted)) yield accepted;

    const { url, config } = rereadSettings(start.url, options);
    const given = url.origin === home.origin ? givenCredentials(url, env, config) : [];
    const hasHeader = configuredHeaders({ url, config }).some(isAuthorization);
    for (const credential of hasHeader ? [...given, null] : given) {
      if (isNew({ url, config, credential })) yield { url, config, credential };
    }
    if (hasHeader) return;
    // Git's own sources come first, so that agentq pushes as the same account as git.
    for (const source of [storedCredentials, hostTokens]) {
      for await (const credential of source(url, { ...context, config })) {
        yield { url, config, credential, ...credential.helped && { helped: credential } };
      }
    }
  }

  function refusal(url: URL, rejected: readonly Attempt[], problems: string[]): AgentqError {
    const name = redactUrl(url.href);
    if (rejected.every(usesHeader)) return headerRefusal(name);
    const sources = rejected.flatMap((one) =>
      usesHeader(one) ? EXTRA_HEADER : one.credential?.source ?? []
    );
    const isWithheld = url.origin !== home.origin && headersOf(first).length > 0;
    return unauthorized(name, sources, problems, isWithheld ? redactUrl(home.href) : null);
  }

  return {
    async request(send, signal) {
      const start = accepted;
      const rejected: Attempt[] = [];
      const problems: string[] = [];
      const context = { env, base, problems, ...signal && { signal } };
      for await (const attempt of attempts(start, rejected, context)) {
        const { url, config, helped } = attempt;
        const accept = (): void => {
          if (attempt !== start && url.origin === accepted.url.origin) accepted = attempt;
        };
        const response = await send(headersOf(attempt)).catch((error) => {
          // Another failure says nothing against the credential, so a retry need not ask for it again.
          accept();
          throw error;
        });
        if (response.status !== 401) {
          accept();
          if (helped && !stored.has(helped) && response.status === 200) {
            stored.add(helped);
            await notifyHelpers("store", url, helped, { ...context, config });
          }
          return response;
        }
        await drain(response);
        if (helped) await notifyHelpers("erase", url, helped, { ...context, config });
        rejected.push(attempt);
        if (rejected.length > MAX_CREDENTIALS) break;
      }
      throw refusal(start.url, rejected, problems);
    },
    redirect(url) {
      const isSameServer = url.origin === accepted.url.origin;
      accepted = isSameServer
        ? { ...accepted, url }
        : { url, config: accepted.config, credential: null };
    },
    login() {
      const { url, credential, helped } = accepted;
      if (credential === null || credential.header !== undefined) return null;
      return { ...credential, server: new URL(url.origin), isHelped: helped !== undefined };
    },
  };
}
