/**
 * Smart HTTP: a GET fetches a service's advertisement, and each request to the service is a POST. Redirects
 * and credentials are handled as in git. Error statuses become typed errors.
 *
 *   GET info/refs?service=S ── 401 ▶ next credential, again │ 3xx ▶ new base (first request only)
 *      │ 200
 *   POST S ── 401 ▶ next credential, again │ 403, 404, 413, 5xx ▶ error │ 200 ▶ packets
 */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { AgentqError } from "../../../errors.ts";
import { AGENT } from "../protocol/agent.ts";
import type { RateLimiter, RepeatRules } from "../protocol/rate-limit.ts";
import { redactUrl } from "../remote.ts";
import type { SilenceWatch } from "../silence.ts";
import type { Login } from "../../types.ts";
import { createHttpClient, type HttpResponse } from "./client.ts";
import { type ConnectOptions, connector } from "./connect.ts";
import { drain, expectType, failureOf } from "./failure.ts";
import { createOptionalLogin } from "./optional-login.ts";
import { redirected } from "./redirect.ts";
import { hasControl, type HttpRequest } from "./send.ts";
import { checkHttpSettings, httpSettings, lowSpeed, redirectMode } from "./settings.ts";
import { unlessShed } from "./shed.ts";
import { createSignIn, type Header, isAuthorization } from "./sign-in.ts";

export type Service = "git-upload-pack" | "git-receive-pack";

export interface SmartHttp {
  /** The server's name in messages. */
  readonly name: string;
  /** Whether a redirect changed the base URL. */
  readonly isRedirected: boolean;
  advertise(
    service: Service,
    signal?: AbortSignal,
  ): Promise<AsyncGenerator<Buffer, void, undefined>>;
  call(
    service: Service,
    body: Uint8Array | (() => Iterable<Uint8Array>),
    options?: { version?: 2; signal?: AbortSignal; onSent?: () => void; rules?: RepeatRules },
  ): Promise<AsyncGenerator<Buffer, void, undefined>>;
  /** The credential in use, if it is a user and a password. */
  login(): Login | null;
  close(): void;
}

export interface SmartOptions extends ConnectOptions {
  readonly timeouts: { connect?: number; idle?: number; total?: number };
  readonly limiter: RateLimiter;
  readonly silence?: SilenceWatch | undefined;
}

const ASKED = { "git-upload-pack": "the request", "git-receive-pack": "the push" };
/** Git's limit. */
const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];

