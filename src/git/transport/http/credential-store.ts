/**
 * Reads and writes the files of `git credential-store`, one URL with user and password on each line, so that
 * they work without git installed.
 */
import { closeSync, lstatSync, openSync, realpathSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expandHome } from "../../config/config-sources.ts";
import { type ProgramContext, shellWords } from "./credential-programs.ts";
import type { Credential } from "./authorization.ts";
import { bytesOfText, decode, textOfBytes } from "./credential-bytes.ts";
import { discard, readBytes } from "../../files.ts";

/** The lookup key: a server, and optionally a path and a user. */
export interface CredentialPlace {
  readonly protocol: string;
  readonly host: string;
  readonly path?: string;
  readonly username?: string;
}

/** The files of the helper `store [--file=PATH]`, in order of preference. */
export async function storeFiles(helper: string, context: ProgramContext): Promise<string[]> {
  const { env, base } = context;
  const words = await shellWords(helper, context);
  if (words === null) return [];
  const at = words.findLastIndex((word) => /^--file(=|$)/.test(word));
  if (at >= 0) {
    const named = words[at] === "--file" ? words[at + 1] : words[at]!.slice("--file=".length);
    return named ? [resolve(base, expandHome(named, env))] : [];
  }
  const home = env.HOME ?? "";
  const xdg = env.XDG_CONFIG_HOME || join(home, ".config");
  return [join(home, ".git-credentials"), join(xdg, "git", "credentials")];
}

export function lookUp(files: readonly string[], place: CredentialPlace): Credential | null {
  for (const file of files) {
    for (const line of lines(file) ?? []) {
      const stored = parse(line);
      if (stored && fits(stored, place)) {
        return { username: stored.username, password: stored.password };
      }
    }
  }
  return null;
}

/** Stores a credential that a server accepted. Unwritable files are skipped. */
export function keep(
  files: readonly string[],
  place: CredentialPlace,
  { username, password }: Credential,
): void {
  const file = files.find((path) => lines(path) !== null) ?? files[0];
  if (file === undefined) return;
  const path = place.path === undefined ? "" : `/${encodedPath(place.path)}`;
  const login = `${encoded(username)}:${encoded(password)}`;
  const line = `${place.protocol}://${login}@${encoded(place.host)}${path}`;
  change(file, (old) => [line, ...old.filter((one) => !same(one, { ...place, username }))]);
}

/** Erases only the credential that a server rejected. */
export function forget(
  files: readonly string[],
  place: CredentialPlace,
  { username, password }: Credential,
): void {
  for (const file of files) {
    const refused = (line: string) =>
      same(line, { ...place, username }) && parse(line)!.password === password;
    if (lines(file)?.some(refused)) change(file, (old) => old.filter((line) => !refused(line)));
  }
}

type Stored = Required<CredentialPlace> & Credential;

/** Parses a line as git does. Each part is percent-encoded separately, and the host includes its port. */
function parse(line: string): Stored | null {
  const match = /^([A-Za-z][A-Za-z0-9+.-]*):\/\/([^/@:]*):([^/@]*)@([^/]*)(?:\/(.*))?$/.exec(
    line.trim(),
  );
  if (!match) return null;
  const [, protocol, username = "", password = "", host = "", path = ""] = match;
  if (password === "") return null;
  return {
    protocol: protocol!,
    host: decode(host),
    path: decode(path).replace(/\/+$/, ""),
    username: decode(username),
    password: decode(password),
  };
}

const small = (text: string) => text.replace(/%[0-9A-F]{2}/g, (code) => code.toLowerCase());

/** Percent-encodes all but letters, digits and `-._~`, exactly as git does, so that git can erase the entry. */
function encoded(text: string): string {
  return bytesOfText(text).toString("latin1")
    .replace(/[^\w.~-]/g, (char) => `%${char.charCodeAt(0).toString(16).padStart(2, "0")}`);
}

function encodedPath(text: string): string {
  return small(encodeURI(text.toWellFormed())).replaceAll("%5b", "[").replaceAll("%5d", "]");
}

function fits(stored: Stored, place: CredentialPlace): boolean {
  return stored.protocol === place.protocol && stored.host === place.host &&
    (place.path === undefined || stored.path === place.path) &&
    (place.username === undefined || stored.username === place.username);
}

function same(line: string, place: CredentialPlace): boolean {
  const stored = parse(line);
  return stored !== null && fits(stored, place);
}

function lines(file: string): string[] | null {
  const bytes = readBytes(file);
  return bytes && textOfBytes(bytes).split("\n").filter((line) => line !== "");
}

/** Edits a file under git's lock. A file that another process is writing is skipped. */
function change(file: string, edit: (old: string[]) => string[]): void {
  let fd: number;
  try {
    // Preserve a symbolic link, such as one to a mounted secret.
    if (lstatSync(file, { throwIfNoEntry: false })) file = realpathSync(file);
    fd = openSync(`${file}.lock`, "wx", 0o600);
  } catch {
    return;
  }
  const lock = `${file}.lock`;
  try {
    try {
      writeFileSync(fd, bytesOfText(edit(lines(file) ?? []).map((line) => `${line}\n`).join("")));
    } finally {
      closeSync(fd);
    }
    renameSync(lock, file);
  } catch {
    discard(lock);
  }
}
