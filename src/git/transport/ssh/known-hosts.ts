/**
 * Reads trusted host keys in OpenSSH's known_hosts format:
 *
 *   [@revoked|@cert-authority] names type base64 …      names: a,b,*.c,!d,[host]:port or |1|salt|hash
 */
import { Buffer } from "node:buffer";
import { nodeCrypto } from "../../../platform/builtins.ts";
import { readText } from "../../files.ts";
import { compileWildmatch } from "../../paths/wildmatch.ts";

export interface HostKey {
  readonly type: string;
  readonly key: Buffer;
  readonly revoked: boolean;
}

/**
 * The keys in `text` for `name`, which is `host` or `[host]:port` in lower case. Certificate authorities are
 * ignored.
 */
export function knownHostKeys(text: string, name: string): HostKey[] {
  const keys: HostKey[] = [];
  for (const line of text.split(/\r?\n/)) {
    const words = line.trim().split(/\s+/);
    const marker = words[0]?.startsWith("@") ? words.shift() : undefined;
    const [names, type, base64] = words;
    if (!names || !type || !base64 || names.startsWith("#")) continue;
    if (marker !== undefined && marker !== "@revoked") continue;
    const isNamed = names.startsWith("|1|")
      ? hashedName(names, name)
      : matchesList(names.toLowerCase().split(","), name);
    if (!isNamed) continue;
    const key = Buffer.from(base64, "base64");
    if (keyType(key) === type) keys.push({ type, key, revoked: marker !== undefined });
  }
  return keys;
}

/** The keys for a host from all of `files`. Unreadable files are skipped. */
export function readKnownHosts(files: readonly string[], name: string): HostKey[] {
  return files.flatMap((file) => knownHostKeys(readText(file) ?? "", name));
}

export type Verdict = "known" | "unknown" | "changed" | "revoked";

/**
 * Checks the host's key against the known keys.
 *
 * @param portless keys of the host without its port. As in OpenSSH, they are accepted for a port that has no
 * known key, and a mismatch with them is not a changed key.
 */
export function checkHostKey(
  known: readonly HostKey[],
  shown: Buffer,
  portless: readonly HostKey[] = [],
): Verdict {
  if (known.length === 0 && portless.length > 0) {
    const verdict = checkHostKey(portless, shown);
    return verdict === "changed" ? "unknown" : verdict;
  }
  const same = known.filter(({ key }) => key.equals(shown));
  if (same.some(({ revoked }) => revoked)) return "revoked";
  if (same.length > 0) return "known";
  return known.some(({ revoked }) => !revoked) ? "changed" : "unknown";
}

function hashedName(names: string, name: string): boolean {
  const [, , salt = "", hash = ""] = names.split("|");
  const made = nodeCrypto().createHmac("sha1", Buffer.from(salt, "base64")).update(name).digest();
  return made.equals(Buffer.from(hash, "base64"));
}

/** Matches a pattern in which `*` stands for any sequence of characters and `?` for any one character. */
export function matchesPattern(pattern: string, name: string): boolean {
  // Brackets and backslashes are literal here.
  return compileWildmatch(pattern.replace(/[[\\]/g, "\\$&"), { pathname: false })(name);
}

/** Whether one of the patterns matches, and none that begins with `!` does. */
export function matchesList(patterns: readonly string[], name: string): boolean {
  const matching = patterns.filter((pattern) => matchesPattern(pattern.replace(/^!/, ""), name));
  return matching.length > 0 && !matching.some((pattern) => pattern.startsWith("!"));
}

/** The type field of a key in ssh's wire format, or null if it is malformed. */
export function keyType(key: Buffer): string | null {
  if (key.length < 4) return null;
  const length = key.readUInt32BE(0);
  return length > 64 ? null : key.toString("latin1", 4, 4 + length);
}
