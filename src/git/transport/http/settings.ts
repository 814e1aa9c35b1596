/** Resolves the `http.*` settings for one URL. The best matching `http.<url>.<key>` overrides `http.<key>`. */
import { BlockList, isIP } from "node:net";
import { AgentqError } from "../../../errors.ts";
import { parseBoolean, parseInteger } from "../../config/config-file.ts";
import type { GitConfig } from "../../config/config.ts";
import { decode } from "./credential-bytes.ts";
import { urlMatchRank } from "./url-match.ts";
import type { Env } from "../../config/config-sources.ts";

export interface HttpSettings {
  /** All values of a key, lowest precedence first. */
  all(key: string): string[];
  get(key: string): string | null;
  boolean(key: string, otherwise: boolean): boolean;
  /** Null when unset. @throws `config-invalid` */
  integer(key: string): number | null;
}

/** The settings for `url`. As in git, they are read in order, and a worse match never overrides a better one. */
export function httpSettings(config: GitConfig, url: URL): HttpSettings {
  const taken = new Map<string, { rank: number; values: string[] }>();
  for (const { key, value } of config.entries()) {
    if (!key.startsWith("http.")) continue;
    const last = key.lastIndexOf(".");
    const rank = last === 4 ? 0 : urlMatchRank(key.slice(5, last), url);
    if (rank === null) continue;
    const name = key.slice(last + 1);
    const before = taken.get(name);
    if (before && rank < before.rank) continue;
    taken.set(name, { rank, values: [...before?.values ?? [], value ?? "true"] });
  }
  const all = (key: string) => taken.get(key.toLowerCase())?.values ?? [];
  const get = (key: string) => all(key).at(-1) ?? null;
  function parsed<T>(key: string, parse: (text: string) => T | undefined, what: string): T | null {
    const text = get(key);
    const value = text === null ? null : parse(text);
    if (value === undefined) throw new AgentqError("config-invalid", `http.${key} is not ${what}.`);
    return value;
  }
  return {
    all,
    get,
    boolean: (key, otherwise) => parsed(key, parseBoolean, "a boolean") ?? otherwise,
    integer: (key) => parsed(key, parseInteger, "a number"),
  };
}

/** `http.followRedirects`, where `initial` follows only redirects of the first request. @throws `config-invalid` */
export function redirectMode(settings: HttpSettings): "initial" | "true" | "false" {
  if ((settings.get("followRedirects") ?? "initial") === "initial") return "initial";
  return settings.boolean("followRedirects", false) ? "true" : "false";
}

/**
 * Validates settings that only some requests use, so that mistakes show early and in `doctor`.
 * @throws `config-invalid`
 */
export function checkHttpSettings(settings: HttpSettings): void {
  redirectMode(settings);
  for (const key of ["postBuffer", "lowSpeedTime", "lowSpeedLimit"]) settings.integer(key);
}

/**
 * Git's low-speed timeout: a transfer fails after `http.lowSpeedTime` seconds below `http.lowSpeedLimit` bytes per
 * second, or of silence if no limit is set. `GIT_HTTP_LOW_SPEED_*` override both. Null if the time is 0 or over a day.
 */
export function lowSpeed(
  settings: HttpSettings,
  env: Env,
): { idleMs: number; minBytes: number } | null {
  const number = (variable: string, key: string) => {
    const value = Number(env[variable] ?? settings.integer(key) ?? 0);
    return Number.isFinite(value) && value > 0 ? value : 0;
  };
  const seconds = number("GIT_HTTP_LOW_SPEED_TIME", "lowSpeedTime");
  if (seconds === 0 || seconds > 86_400) return null;
  const limit = number("GIT_HTTP_LOW_SPEED_LIMIT", "lowSpeedLimit");
  return { idleMs: seconds * 1000, minBytes: Math.max(1, limit * seconds) };
}

export interface Proxy {
  readonly url: URL;
  readonly login: { readonly username: string; readonly password: string } | null;
}

/** Whether an IP address is in a CIDR block, such as `10.0.0.0/8` or `fd00::/8`. */
function isInBlock(host: string, block: string): boolean {
  const [, network, bits] = /^([0-9a-f.:]+)\/(\d{1,3})$/i.exec(block) ?? [];
  const family = isIP(host);
  if (network === undefined || family === 0 || isIP(network) !== family) return false;
  if (Number(bits) > (family === 4 ? 32 : 128)) return false;
  const list = new BlockList();
  const kind = family === 4 ? "ipv4" : "ipv6";
  list.addSubnet(network, Number(bits), kind);
  return list.check(host, kind);
}

