/** Calls a host's REST API: validates replies, reads all pages, revalidates with ETags and waits for rate limits. */
import * as z from "zod/mini";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { type HostKind, HOSTS } from "../../../git/hosts.ts";
import { retryTransient } from "../../../git/transport/protocol/again.ts";
import { type RateLimiter, rateLimitHint } from "../../../git/transport/protocol/rate-limit.ts";
import { classifyAnswer } from "../../../git/transport/protocol/temporary.ts";
import { withoutSecrets } from "../../../secrets/redactor.ts";
import { oneLine } from "./host.ts";
import type { Reply, Request, Wire } from "./wire.ts";
import { setNewest } from "../../../platform/recent-entries.ts";

const MAX_PAGES = 100;
const MAX_CACHED = 128;

type Schema<T> = z.ZodMiniType<T>;

export interface Api {
  requests(): number;
  get<T>(url: string, schema: Schema<T>, signal: AbortSignal): Promise<T>;
  /** Reads every page. `schema` turns one page into its items. */
  list<T>(url: string, schema: Schema<T[]>, signal: AbortSignal): Promise<T[]>;
  /** Reads a job's log, from the API or from where that redirects to. Null if there is none. */
  log(url: string, signal: AbortSignal): Promise<string | null>;
  /** It is repeated only after a rate limit. */
  send<T>(request: Request, schema: Schema<T>, signal: AbortSignal): Promise<T>;
}

/** A schema whose value is passed through `convert`. */
export const mapped = <A, B>(schema: Schema<A>, convert: (value: A) => B): Schema<B> =>
  z.pipe(schema, z.transform(convert)) as Schema<B>;

/** A date, in milliseconds. */
export const time: Schema<number> = mapped(z.iso.datetime({ offset: true }), Date.parse);

/** Whether a branch is protected. All hosts use this field. */
export const protection: Schema<boolean> = mapped(
  z.object({ protected: z.boolean() }),
  (branch) => branch.protected,
);

/** A `catch` handler that gives null for these HTTP statuses. */
export const nullOn = (...statuses: number[]) => (error: unknown): null => {
  if (hasStatus(error, ...statuses)) return null;
  throw error;
};

export const hasStatus = (error: unknown, ...statuses: number[]): error is AgentqError =>
  isAgentqError(error) && !error.details?.rateLimited &&
  statuses.includes(Number(error.details?.status));

export function createApi(
  kind: HostKind,
  send: Wire["send"],
  limiter: RateLimiter,
  download?: (url: URL, signal: AbortSignal) => Promise<Reply>,
): Api {
  const cache = new Map<string, Reply>();
  let requests = 0;

  const exchange = (request: Request, signal: AbortSignal): Promise<Reply> =>
    limiter.run(async () => {
      const reply = await send(request, signal);
      if (HOSTS[kind].api.countsUnchanged || reply.status !== 304) requests++;
      const isExpected = reply.status === 304 || request.isLog && reply.status === 302;
      if (reply.status >= 300 && !isExpected) throw failure(kind, request, reply);
      return reply;
    }, signal);

  async function read(url: string, signal: AbortSignal): Promise<Reply> {
    const cached = cache.get(url);
    const headers = cached && { "if-none-match": cached.headers.get("etag")! };
    const fresh = await retryTransient(
      () => exchange({ method: "GET", url, headers }, signal),
      signal,
    );
    const reply = fresh.status === 304 && cached ? cached : fresh;
    if (reply.headers.has("etag")) setNewest(cache, url, reply, MAX_CACHED);
    else cache.delete(url);
    return reply;
  }

  function validate<T>(url: string, schema: Schema<T>, { json }: Reply): T {
    const parsed = z.safeParse(schema, json);
    if (parsed.success) return parsed.data;
    const field = parsed.error.issues[0]!.path.join(".") || "its body";
    const problem = json === undefined ? "it is not JSON" : `${field} is missing or invalid`;
    throw new AgentqError(
      "host-error",
      `The reply of ${url} is not what ${HOSTS[kind].name} sends: ${problem}.`,
      // A maintenance page goes away by itself.
      { retryable: json === undefined },
    );
  }

  return {
    requests: () => requests,
    get: async (url, schema, signal) => validate(url, schema, await read(url, signal)),
    send: async (request, schema, signal) =>
      validate(request.url, schema, await exchange(request, signal)),
    async log(url, signal) {
      const ask = () => exchange({ method: "GET", url, isLog: true }, signal);
      const reply = await retryTransient(ask, signal).catch(nullOn(404, 410));
      if (reply?.status !== 302) return reply?.text ?? null;
      const location = reply.headers.get("location") ?? "";
      const next = URL.canParse(location) ? new URL(location) : null;
      if (next === null || !["https:", new URL(url).protocol].includes(next.protocol)) return null;
      const stored = await download?.(next, signal);
      return stored?.status === 200 ? stored.text! : null;
    },
    async list(url, schema, signal) {
      const [parameter, size] = HOSTS[kind].api.pageSize;
      const items = [];
      // Pages are requested by number, so that a Link header cannot send the token elsewhere.
      for (let page = 1; page <= MAX_PAGES; page++) {
        const query = `${url.includes("?") ? "&" : "?"}${parameter}=${size}&page=${page}`;
        const reply = await read(url + query, signal);
        const found = validate(url, schema, reply);
        items.push(...found);
        // A cached full page has the headers of a time when it may have been the last.
        const hasMore = found.length >= size ||
          /rel="next"/.test(reply.headers.get("link") ?? "") ||
          items.length < Number(reply.headers.get("x-total-count"));
        if (found.length === 0 || !hasMore) return items;
      }
      throw new AgentqError("host-error", `${url} has more than ${MAX_PAGES} pages.`);
    },
  };
}

