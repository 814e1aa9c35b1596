/** Reads the trusted authorities and the client certificate from `http.ssl*` and the environment. */
import { Buffer } from "node:buffer";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { AgentqError } from "../../../errors.ts";
import {
  checkAuthorities,
  checkClientCertificate,
  hasPrivateKey,
  type TlsFile,
} from "../../../platform/tls-files.ts";
import { parseBoolean } from "../../config/config-file.ts";
import { type Env, expandHome } from "../../config/config-sources.ts";
import type { HttpSettings } from "./settings.ts";

export interface TlsSettings {
  /** The trusted certificate authorities as PEM, or undefined for the runtime's defaults. */
  readonly ca?: readonly Buffer[];
  /** The hint for an untrusted certificate. It says where `ca` came from. */
  readonly trustHint?: string;
  readonly verify: boolean;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

/** The usual paths of the system's CA bundle. */
const SYSTEM_BUNDLES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/cert.pem",
];

/** The environment variable and the `http.*` key that name each file, for the origin and for a proxy. */
const NAMES = {
  origin: {
    cert: ["GIT_SSL_CERT", "sslCert"],
    key: ["GIT_SSL_KEY", "sslKey"],
    ca: ["GIT_SSL_CAINFO", "sslCAInfo"],
  },
  proxy: {
    cert: ["GIT_PROXY_SSL_CERT", "proxySSLCert"],
    key: ["GIT_PROXY_SSL_KEY", "proxySSLKey"],
    ca: ["GIT_PROXY_SSL_CAINFO", "proxySSLCAInfo"],
  },
} as const;

/** Reads the file that a setting names. A relative path is resolved against `base`. @throws `config-invalid` */
export function readTlsFile(
  { setting, path }: Omit<TlsFile, "data">,
  env: Env,
  base: string,
): TlsFile {
  try {
    const data = readFileSync(resolve(base, expandHome(path, env)));
    // OpenSSL skips a byte order mark, which Windows editors write. The runtimes' libraries do not.
    const text = data.toString("latin1").replace(/^\xef\xbb\xbf(?=-----BEGIN )/gm, "");
    return { setting, path, data: Buffer.from(text, "latin1") };
  } catch (cause) {
    const code = (cause as { code?: string }).code;
    const message = `${setting} names ${path}, which can't be read (${code || cause}).`;
    throw new AgentqError("config-invalid", message, { cause });
  }
}

/**
 * The trusted authorities and the client certificate for the origin or an https proxy.
 * @throws `config-invalid` naming the setting, for a file that can't be read or used
 */
export function tlsSettings(
  peer: keyof typeof NAMES,
  settings: HttpSettings,
  env: Env,
  base: string,
): TlsSettings {
  const names = NAMES[peer];
  const load = (file: Omit<TlsFile, "data">) => readTlsFile(file, env, base);
  /** The file that the environment variable or else the setting names, or null if neither is set. */
  const named = ([variable, key]: readonly [string, string]) => {
    const [own, text] = [env[variable], settings.get(key)];
    if (own !== undefined) return { setting: variable, path: own };
    return text === null ? null : { setting: `http.${key}`, path: text };
  };
  const off = env.GIT_SSL_NO_VERIFY;
  const isOff = off !== undefined && parseBoolean(off) !== false && off !== "";
  const verify = peer === "proxy" || (!isOff && settings.boolean("sslVerify", true));
  const cert = named(names.cert);
  const client = cert?.path ? load(cert) : null;
  const key = client && named(names.key);
  const secret = key?.path ? load(key) : client;
  if (client !== null && secret === client && !hasPrivateKey(client.data)) {
    throw new AgentqError(
      "config-invalid",
      `${client.setting} names ${client.path}, which holds no private key, and http.${
        names.key[1]
      } names none.`,
      { hint: `Set http.${names.key[1]} or ${names.key[0]} to the private key file.` },
    );
  }
  if (client !== null && secret !== null) checkClientCertificate(client, secret);
  const authorities = verify ? authorityFiles(named(names.ca), env, load) : [];
  const trustHint = hintOfTrust(authorities, names.ca);
  if (verify && peer === "origin") {
    authorities.push(...certificatesIn(named(["GIT_SSL_CAPATH", "sslCAPath"]), env, base, load));
  }
  return {
    verify,
    ...(verify && { trustHint }),
    ...(authorities.length > 0 ? { ca: authorities.map(({ data }) => data) } : {}),
    ...(client && secret ? { cert: client.data, key: secret.data } : {}),
  };
}

function hintOfTrust(
  files: readonly TlsFile[],
  [variable, key]: readonly [string, string],
): string {
  const used = files.map(({ path, setting }) => `${JSON.stringify(path)} (${setting})`).join(", ");
  return `Check the certificate. CA file in use: ${used || "none"}. ` +
    (files.length === 0 || files[0]!.setting === variable
      ? `Set your own CA file with ${variable}, which overrides http.${key}.`
      : `Set your own CA file with http.${key}.`);
}

/** The CA files. A configured file is used alone, while the system's bundle can have additions. */
function authorityFiles(
  named: { setting: string; path: string } | null,
  env: Env,
  load: (of: { setting: string; path: string }) => TlsFile,
): TlsFile[] {
  const file = env.SSL_CERT_FILE;
  const own = named ?? (file === undefined ? null : { setting: "SSL_CERT_FILE", path: file });
  if (own !== null) return own.path === "" ? [] : [checked(load(own))];
  const bundle = SYSTEM_BUNDLES.find((path) => existsSync(path));
  // Node programs trust these in addition to the system's.
  const extra = env.NODE_EXTRA_CA_CERTS;
  return [
    ...(bundle === undefined ? [] : [load({ setting: "This system", path: bundle })]),
    ...(extra ? [checked(load({ setting: "NODE_EXTRA_CA_CERTS", path: extra }))] : []),
  ];
}

function checked(file: TlsFile): TlsFile {
  checkAuthorities(file);
  return file;
}

/** The certificates in a CA directory. Other files are skipped, as in OpenSSL. */
function certificatesIn(
  named: { setting: string; path: string } | null,
  env: Env,
  base: string,
  load: (of: { setting: string; path: string }) => TlsFile,
): TlsFile[] {
  if (!named?.path) return [];
  const { setting } = named;
  const directory = resolve(base, expandHome(named.path, env));
  let paths: string[];
  try {
    paths = readdirSync(directory).map((name) => join(directory, name));
  } catch (cause) {
    const code = (cause as { code?: string }).code;
    // conda's git sets this to its CA file, and curl ignores a path that is not a directory.
    if (code === "ENOTDIR" || code === "ENOENT") return [];
    throw new AgentqError("config-invalid", `${setting} can't be read (${code}).`, { cause });
  }
  return paths
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true)
    .map((path) => load({ setting, path }))
    .filter((file) => {
      try {
        return checked(file);
      } catch {
        return false;
      }
    });
}
