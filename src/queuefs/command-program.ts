/** Checks that a program can be run before any message is taken. Otherwise every message would fail in turn. */
import { accessSync, constants, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import { AgentqError } from "../errors.ts";
import { kindOf, readHead } from "./binary.ts";
import { quoted } from "./names.ts";

/** How much of a script's first line the kernel reads. */
const FIRST_LINE_BYTES = 256;
/** The search path if PATH is not set. */
const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/** An interpreter may itself be a script. The kernel follows such chains up to this depth. */
const MAX_DEPTH = 4;

/** Throws `command-not-started`, saying what is wrong, unless `program` can be run in `cwd`. */
export function requireProgram(program: string, cwd: string): void {
  const found = find(program, cwd);
  if (typeof found === "string") {
    if (isEmpty(found)) throw empty(program);
    return requireInterpreter(program, found, cwd, MAX_DEPTH);
  }
  switch (found?.problem) {
    case undefined:
      throw notStarted(`there is no program ${quoted(program)}`);
    case "directory":
      throw notStarted(`${quoted(program)} is a directory, not a program`);
    case "mode":
      throw notStarted(
        `${quoted(program)} exists but is not executable`,
        "Make it executable (chmod +x), or run it through its interpreter: -- sh FILE.",
      );
  }
}

/**
 * Extracts the shell's reason for not running `program` from the end of the output. This covers causes that the path
 * and mode do not reveal: the file is being written (ETXTBSY) or has the wrong format (ENOEXEC). Returns null if the
 * shell said nothing about this program, since a program or one that it calls can also exit with 126 or 127.
 */
export function whyNotRun(
  program: string,
  cwd: string,
  output: string,
): { code?: string; message: string } | null {
  // Some shells print the resolved path, and some print a second line.
  const file = find(program, cwd);
  const names = typeof file === "string" ? [program, file] : [program];
  const messages = output.trimEnd().split("\n").slice(-2).flatMap((line) => {
    const rest = line.replace(/^sh: (?:(?:line )?\d+: )?(?:exec: )?(?:line \d+: )?/, "");
    const name = rest === line ? undefined : names.find((each) => rest.startsWith(`${each}: `));
    return name === undefined ? [] : [rest.slice(name.length + 2)];
  });
  for (const message of messages) {
    for (const [code, words] of Object.entries(SAID)) {
      if (words.test(message)) return { code, message };
    }
  }
  return messages.length === 0 ? null : { message: messages[0]! };
}

/** Shell messages by errno. Other messages, such as translated ones, are passed on without a code. */
const SAID: Readonly<Record<string, RegExp>> = {
  ETXTBSY: /Text file busy/,
  ENOEXEC: /Exec format error/,
};

/** Resolves a program to its file. Returns the problem if it cannot be executed, or null if it does not exist. */
function find(
  program: string,
  cwd: string,
): string | { problem: "directory" | "mode" } | null {
  if (program === "" || program.includes("\0")) return null;
  const places = program.includes("/")
    ? [resolve(cwd, program)]
    : (process.env.PATH ?? DEFAULT_PATH).split(":").map((directory) =>
      resolve(cwd, directory, program)
    );
  let problem: "directory" | "mode" | undefined;
  for (const place of places) {
    try {
      const stat = statSync(place);
      if (!stat.isFile()) problem ??= "directory";
      else {
        problem = "mode";
        accessSync(place, constants.X_OK);
        return place;
      }
    } catch {
      // Not here.
    }
  }
  // A PATH search ignores directories that have the program's name.
  if (problem === undefined || (problem === "directory" && !program.includes("/"))) return null;
  return { problem };
}

/**
 * Throws `command-not-started` if the program or its interpreter is an empty file. The shell would run it as a script
 * that succeeds, and every message would be acknowledged. The error is retryable, because a new version is usually
 * being copied into place. Also throws if the system cannot execute the interpreter, because the shell would then run
 * the script as shell code.
 */
export function requireContent(program: string, cwd: string): void {
  const file = find(program, cwd);
  if (typeof file !== "string") return;
  if (isEmpty(file)) throw empty(program);
  requireInterpreter(program, file, cwd, MAX_DEPTH);
}

const isEmpty = (file: string) => statSync(file, { throwIfNoEntry: false })?.size === 0;

function empty(program: string): AgentqError {
  return new AgentqError(
    "command-not-started",
    `${quoted(program)} is an empty file, which would do nothing`,
    {
      retryable: true,
      hint: "To update the program, write the new version to another file and mv it into place.",
      details: { program: quoted(program), errno: "ETXTBSY" },
    },
  );
}

/** Checks a script's interpreter. The system would report a missing interpreter as if the script were missing. */
function requireInterpreter(program: string, file: string, cwd: string, depth: number): void {
  const words = depth > 0 ? interpreterOf(file) : null;
  if (words === null) return;
  const interpreter = words[0]!;
  const found = find(interpreter.includes("/") ? interpreter : `./${interpreter}`, cwd);
  if (typeof found !== "string") throw noInterpreter(program, interpreter);
  const named = basename(interpreter) === "env" ? namedToEnv(words.slice(1)) : null;
  const run = named === null ? found : find(named, cwd);
  if (typeof run !== "string") throw noInterpreter(program, named!);
  for (const each of new Set([found, run])) {
    const kind = kindOf(each);
    if (kind === "empty") throw empty(each);
    // `env` falls back to the shell for a text file, so that is an error only for the direct interpreter.
    if (kind === "foreign" || (kind === "text" && each === found)) throw foreign(program, each);
  }
  requireInterpreter(program, run, cwd, depth - 1);
}

/** Returns the words after `#!`, or null if the file has no such line or cannot be read. */
function interpreterOf(file: string): string[] | null {
  const start = readHead(file, FIRST_LINE_BYTES)?.head.toString("latin1") ?? "";
  const [first = ""] = start.split("\n", 1);
  if (!first.startsWith("#!")) return null;
  const words = first.slice(2).split(/[ \t]+/).filter((word) => word !== "");
  return words.length === 0 ? null : words;
}

/** Returns the program that `env` will run, or null if quotes, variables, options or a new PATH obscure it. */
function namedToEnv(words: readonly string[]): string | null {
  if (words.some((word) => /["'\\$]|^PATH=/.test(word))) return null;
  for (const word of words) {
    if (word === "-S" || word === "-i" || /^\w+=/.test(word)) continue;
    return word.startsWith("-") ? null : word;
  }
  return null;
}

function foreign(program: string, interpreter: string): AgentqError {
  return new AgentqError(
    "command-not-started",
    `${quoted(program)} can't be run: its interpreter ${quoted(interpreter)} is damaged ` +
      "or built for another architecture",
    {
      hint: "Reinstall the interpreter for this machine.",
      details: { program: quoted(program), errno: "ENOEXEC" },
    },
  );
}

function noInterpreter(program: string, interpreter: string): AgentqError {
  return notStarted(
    `${quoted(program)} can't be run: there is no interpreter ${quoted(interpreter)}`,
    "Install the interpreter, or correct the script's first line.",
  );
}

function notStarted(message: string, hint?: string): AgentqError {
  return new AgentqError("command-not-started", message, hint === undefined ? {} : { hint });
}
