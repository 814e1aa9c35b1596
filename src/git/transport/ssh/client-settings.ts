/** Derives the embedded client's settings from ssh_config, and refuses options that it cannot honour. */
import { hostname as machineName } from "node:os";
import { join, resolve } from "node:path";
import library from "ssh2/lib/protocol/constants.js";
import { AgentqError } from "../../../errors.ts";
import { hostName, readSshConfig, type SshConfig } from "./client-config.ts";
import type { SshTarget } from "./command.ts";
import { allowedAlgorithms, hostKeyAlgorithms, MIN_RSA_BITS } from "./key-policy.ts";
import type { Env } from "../../config/config-sources.ts";

export interface SshSettings {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The private key files to try in order, or null for the default ones. */
  readonly identityFiles: readonly string[] | null;
  /** Whether the agent's keys are limited to `identityFiles`. */
  readonly identitiesOnly: boolean;
  /** The agent's socket, or null if no agent is used. */
  readonly agent: string | null;
  /** The name under which host keys are looked up. */
  readonly knownAs: string;
  /** The fallback name, which is the host without its port, or null. */
  readonly alsoKnownAs: string | null;
  readonly knownHosts: readonly string[];
  /** The value of `HostKeyAlgorithms`, or null if it is not set. */
  readonly hostKeyAlgorithms: string | null;
  /** The value of `PubkeyAcceptedAlgorithms`, or null if it is not set. */
  readonly userKeyAlgorithms: string | null;
  /** The algorithms to offer for the connection, best first. */
  readonly algorithms: Readonly<Record<"kex" | "cipher" | "hmac", readonly string[]>>;
  /** The value of `AddressFamily`, in lower case. */
  readonly family: string;
  /** The minimum size of host and user RSA keys. */
  readonly rsaBits: number;
  /** The connection timeout, in milliseconds. */
  readonly connectMs: number;
}

/** Options that change the route or the trust model, which only the ssh program supports. */
const REFUSED = [
  "proxyjump",
  "proxycommand",
  "proxyusefdpass",
  "canonicalizehostname",
  "revokedhostkeys",
  "knownhostscommand",
];

/** @throws `config-invalid` naming the unsupported option */
export function sshSettings(
  target: SshTarget,
  options: {
    env: Env;
    home: string;
    localUser: string;
    connectMs: number;
    files?: string[];
    base?: string;
  },
): SshSettings {
  const { env, home, localUser } = options;
  const files = options.files ?? [join(home, ".ssh", "config"), "/etc/ssh/ssh_config"];
  const words = readSshConfig(files, { ...target, localUser });
  const one = (word: string) => words.get(word)?.[0] ?? null;
  // Whichever of ProxyCommand and ProxyJump comes first wins, even if it is `ProxyCommand none`.
  const proxy = [...words.keys()].find((word) => word === "proxycommand" || word === "proxyjump");
  for (const word of REFUSED) {
    if (word === "proxyjump" && proxy === "proxycommand") continue;
    const value = one(word);
    if (value === null || /^(none|no|false)$/i.test(value)) continue;
    throw new AgentqError(
      "config-invalid",
      `ssh's configuration has ${word} for ${target.host}, which needs the ssh program.`,
      { hint: "Install ssh (openssh-client), or reach the host without it." },
    );
  }
  const host = hostName(words, target.host);
  const port = Number(one("port") ?? 22);
  if (!Number.isInteger(port) || port < 1 || port > 65535) {
    throw new AgentqError(
      "config-invalid",
      `ssh's configuration has an invalid Port ${one("port")}.`,
    );
  }
  const user = one("user") ?? localUser;
  const alias = one("hostkeyalias");
  const name = host.toLowerCase();
  const tokens = {
    "%": "%",
    d: home,
    h: host,
    i: String(process.getuid?.() ?? ""),
    k: alias ?? target.host,
    L: machineName().replace(/\..*$/s, ""),
    l: machineName(),
    n: target.host,
    p: String(port),
    r: user,
    u: localUser,
  };
  const path = (text: string) => resolve(options.base ?? ".", expand(text, home, env, tokens));
  const identities = words.get("identityfile");
  const seconds = Number(one("connecttimeout") ?? 0);
  return {
    host,
    port,
    user,
    identityFiles: identities?.filter((file) => file.toLowerCase() !== "none").map(path) ?? null,
    identitiesOnly: /^(yes|true)$/i.test(one("identitiesonly") ?? ""),
    agent: agentSocket(one("identityagent"), env, path),
    // A HostKeyAlias is used without the port.
    knownAs: alias?.toLowerCase() ?? (port === 22 ? name : `[${name}]:${port}`),
    alsoKnownAs: alias === null && port !== 22 ? name : null,
    knownHosts: [
      ...filesOf(
        words,
        "userknownhostsfile",
        ["known_hosts", "known_hosts2"].map((file) => join(home, ".ssh", file)),
        path,
      ),
      ...filesOf(words, "globalknownhostsfile", [
        "/etc/ssh/ssh_known_hosts",
        "/etc/ssh/ssh_known_hosts2",
      ], path),
    ],
    family: one("addressfamily")?.toLowerCase() ?? "any",
    ...keyDemands(one, target.host),
    connectMs: seconds > 0 ? Math.min(seconds * 1000, options.connectMs) : options.connectMs,
  };
}

