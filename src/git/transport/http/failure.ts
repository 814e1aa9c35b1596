/** Turns unexpected HTTP responses into typed errors. `name` is the server's name in messages. */
import { AgentqError } from "../../../errors.ts";
import { rateLimitHint } from "../protocol/rate-limit.ts";
import { classifyAnswer, TRY_LATER_HINT } from "../protocol/temporary.ts";
import { redact } from "../redaction.ts";
import type { HttpResponse } from "./client.ts";

/**
 * The error for 401. `rejected` lists the sources of refused credentials, and `problems` says why programs gave
 * none. `withheld` is the URL that redirected here, whose credential was not forwarded.
 */
export function unauthorized(
  name: string,
  rejected: readonly string[],
  problems: readonly string[],
  withheld: string | null = null,
): AgentqError {
  const had = rejected.length > 0;
  const sources = [...new Set(rejected)].join(" or from ");
  const what = had
    ? `does not accept the credential from ${sources}`
    : "asks for a credential, and there is none";
  if (withheld !== null && !had) {
    return new AgentqError(
      "auth-required",
      `${name} asks for a credential. ${withheld} redirects there, and its credential is not sent to other servers${
        listed(problems)
      }.`,
      { hint: `Set the remote's URL to the target of the redirect.`, details: { status: 401 } },
    );
  }
  const hint = had
    ? `Renew or correct the credential from ${sources}.${
      rejected.includes("AGENTQ_TOKEN") ? TOKEN_USER : ""
    }`
    : problems.length > 0 &&
      "Install or repair that program (`git credential fill` shows its errors), or set AGENTQ_TOKEN.";
  return new AgentqError("auth-required", `${name} ${what}${listed(problems)}.`, {
    ...(hint && { hint }),
    details: { status: 401 },
  });
}

const TOKEN_USER =
  " The user name comes from the URL, then from credential.username, and defaults to x-access-token.";

const listed = (problems: readonly string[]) => problems.map((text) => `; ${text}`).join("");

/** The error for a rejected Authorization header that was set with `http.extraHeader`. */
export function headerRefusal(name: string): AgentqError {
  return new AgentqError(
    "auth-required",
    `${name} does not accept the Authorization of http.extraHeader.`,
    {
      hint: "Correct or remove that setting. No other credential is tried while it is set.",
      details: { status: 401 },
    },
  );
}

/** The error for a proxy that rejects the password from `source`. `source` is null if no password was found. */
export function proxyPasswordRefusal(
  name: string,
  source: string | null,
  problems: readonly string[],
): AgentqError {
  const what = source === null
    ? "asks for a password, and there is none"
    : `does not accept the credential from ${source}`;
  return new AgentqError("auth-required", `${name} ${what}${listed(problems)}.`, {
    hint:
      "Give git's credential helper the proxy's current password, or put it into the proxy's url.",
    details: { status: 407 },
  });
}

/** The error for a proxy that needs credentials. `had` says whether any were sent. */
export function proxyRefusal(
  name: string,
  had: boolean,
  details?: Record<string, unknown>,
): AgentqError {
  const what = had
    ? "does not accept the user name and password in its url"
    : "asks for a user name and password";
  return new AgentqError("auth-required", `${name} ${what}.`, {
    hint: `${
      had ? "Check them in" : "Put them into"
    } the proxy's url (http.proxy, https_proxy or http_proxy).`,
    ...(details && { details }),
  });
}

const MOVED =
  "The repository may have moved, or be down for maintenance. Run the command again, or update the remote's URL.";

const BAD_REQUEST =
  "Check the URL (using http on an https port causes this), http.extraHeader, and http.sslCert if the server requires a client certificate. Otherwise ask the server's operator.";

