/** TLS requirements besides a trusted certificate: a pinned key, a version and ciphers. */
import type { KeyObject } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { AgentqError } from "../../../errors.ts";
import { nodeCrypto } from "../../../platform/builtins.ts";
import { obeysCipherList } from "../../../platform/tls-files.ts";
import { parseBoolean } from "../../config/config-file.ts";
import type { Env } from "../../config/config-sources.ts";
import { readTlsFile } from "./tls-settings.ts";

export interface TlsDemands {
  /** The accepted public keys of the server, each as `sha256//` and a base64 hash. */
  readonly pins?: readonly string[];
  readonly minVersion?: "TLSv1.3";
  /** The cipher list for TLS 1.2, in OpenSSL's notation. */
  readonly ciphers?: string;
}

/**
 * @param get returns the value of `http.<key>`
 * @throws `config-invalid` for a requirement that is malformed or unsupported
 */
export function tlsDemands(
  get: (key: string) => string | null,
  env: Env,
  base: string,
): TlsDemands {
  const version = env.GIT_SSL_VERSION ?? get("sslVersion");
  // The setting is a minimum version. Versions below TLS 1.2 are never used, so only tlsv1.3 has an effect.
  if (version && !/^(sslv[23]|tlsv1(\.[0-3])?)$/.test(version)) {
    const name = env.GIT_SSL_VERSION ? "GIT_SSL_VERSION" : "http.sslVersion";
    throw invalid(
      `${name} is ${JSON.stringify(version)}, which is not a TLS version.`,
      "Use tlsv1.2 or tlsv1.3.",
    );
  }
  if (get("sslBackend") === "schannel" && parseBoolean(get("schannelCheckRevoke") ?? "false")) {
    throw invalid(
      "http.schannelCheckRevoke is set, and agentq can't check for revoked certificates.",
      "Unset it for this url, or reach the origin over ssh.",
    );
  }
  const ciphers = env.GIT_SSL_CIPHER_LIST ?? get("sslCipherList");
  // If the runtime ignores the cipher list, require TLS 1.3, to which the list does not apply.
  const newest = version === "tlsv1.3" || (ciphers && !obeysCipherList());
  const pinned = get("pinnedPubkey");
  return {
    ...(newest ? { minVersion: "TLSv1.3" } : {}),
    ...(ciphers ? { ciphers } : {}),
    ...(pinned === null ? {} : { pins: pinsOf(pinned, env, base) }),
  };
}

function pinsOf(text: string, env: Env, base: string): string[] {
  const malformed = () =>
    invalid(
      `http.pinnedPubkey is ${JSON.stringify(text)}, which does not contain a public key.`,
      "Set it to a PEM or DER public key file, or to sha256//BASE64 hashes separated by semicolons.",
    );
  if (text === "" || text.startsWith("sha256//")) {
    const pins = text.split(";").filter((pin) => /^sha256\/\/[A-Za-z0-9+/]{43}=$/.test(pin));
    if (pins.length === 0) throw malformed();
    return pins;
  }
  const { data } = readTlsFile({ setting: "http.pinnedPubkey", path: text }, env, base);
  const pem = /-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----/.exec(data.toString())?.[0];
  try {
    return [pinOf(nodeCrypto().createPublicKey(pem ?? { key: data, format: "der", type: "spki" }))];
  } catch {
    throw malformed();
  }
}

function pinOf(key: KeyObject): string {
  const der = key.export({ type: "spki", format: "der" });
  return `sha256//${nodeCrypto().createHash("sha256").update(der).digest("base64")}`;
}

/** @throws `tls-error` if keys are pinned, and the server's is not one of them */
export function checkPin(socket: TLSSocket, { pins }: TlsDemands, where: string): void {
  if (pins === undefined) return;
  let found: string;
  try {
    found = pinOf(new (nodeCrypto().X509Certificate)(socket.getPeerCertificate().raw).publicKey);
  } catch {
    found = "unreadable";
  }
  if (pins.includes(found)) return;
  throw new AgentqError(
    "tls-error",
    `No trusted connection to ${where}: its public key (${found}) does not match http.pinnedPubkey.`,
    {
      hint: "Ask the server's operator whether its key has changed before you change that setting.",
    },
  );
}

const invalid = (message: string, hint: string) =>
  new AgentqError("config-invalid", message, { hint });
