/** Signs API requests with AGENTQ_TOKEN, the token of the host's own tool, or git's credential for the remote. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import { type HostKind, HOSTS } from "../../../git/hosts.ts";
import { authorization, type Credential } from "../../../git/transport/http/authorization.ts";
import type { ConnectOptions } from "../../../git/transport/http/connect.ts";
import {
  type FoundCredential,
  givenCredentials,
  OWN_TOKEN,
  storedCredentials,
} from "../../../git/transport/http/credentials.ts";
import { hostTokens } from "../../../git/transport/http/host-tokens.ts";
import { rereadSettings } from "../../../git/transport/http/reread.ts";
import { noteSent } from "../../../git/transport/redaction.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { configuredHeaders, type Wire } from "./wire.ts";

/**
 * Hosts answer 404 to an anonymous request for a private repository, so no request goes without a credential.
 * After a 401 the search starts again, because a token may have been renewed. Helpers are not told to
 * erase anything, since git may accept a password that the API does not.
 */
export function withLogin(
  wire: Wire,
  kind: HostKind,
  home: URL,
  options: ConnectOptions,
  warn: (text: string) => void = () => {},
): Wire["send"] {
  let accepted: FoundCredential | null = null;
  let wasAccepted = false;

  async function* credentials(signal: AbortSignal): AsyncGenerator<FoundCredential> {
    if (accepted) yield accepted;
    const { url, config } = rereadSettings(home, options);
    const given = givenCredentials(url, options.env, config);
    if (given[0]?.source === OWN_TOKEN) yield given[0];
    const header = configuredHeaders(config, url).authorization;
    if (header) {
      yield { ...fromHeader(header), source: "http.extraHeader" };
      yield* given.filter(({ source }) => source === OWN_TOKEN);
      return;
    }
    yield* given;
    yield* hostTokens(url, { ...options, signal });
    yield* storedCredentials(url, { ...options, config, problems: [], signal });
  }

  return async (request, signal) => {
    const rejected = new Map<string, string>();
    for await (const credential of credentials(signal)) {
      const value = headerFor(kind, credential);
      if (rejected.has(value)) continue;
      const headers = { ...request.headers, authorization: value };
      const reply = await wire.send({ ...request, headers }, signal);
      accepted = reply.status === 401 ? null : credential;
      if (accepted && [...rejected.values()].includes(OWN_TOKEN)) {
        warn(
          `${home.host} does not accept ${OWN_TOKEN}, so the credential from ${accepted.source} is used`,
        );
      }
      wasAccepted ||= accepted !== null;
      if (accepted) return reply;
      rejected.set(value, credential.source);
    }
    const problem = rejected.size === 0
      ? "needs a token, and there is none"
      : `does not accept the credential from ${[...rejected.values()].join(" or from ")}`;
    const { login } = HOSTS[kind].commands;
    throw new AgentqError(
      "auth-required",
      `The ${HOSTS[kind].name} API of ${home.host} ${problem}.`,
      {
        hint: `Set AGENTQ_TOKEN to a token with ${HOSTS[kind].permissions}.` +
          (login ? ` Or run ${login} ${shellWord(home.host)}` : ""),
        details: { status: 401, ofApi: rejected.size > 0, ...(wasAccepted && { wasAccepted }) },
      },
    );
  };
}

function headerFor(kind: HostKind, credential: Credential): string {
  const { username, password, header } = credential;
  if (HOSTS[kind].api.takesGitLogin || header !== undefined) return authorization(credential);
  const token = /^(x|x-oauth-basic|)$/.test(password) ? username : password;
  noteSent(token);
  return `Bearer ${token}`;
}

function fromHeader(header: string): Credential {
  const encoded = /^basic +(\S+)$/i.exec(header)?.[1];
  if (encoded === undefined) return { username: "", password: "", header };
  const [username = "", ...rest] = Buffer.from(encoded, "base64").toString().split(":");
  return { username, password: rest.join(":") };
}