/** The error for any other status. `what` names the request in the message, such as "the push". */
export async function failureOf(
  response: HttpResponse,
  name: string,
  what: string,
): Promise<AgentqError> {
  const { status } = response;
  const words = await drain(response);
  const retryAfter = pauseOf(response.headers.get("retry-after"));
  const temporary = classifyAnswer({ status, retryAfter, output: words });
  const isLimited = temporary?.kind === "rate-limit";
  const details = {
    status,
    ...(words === "" ? {} : { remoteOutput: words }),
    ...(retryAfter === null ? {} : { retryAfter }),
  };
  const said = words === "" ? "" : `\n${words}`;
  if (status === 403 && isLimited) {
    // With a Retry-After, it keeps the code that any other 403 has.
    const code = retryAfter ? "forbidden" : "server-error";
    return new AgentqError(code, `${name} refuses ${what} for now (HTTP 403, rate limit).${said}`, {
      hint: rateLimitHint(retryAfter),
      details: { ...details, rateLimited: true },
    });
  }
  if (status === 403) {
    return new AgentqError("forbidden", `${name} forbids ${what} (HTTP 403).${said}`, {
      details,
      ...(temporary?.kind === "later" && { hint: TRY_LATER_HINT }),
    });
  }
  if (status === 404 || status === 410) {
    return new AgentqError(
      "origin-not-found",
      `There is no repository at ${name} (HTTP ${status}).${said}`,
      {
        details,
        hint:
          "Check the URL. Servers also report this when the credential is missing or lacks access.",
      },
    );
  }
  if (status === 407) return proxyRefusal("The proxy", response.proxyLogin === true, details);
  if (status === 413) {
    return new AgentqError(
      "push-too-large",
      `${name} refuses a request this large (HTTP 413).${said}`,
      {
        details,
      },
    );
  }
  if (status === 411) {
    return new AgentqError("server-error", `${name} requires a Content-Length (HTTP 411).`, {
      details,
      hint: "Set http.postBuffer above the size of the push, so that it is sent in one piece.",
    });
  }
  const answer = status === 429 ? "HTTP 429 (rate limit)" : `HTTP ${status}`;
  return new AgentqError("server-error", `${name} answered ${what} with ${answer}.${said}`, {
    details,
    retryable: classifyAnswer({ status }) !== null,
    ...(status === 429 && { hint: rateLimitHint(retryAfter) }),
    ...(status === 400 && { hint: BAD_REQUEST }),
    ...(status >= 300 && status < 400 && { hint: MOVED }),
  });
}

/** Converts `Retry-After`, which is a number of seconds or a date, to seconds from now. */
function pauseOf(header: string | undefined): number | null {
  if (header === undefined) return null;
  if (/^\d{1,9}$/.test(header)) return Number(header);
  const at = Date.parse(header);
  return Number.isNaN(at) ? null : Math.max(0, Math.ceil((at - Date.now()) / 1000));
}

/** @throws `protocol-error` if the response's content type is not `wanted` */
export async function expectType(
  response: HttpResponse,
  wanted: string,
  name: string,
): Promise<void> {
  const type = (response.headers.get("content-type") ?? "").split(";")[0]!.trim().toLowerCase();
  if (type === wanted) return;
  await drain(response);
  throw new AgentqError(
    "protocol-error",
    `${name} does not speak git's smart protocol: it answered with ${
      type === "" ? "no content type" : JSON.stringify(type)
    }.`,
    {
      hint: type === "text/html"
        ? "That is a web page: check the url. If it is a login page (single sign-on, a proxy), ask its operator how git clients should authenticate."
        : "Check the url. agentq needs smart HTTP (git http-backend) or ssh. A repository served as plain files is not supported.",
    },
  );
}

/** Reads an error's body, and returns its start if it is text. */
export async function drain(response: HttpResponse): Promise<string> {
  let text = "";
  let size = 0;
  const plain = /^(text\/plain\b|$)/i.test(response.headers.get("content-type") ?? "");
  try {
    for await (const chunk of response.body) {
      if (plain && text.length < 16_000) text += chunk.toString("utf8");
      // Limit an endless body. Closing the generator ends the connection.
      if ((size += chunk.length) > 256 * 1024) break;
    }
  } catch {
    // The body is optional, because the status determines the error.
  }
  return redact(text).slice(0, 2000).trim();
}