/**
 * The proxy for a URL, or null. `ofRemote` is `remote.<name>.proxy`. As in curl, lower-case variables take precedence,
 * and HTTP_PROXY is ignored because a CGI request can set it.
 * @throws `config-invalid` naming the setting
 */
export function proxyFor(
  url: URL,
  settings: HttpSettings,
  env: Env,
  ofRemote: { readonly name: string; readonly text: string } | null = null,
): Proxy | null {
  const excluded = (env.no_proxy ?? env.NO_PROXY ?? "").split(/[\s,]+/).filter((item) =>
    item !== ""
  );
  const host = url.hostname.replace(/^\[(.*)\]$/, "$1").toLowerCase().replace(/\.$/, "");
  for (const item of excluded) {
    if (isInBlock(host, item)) return null;
    const [name, port] = splitPort(item.toLowerCase().replace(/^\*?\.|\.(?=$|:)/g, ""));
    if (port !== null && port !== portOf(url)) continue;
    if (name === "*" || host === name || host.endsWith(`.${name}`)) return null;
  }
  const found = proxySetting(url, settings, env, ofRemote);
  if (found === null || found.text === "") return null;
  const { text, name } = found;
  let proxy: URL;
  try {
    proxy = new URL(text.includes("://") ? text : `http://${text}`);
  } catch {
    throw new AgentqError("config-invalid", `${name} is a malformed url.`);
  }
  // The password has an unescaped delimiter. Part of it would be taken for the host, resolved and shown in errors.
  if ((proxy.pathname + proxy.search + proxy.hash).includes("@")) {
    throw new AgentqError("config-invalid", `${name} is a malformed url.`, {
      hint: "In its login, write / ? # @ \\ as %2F %3F %23 %40 %5C.",
    });
  }
  if (proxy.protocol !== "http:" && proxy.protocol !== "https:") {
    throw new AgentqError(
      "config-invalid",
      `${name} names a proxy of kind ${proxy.protocol}//, which is not supported.`,
      {
        hint:
          `Name an http:// or https:// proxy, or connect directly with no_proxy=${host}. For SOCKS, use an ssh url with ProxyCommand in ~/.ssh/config.`,
      },
    );
  }
  const username = decode(proxy.username);
  const password = decode(proxy.password);
  if (!username.isWellFormed() || !password.isWellFormed()) {
    throw new AgentqError(
      "config-invalid",
      `${name} has a user name or password whose percent escapes are not valid UTF-8.`,
      { hint: "Write a literal percent sign as %25." },
    );
  }
  return { url: proxy, login: username === "" ? null : { username, password } };
}

/** The name and value of the proxy setting that applies: the remote's, then `http.proxy`, then the environment's. */
function proxySetting(
  url: URL,
  settings: HttpSettings,
  env: Env,
  ofRemote: { readonly name: string; readonly text: string } | null,
): { name: string; text: string } | null {
  if (ofRemote !== null) return ofRemote;
  const setting = settings.get("proxy");
  if (setting !== null) return { name: "http.proxy", text: setting };
  const own = url.protocol === "https:" ? ["https_proxy", "HTTPS_PROXY"] : ["http_proxy"];
  for (const name of [...own, "all_proxy", "ALL_PROXY"]) {
    const text = env[name];
    if (text !== undefined) return { name, text };
  }
  return null;
}

function splitPort(item: string): [string, number | null] {
  const match = /^(?:\[(.*)\]|([^:]*)):(\d+)$/.exec(item);
  return match ? [match[1] ?? match[2]!, Number(match[3])] : [item, null];
}

export function portOf(url: URL): number {
  return url.port !== "" ? Number(url.port) : url.protocol === "https:" ? 443 : 80;
}

/** The addresses that `http.curloptResolve` sets for a URL's host, or null if none. @throws `config-invalid` */
export function fixedAddresses(url: URL, settings: HttpSettings): string[] | null {
  const entries = settings.all("curloptResolve");
  const fixed = new Map<string, string[]>();
  for (const entry of entries.slice(entries.lastIndexOf("") + 1)) {
    const [, sign, place = "", list = ""] =
      /^([+-]?)((?:\[[^\]]+\]|[^:]+):\d+)(?::(.*))?$/.exec(entry.toLowerCase()) ?? [];
    const addresses = list.replace(/[[\]]/g, "").split(",");
    if (sign === "-") fixed.delete(place);
    else if (addresses.every((address) => isIP(address) !== 0)) fixed.set(place, addresses);
    else {
      const message = `http.curloptResolve is ${
        JSON.stringify(entry)
      }, which is not HOST:PORT:ADDRESS.`;
      throw new AgentqError("config-invalid", message);
    }
  }
  return fixed.get(`${url.hostname}:${portOf(url)}`) ?? fixed.get(`*:${portOf(url)}`) ?? null;
}
