/** Reads ~/.netrc, or the file that NETRC names, as curl does for git. */
import { join, resolve } from "node:path";
import { textOfBytes } from "./credential-bytes.ts";
import type { Credential } from "./authorization.ts";
import { readBytes } from "../../files.ts";

/** The credential for `host`, or null. If `user` is not empty, entries for other users are skipped. */
export function netrcCredential(
  host: string,
  user: string,
  env: Readonly<Record<string, string | undefined>>,
  base: string,
): Credential | null {
  const path = env.NETRC ?? (env.HOME ? join(env.HOME, ".netrc") : null);
  if (path === null) return null;
  const bytes = readBytes(resolve(base, path));
  return bytes && parseNetrc(textOfBytes(bytes), host, user);
}

/** Finds the credential for `host` in netrc text. If `user` is not empty, entries for other users are skipped. */
export function parseNetrc(text: string, host: string, user: string): Credential | null {
  const words = tokensOf(text);
  const unquote = (word = "") =>
    word.startsWith('"') ? word.slice(1, -1).replace(/\\(.)/g, "$1") : word;
  let fits = false;
  let login = "";
  let password: string | null = null;
  const result = () =>
    fits && password !== null && (user === "" || login === "" || login === user)
      ? { username: login || user, password }
      : null;
  for (let i = 0; i < words.length; i++) {
    const keyword = words[i]!.toLowerCase();
    switch (keyword) {
      case "machine":
      case "default": {
        const found = result();
        if (found) return found;
        fits = keyword === "default" || unquote(words[++i]).toLowerCase() === host.toLowerCase();
        login = "";
        password = null;
        break;
      }
      case "login":
        login = unquote(words[++i]);
        break;
      case "password":
        password = unquote(words[++i]);
        break;
      case "account":
        i++;
    }
  }
  return result();
}

/** The tokens outside comments and macros. A macro (`macdef NAME`) runs to the next empty line. */
function tokensOf(text: string): string[] {
  const words: string[] = [];
  let inMacro = false;
  for (const line of text.split("\n")) {
    if (inMacro) {
      inMacro = line.trim() !== "";
      continue;
    }
    if (/^\s*#/.test(line)) continue;
    const found = line.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? [];
    // `macdef` is not a keyword when it is the value of another keyword.
    const macro = found.findIndex((word, at) =>
      word.toLowerCase() === "macdef" &&
      !VALUED.test([...words, ...found.slice(0, at)].at(-1) ?? "")
    );
    inMacro = macro >= 0;
    words.push(...(inMacro ? found.slice(0, macro) : found));
  }
  return words;
}

/** Keywords that take a value. */
const VALUED = /^(machine|login|password|account)$/i;