const words = z.catch(z.optional(z.union([z.string(), z.array(z.string())])), undefined);
const errorBody = z.object({
  message: words,
  error: words,
  error_description: words,
  errors: z.catch(z.array(mapped(z.object({ message: words }), ({ message }) => message)), []),
});

function failure(kind: HostKind, { method, url }: Request, reply: Reply): AgentqError {
  const { status, headers, json } = reply;
  const said = oneLine(withoutSecrets(
    Object.values(z.safeParse(errorBody, json).data ?? {}).flat(2).filter(Boolean).join("; "),
  ));
  const message = `${HOSTS[kind].name} answered ${method} ${url.split("?")[0]} ` +
    `with HTTP ${status}${said ? `: ${said}` : "."}`;
  const details = { status, remoteOutput: said };
  const retryAfter = pauseOf(reply, said);
  if (retryAfter !== null) {
    return new AgentqError("server-error", message, {
      hint: rateLimitHint(retryAfter),
      details: { ...details, rateLimited: true, retryAfter },
    });
  }
  if (classifyAnswer({ status })) return new AgentqError("server-error", message, { details });
  const needs = oneLine(headers.get("x-accepted-github-permissions") ?? HOSTS[kind].permissions);
  if (status === 403) {
    return new AgentqError("forbidden", message, { details, hint: `The token needs ${needs}.` });
  }
  const hint = status < 400
    ? "The repository may have moved. Update the remote's URL."
    : status === 404
    ? `Check that the token's account can see the repository, that the token has ${needs}, and "host" in agentq.json.`
    : undefined;
  return new AgentqError("host-error", message, { details, hint });
}

/** The seconds to wait if the reply is a rate limit, otherwise null. */
function pauseOf({ status, headers }: Reply, said: string): number | null {
  const now = Date.parse(headers.get("date") ?? "") || Date.now();
  const until = (ms: number): number => Math.max(1, Math.ceil((ms - now) / 1000)) || 60;
  const after = headers.get("retry-after");
  if (after) return until(/^\d{1,9}$/.test(after) ? now + Number(after) * 1000 : Date.parse(after));
  if (status !== 403 && status !== 429) return null;
  if (headers.get("x-ratelimit-remaining") === "0") {
    return until(Number(headers.get("x-ratelimit-reset")) * 1000);
  }
  const isLimited = classifyAnswer({ status, output: said })?.kind === "rate-limit";
  return isLimited ? 60 : null;
}