/** @throws `config-invalid` if the options leave the embedded client no way to connect and authenticate */
function keyDemands(
  one: (word: string) => string | null,
  host: string,
): Pick<SshSettings, "hostKeyAlgorithms" | "userKeyAlgorithms" | "algorithms" | "rsaBits"> {
  const unmet = (word: string, why: string) =>
    new AgentqError(
      "config-invalid",
      `ssh's configuration has ${word} ${one(word.toLowerCase())} for ${host}, ${why}.`,
      { hint: `Change ${word} for this host, or install ssh (openssh-client).` },
    );
  if (/^(no|false)$/i.test(one("pubkeyauthentication") ?? "")) {
    throw unmet(
      "PubkeyAuthentication",
      "but the embedded ssh client supports only key authentication",
    );
  }
  const unsupported = "which leaves no algorithm that the embedded ssh client supports";
  const hostKeys = one("hostkeyalgorithms");
  if (hostKeyAlgorithms(hostKeys, []).length === 0) throw unmet("HostKeyAlgorithms", unsupported);
  const offer = (word: string, usual: string[], supported: string[]) => {
    const allowed = allowedAlgorithms(one(word.toLowerCase()), usual, supported);
    if (allowed.length === 0) throw unmet(word, unsupported);
    return allowed;
  };
  // The library takes seconds for a large Diffie-Hellman group.
  const isSlow = (name: string): number => Number(name.startsWith("diffie-hellman-"));
  const kex = offer("KexAlgorithms", library.DEFAULT_KEX, library.SUPPORTED_KEX)
    .toSorted((a, b) => isSlow(a) - isSlow(b));
  const cipher = offer("Ciphers", library.DEFAULT_CIPHER, library.SUPPORTED_CIPHER);
  const usesNoMac = cipher.every((name) => name.includes("-gcm"));
  const bits = one("requiredrsasize") ?? String(MIN_RSA_BITS);
  if (!/^\d{1,9}$/.test(bits) || Number(bits) < MIN_RSA_BITS) {
    throw unmet("RequiredRSASize", `which is not a number of ${MIN_RSA_BITS} or more`);
  }
  return {
    hostKeyAlgorithms: hostKeys,
    userKeyAlgorithms: one("pubkeyacceptedalgorithms"),
    // The library's lists depend on what the runtime can do.
    algorithms: {
      kex,
      cipher,
      hmac: usesNoMac
        ? library.DEFAULT_MAC
        : offer("MACs", library.DEFAULT_MAC, library.SUPPORTED_MAC),
    },
    rsaBits: Number(bits),
  };
}

function filesOf(
  words: SshConfig,
  word: string,
  usual: readonly string[],
  path: (text: string) => string,
): string[] {
  const named = words.get(word);
  if (named === undefined) return [...usual];
  return named.filter((file) => file.toLowerCase() !== "none").map(path);
}

function agentSocket(
  setting: string | null,
  env: Env,
  path: (text: string) => string,
): string | null {
  if (setting === null || setting === "SSH_AUTH_SOCK") return env.SSH_AUTH_SOCK || null;
  if (setting.toLowerCase() === "none") return null;
  const variable = /^\$([A-Za-z_][A-Za-z0-9_]*)$/.exec(setting)?.[1];
  return variable === undefined ? path(setting) : env[variable] || null;
}

/** Expands `~/`, `${VARIABLE}` and the tokens of ssh_config(5). */
function expand(text: string, home: string, env: Env, tokens: Record<string, string>): string {
  const unknown = (what: string) =>
    new AgentqError(
      "config-invalid",
      `ssh's configuration has ${what} in ${text}, which needs the ssh program.`,
    );
  const path = text.startsWith("~/") ? join(home, text.slice(2)) : text;
  return path
    .replace(/\$\{([^}]*)\}/g, (whole, name: string) => {
      const value = env[name];
      if (value === undefined) throw unknown(whole);
      return value;
    })
    .replace(/%(.?)/gs, (whole, token: string) => {
      const value = tokens[token];
      if (value === undefined) throw unknown(whole);
      return value;
    });
}
