/**
 * Signs a read that the server would also serve anonymously: if `http.proactiveAuth` is set, or once the server has
 * throttled an anonymous read.
 *
 * Such a read must not get worse. So nobody is prompted, no credential is erased, and the read is anonymous again if the
 * server accepts none. Pushes do not use this login, because it may be another account than git would push with.
 */
import { isAgentqError } from "../../../errors.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { isRateLimit } from "../protocol/rate-limit.ts";
import { authorization } from "./authorization.ts";
import type { HttpResponse } from "./client.ts";
import type { ConnectOptions } from "./connect.ts";
import { storedCredentials } from "./credentials.ts";
import { drain } from "./failure.ts";
import { hostTokens } from "./host-tokens.ts";
import { httpSettings } from "./settings.ts";
import type { Header } from "./sign-in.ts";

/** Sends the read with these further headers. It throws for an error status other than 401. */
type Send = (headers: readonly Header[]) => Promise<HttpResponse>;

export type OptionalLogin = (send: Send, signal: AbortSignal | undefined) => Promise<HttpResponse>;

/** The settings that keep a credential helper from prompting. */
const NO_PROMPTS = { GIT_TERMINAL_PROMPT: "0", GCM_INTERACTIVE: "never" };

/** Null if the server does not let this credential read. */
async function sendSigned(send: Send, value: string): Promise<HttpResponse | null> {
  try {
    const response = await send([["Authorization", value]]);
    if (response.status !== 401) return response;
    await drain(response);
  } catch (error) {
    if (isRateLimit(error) || !isAgentqError(error, "forbidden", "origin-not-found")) throw error;
  }
  return null;
}

/** The login is that of the repository at `url`, and must not be used for any other. */
export function createOptionalLogin(url: URL, options: ConnectOptions): OptionalLogin {
  const { config, env, base } = options;
  let isWanted = /^(basic|auto)$/.test(httpSettings(config, url).get("proactiveAuth") ?? "");
  /** The search is not repeated after it has failed, because hosts block an address after many failed logins. */
  let isExhausted = false;
  let current: string | null = null;

  async function* candidates(signal: AbortSignal | undefined): AsyncGenerator<string> {
    if (current !== null) yield current;
    const context = { config, env: { ...env, ...NO_PROMPTS }, base, signal, problems: [] };
    for (const source of [storedCredentials, hostTokens]) {
      for await (const credential of source(url, { ...context, skipsAskpass: true })) {
        yield authorization(credential);
      }
    }
  }

  async function signed(send: Send, signal: AbortSignal | undefined): Promise<HttpResponse | null> {
    if (isExhausted) return null;
    const tried = new Set<string>();
    for await (const value of candidates(signal)) {
      if (tried.has(value)) continue;
      tried.add(value);
      current = value;
      const response = await sendSigned(send, value);
      if (response !== null) return response;
    }
    throwIfAborted(signal);
    isExhausted = true;
    return null;
  }

  return async (send, signal) => {
    if (isWanted) return await signed(send, signal) ?? await send([]);
    try {
      return await send([]);
    } catch (error) {
      if (!isRateLimit(error)) throw error;
      isWanted = true;
      const response = await signed(send, signal);
      if (response === null) throw error;
      return response;
    }
  };
}
