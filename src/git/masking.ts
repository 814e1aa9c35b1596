/** Secrets in the words of a server or a child process, which may repeat them in the form in which they travel. */
import { Buffer } from "node:buffer";

/** A shorter secret may be any word. */
export const TELLING = 6;

const sent = new Set<string>();

/** Notes a secret that this process gives to a server: {@link masked} hides it from then on. */
export function noteSent(secret: string): void {
  if (secret.length >= TELLING) sent.add(secret);
}

/** Whether the user's name of a login is its secret: services take a token there, with a dummy for a password or none. */
export const isTokenName = (user: string, password: string): boolean =>
  /^(?:x(?:-oauth-basic)?)?$/.test(password) || /^[^@]{20,}$/.test(user);

export const hasSentSecrets = (): boolean => sent.size > 0;

/** Services name their credentials as they like, so it is the harmless headers that are listed. */
const HARMLESS =
  /^\s*(?:accept(?:-\w+)?|content-\w+|user-agent|host|git-protocol|cache-control|pragma|connection|expect|transfer-encoding)\s*:/i;

/** A header's value without its scheme; "" for a header that is known to hold no secret. */
export function headerSecret(line: string): string {
  return HARMLESS.test(line) ? "" : /^[^:]*:\s*(?:\w+\s+)?(.*\S)/s.exec(line)?.[1] ?? "";
}

/**
 * `text` without `secrets` and those that were sent: plain, percent-encoded, escaped for JSON, coloured, or inside base64.
 * A Basic login is hidden even if it is unknown here, as one that git-lfs has from a helper is.
 */
export function masked(text: string, secrets: Iterable<string> = []): string {
  const all = [...sent, ...secrets];
  const hidden = hide(text, all);
  // grep colours its match, in the middle of a secret too. Text that had none loses no colour.
  const plain = text.replace(COLOUR, "");
  if (plain === text) return hidden;
  const more = hide(plain, all);
  return more === hidden.replace(COLOUR, "") ? hidden : more;
}

// deno-lint-ignore no-control-regex
const COLOUR = /\x1b\[[0-9;:]{0,64}[mK]/g;

/** Base64 as `base64`, `openssl` and Ruby break it into lines. */
const WRAPPED = /(?:[\w+/-]{60,76}\r?\n){1,4096}[\w+/-]{1,76}={0,2}/g;

function hide(text: string, all: readonly string[]): string {
  const decoded = (run: string, at: number) =>
    Buffer.from(run.replaceAll("\\", "").slice(at), "base64").toString();
  // Other characters may stand right in front of it, so each alignment is tried.
  const holdsSecret = (run: string) =>
    run.length > TELLING && all.length > 0 &&
    [0, 1, 2, 3].map((at) => decoded(run, at)).some((plain) =>
      all.some((one) => one.length >= TELLING && plain.includes(one))
    );
  const unpacked = text.replace(WRAPPED, (run) => holdsSecret(run) ? "…" : run).replace(
    /(Basic )?((?:[\w+/-]|\\\/){4,4096}={0,2})/gi,
    (whole, basic = "", run: string) => {
      const isLogin = basic !== "" && /^[^\p{C}\ufffd:]*:[^\p{C}\ufffd]*$/u.test(decoded(run, 0));
      return isLogin || holdsSecret(run) ? `${basic}…` : whole;
    },
  );
  // Longer ones first, since one may be a part of another.
  return all.flatMap(spellings).sort((a, b) => b.length - a.length).reduce(
    (left, secret) => left.replaceAll(secret, secret.endsWith("@") ? "…@" : "…"),
    unpacked,
  );
}

function spellings(secret: string): string[] {
  const json = JSON.stringify(secret).slice(1, -1);
  // Values of some headers are compared, and shown, in lower case.
  return [
    secret,
    secret.toLowerCase(),
    encodeURIComponent(secret.toWellFormed()),
    json,
    json.replaceAll("/", "\\/"),
  ];
}
