/**
 * Parses the part of ssh_config that the embedded client supports.
 *
 *   ~/.ssh/config ─▶ /etc/ssh/ssh_config     Host and Match blocks, Include; an option's first value wins
 */
import { Buffer } from "node:buffer";
import { dirname, isAbsolute, join } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { matchesList } from "./known-hosts.ts";
import { namesIn, readText } from "../../files.ts";
import { compileWildmatch } from "../../paths/wildmatch.ts";

/** The host and user to look up, as the URL names them. */
export interface Asked {
  readonly host: string;
  readonly user: string | null;
  readonly port: number | null;
  /** The local user's name, for `Match localuser`. */
  readonly localUser: string;
}

/** Raw values by lower-case option name. Tokens and `~` are not expanded. */
export type SshConfig = ReadonlyMap<string, readonly string[]>;

/** Options whose values accumulate. */
const CUMULATIVE = new Set(["identityfile", "certificatefile"]);
/** Options whose value is a list. */
const LISTS = new Set(["userknownhostsfile", "globalknownhostsfile"]);
const MAX_DEPTH = 16;

/**
 * The options for a host. Earlier files take precedence.
 * @throws `config-invalid` for a file that ssh would refuse, or a condition that only ssh can evaluate
 */
export function readSshConfig(files: readonly string[], asked: Asked): SshConfig {
  const words = new Map<string, string[]>();
  if (asked.user !== null) words.set("user", [asked.user]);
  if (asked.port !== null) words.set("port", [String(asked.port)]);
  const read = (pass: Pass): Pass => {
    for (const file of files) readInto(words, file, dirname(file), pass, 0);
    return pass;
  };
  if (read({ ...asked }).wantsFinal) {
    if (!words.has("hostname")) words.set("hostname", ["%h"]);
    read({ ...asked, finalHost: hostName(words, asked.host) });
  }
  return words;
}

/** One pass over the files. `Match final` requests a second, with the host name from the first. */
interface Pass extends Asked {
  wantsFinal?: boolean;
  readonly finalHost?: string;
}

function readInto(
  words: Map<string, string[]>,
  file: string,
  directory: string,
  asked: Pass,
  depth: number,
): void {
  const text = readText(file);
  if (text === null) return;
  if (depth > MAX_DEPTH) throw invalid(file, 0, "it includes itself");
  let active = true;
  for (const [i, line] of text.split(/\r?\n/).entries()) {
    const [word, ...values] = split(line, () => invalid(file, i + 1, "a quote is not closed"));
    if (word === undefined) continue;
    if (values.length === 0) throw invalid(file, i + 1, `${word} has no value`);
    switch (word) {
      case "host":
        active = matchesList(values, asked.finalHost ?? asked.host);
        break;
      case "match":
        active = fits(values, words, asked, () => invalid(file, i + 1, "invalid Match"));
        break;
      case "include":
        if (!active) break;
        for (const path of values.flatMap((value) => expanded(value, directory))) {
          readInto(words, path, directory, asked, depth + 1);
        }
        break;
      default: {
        if (!active) break;
        const known = words.get(word);
        const value = LISTS.has(word) ? values : [values.join(" ")];
        if (known === undefined) words.set(word, value);
        else if (CUMULATIVE.has(word) && !known.includes(value[0]!)) known.push(...value);
      }
    }
  }
}

/** A part of a value: text in double or single quotes, an escape, or another character. */
const PART = /"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|\\.?|[^\s"']/g;
const VALUE = new RegExp(`(?:${PART.source})+|["']`, "g");

/** Splits a line into its lower-case option and its values. It handles quotes and `=` after the option. */
function split(line: string, unclosed: () => AgentqError): string[] {
  const match = /^\s*([A-Za-z][A-Za-z0-9]*)(?:\s*=\s*|\s+|$)(.*)$/.exec(line);
  if (!match) return [];
  const values: string[] = [];
  for (const [value] of match[2]!.matchAll(VALUE)) {
    if (value.startsWith("#")) break;
    if (value === '"' || value === "'") throw unclosed();
    values.push(value.replace(PART, unquoted));
  }
  const option = match[1]!.toLowerCase();
  return [option === "pubkeyacceptedkeytypes" ? "pubkeyacceptedalgorithms" : option, ...values];
}

/** A backslash escapes quotes and itself, and a blank outside quotes. Before anything else it is literal. */
const unquoted = (part: string, double?: string, single?: string): string =>
  (double ?? single)?.replace(/\\(["'\\])/g, "$1") ?? part.replace(/\\(["'\\ ])/, "$1");

/** Whether all the conditions of a Match line hold. */
function fits(
  values: readonly string[],
  words: SshConfig,
  asked: Pass,
  unclear: () => AgentqError,
): boolean {
  let all = true;
  for (let i = 0; i < values.length; i++) {
    const negated = values[i]!.startsWith("!");
    const name = values[i]!.replace(/^!/, "").toLowerCase();
    if (name === "all") {
      if (i > 1 || i + 1 < values.length) throw unclear();
      return all && !negated;
    }
    if (name === "canonical" || name === "final") {
      asked.wantsFinal ||= name === "final";
      all &&= negated === (asked.finalHost === undefined);
      continue;
    }
    const of = {
      originalhost: () => asked.host,
      host: () => hostName(words, asked.host),
      user: () => words.get("user")?.[0] ?? asked.localUser,
      localuser: () => asked.localUser,
    }[name];
    const patterns = values[++i]?.split(",");
    if (patterns === undefined) throw unclear();
    // Once one condition fails, the rest do not matter.
    if (of === undefined) {
      if (!all) continue;
      throw new AgentqError(
        "config-invalid",
        `ssh's configuration has Match ${name}, which can't be decided without the ssh program.`,
        { hint: "Install ssh, or name the hosts with Host." },
      );
    }
    all &&= matchesList(patterns, of()) !== negated;
  }
  return all;
}

/** The name to connect to: `HostName` with its tokens expanded, or else `host`. */
export function hostName(words: SshConfig, host: string): string {
  const name = words.get("hostname")?.[0];
  return name === undefined ? host : name.replace(/%([%hn])/g, (_, c) => c === "%" ? "%" : host);
}

/** Expands `~/` and the patterns of glob(7) in an Include path. A relative path is resolved against `directory`. */
function expanded(value: string, directory: string): string[] {
  const home = dirname(directory);
  const path = value.startsWith("~/") ? join(home, value.slice(2)) : value;
  const full = isAbsolute(path) ? path : join(directory, path);
  let found = [""];
  for (const part of full.split("/")) {
    if (part === "") continue;
    found = found.flatMap((base) => {
      if (!/[*?[]/.test(part)) return [`${base}/${part}`];
      const matches = compileWildmatch(bytes(part));
      return namesIn(base === "" ? "/" : base).sort()
        .filter((name) => matches(bytes(name)) && (part[0] === "." || name[0] !== "."))
        .map((name) => `${base}/${name}`);
    });
  }
  return found;
}

const bytes = (text: string): string => Buffer.from(text).toString("latin1");

function invalid(file: string, line: number, why: string): AgentqError {
  const where = line > 0 ? `, line ${line}` : "";
  return new AgentqError("config-invalid", `${file}${where}: ${why}.`, { details: { path: file } });
}