export function openSmartHttp(url: URL, options: SmartOptions): SmartHttp {
  const { config, env, timeouts } = options;
  let base = new URL(url);
  base.hash = "";
  base.search = "";
  checkHttpSettings(httpSettings(config, base));
  const slow = timeouts.idle === undefined ? lowSpeed(httpSettings(config, base), env) : null;
  const limits = {
    connectMs: timeouts.connect ?? 30_000,
    idleMs: timeouts.idle ?? 120_000,
    ...slow,
  };
  const client = createHttpClient({
    connect: connector(url, options, limits),
    totalMs: timeouts.total ?? 30 * 60_000,
    silence: options.silence,
  });
  const userAgent = env.GIT_HTTP_USER_AGENT || httpSettings(config, base).get("userAgent") ||
    `git/${AGENT}`;
  if (hasControl(userAgent)) {
    const setting = env.GIT_HTTP_USER_AGENT ? "GIT_HTTP_USER_AGENT" : "http.userAgent";
    throw new AgentqError("config-invalid", `${setting} has a control character in it.`);
  }
  const signIn = createSignIn(base, options);
  let optionalLogin = createOptionalLogin(base, options);
  const first = base;
  const name = () => redactUrl(base.href);

  /** Sends a request for the current base URL with a credential that the server accepts. */
  function authorized(
    service: Service,
    request: HttpRequest,
    rules?: RepeatRules,
  ): Promise<HttpResponse> {
    const own: HttpRequest["headers"] = [
      ["User-Agent", userAgent],
      // Servers disagree about what "deflate" means, so it is not offered.
      ["Accept-Encoding", "gzip"],
      ...request.headers,
    ];
    async function exchange(added: readonly Header[]): Promise<HttpResponse> {
      const answer = await client.request({ ...request, headers: overridden(own, added) });
      const isFailure = answer.status >= 400 && answer.status !== 401;
      if (isFailure) throw await failureOf(answer, name(), ASKED[service]);
      return await unlessShed(answer, name());
    }
    // Another request may be redirected while this one waits.
    const withLogin = optionalLogin;
    function send(added: readonly Header[]): Promise<HttpResponse> {
      const isAnonymousRead = service === "git-upload-pack" && !added.some(isAuthorization);
      const attempt = (): Promise<HttpResponse> =>
        isAnonymousRead
          ? withLogin((login) => exchange([...login, ...added]), request.signal)
          : exchange(added);
      return options.limiter.run(attempt, request.signal, rules);
    }
    return signIn.request(send, request.signal);
  }

  const followRedirects = () => redirectMode(httpSettings(config, base));

  function redirect(response: HttpResponse, requested: URL, suffix: string): void {
    const mode = followRedirects();
    const next = redirected(response, { base, requested, suffix, mode, name: name() });
    signIn.redirect(next);
    optionalLogin = createOptionalLogin(next, options);
    base = next;
  }

  const at = (suffix: string): URL => {
    const target = new URL(base);
    target.username = target.password = "";
    return new URL(target.href.replace(/\/+$/, "") + suffix);
  };

  return {
    get name() {
      return name();
    },
    get isRedirected() {
      return base !== first;
    },
    async advertise(service, signal) {
      const suffix = `/info/refs?service=${service}`;
      for (let redirects = 0;; redirects++) {
        const requested = at(suffix);
        const response = await authorized(service, {
          method: "GET",
          url: requested,
          repeatable: true,
          headers: Object.entries({
            Accept: "*/*",
            Pragma: "no-cache",
            ...(service === "git-upload-pack" ? { "Git-Protocol": "version=2" } : {}),
          }),
          signal,
        });
        if (REDIRECTS.includes(response.status)) {
          await drain(response);
          if (redirects >= MAX_REDIRECTS) {
            throw new AgentqError("protocol-error", `${name()} redirects too many times.`);
          }
          redirect(response, requested, suffix);
          continue;
        }
        if (response.status !== 200) throw await failureOf(response, name(), ASKED[service]);
        await expectType(response, `application/x-${service}-advertisement`, name());
        return response.body;
      }
    },
    async call(service, body, { version, signal, onSent, rules } = {}) {
      const { content, encoding } = prepared(service, body, httpSettings(config, base));
      const suffix = `/${service}`;
      for (let redirects = 0;; redirects++) {
        const requested = at(suffix);
        const response = await authorized(service, {
          method: "POST",
          url: requested,
          headers: Object.entries({
            Accept: `application/x-${service}-result`,
            "Content-Type": `application/x-${service}-request`,
            ...encoding,
            ...(version === 2 ? { "Git-Protocol": "version=2" } : {}),
          }),
          body: content,
          repeatable: service === "git-upload-pack",
          signal,
          onSent,
        }, rules);
        if (response.status === 200) {
          await expectType(response, `application/x-${service}-result`, name());
          return response.body;
        }
        // Only these statuses keep the method. A server that redirects has not processed the request.
        const always = followRedirects() === "true";
        const followed = always && [307, 308].includes(response.status);
        if (!followed || redirects >= MAX_REDIRECTS) {
          throw await failureOf(response, name(), ASKED[service]);
        }
        await drain(response);
        redirect(response, requested, suffix);
      }
    },
    login: signIn.login,
    close: () => client.close(),
  };
}

/** As in curl, a header replaces ours of the same name, and one without a value only removes it. */
function overridden(own: HttpRequest["headers"], added: readonly Header[]): HttpRequest["headers"] {
  const named = new Set(added.map(([name]) => name.toLowerCase()));
  return [
    ...own.filter(([name]) => !named.has(name.toLowerCase())),
    ...added.flatMap(([name, value]) => value === null ? [] : [[name, value] as const]),
  ];
}

/** As in git, a fetch request larger than this many bytes is compressed. Packs are already compressed. */
const WORTH_COMPRESSING = 1024;

/** Compresses a request's body if it is large, and buffers it if the settings require that. */
function prepared(
  service: Service,
  body: Uint8Array | (() => Iterable<Uint8Array>),
  settings: ReturnType<typeof httpSettings>,
): { content: typeof body; encoding: Record<string, string> } {
  if (body instanceof Uint8Array) {
    const worth = service === "git-upload-pack" && body.length > WORTH_COMPRESSING;
    if (!worth) return { content: body, encoding: {} };
    return { content: gzipSync(body), encoding: { "Content-Encoding": "gzip" } };
  }
  const buffer = settings.integer("postBuffer") ?? 0;
  const chunks: Uint8Array[] = [];
  let size = 0;
  for (const chunk of buffer > 0 ? body() : []) {
    chunks.push(chunk);
    if ((size += chunk.length) > buffer) break;
  }
  return { content: size > 0 && size <= buffer ? Buffer.concat(chunks) : body, encoding: {} };
}
