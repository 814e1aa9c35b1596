/** A suggested command as data, and the one function that turns it into a command line. */
import { shellWord } from "./shell-word.ts";

const QUEUE = ["remote", "branch", "namespace"] as const;
const CHECK = ["verifyCmd", "verifyTimeout"] as const;
const LANDER = ["jobs", "noTicketCommands"] as const;
const WAIT = ["waitTimeout", "noDetach", ...LANDER] as const;
/** Every command keeps these. */
const PLACE = ["repo", "state"] as const;

/** The flags that each command keeps from the call that suggests it. */
export const KEPT_FLAGS = {
  submit: [...CHECK, ...QUEUE, "noWait", "background", "offline", "key", ...WAIT],
  revert: [...CHECK, ...QUEUE, "noWait", ...WAIT],
  try: [...CHECK, ...QUEUE],
  wait: [...QUEUE, ...WAIT],
  // It is suggested in order to run checks, which `--jobs 0` would prevent.
  land: [...QUEUE, "noTicketCommands"],
  abandon: QUEUE,
  approve: QUEUE,
  cancel: QUEUE,
  diff: QUEUE,
  doctor: QUEUE,
  init: QUEUE,
  log: QUEUE,
  pause: QUEUE,
  purge: QUEUE,
  reopen: QUEUE,
  report: QUEUE,
  resume: QUEUE,
  scrub: QUEUE,
  show: QUEUE,
  start: QUEUE,
  stats: QUEUE,
  status: QUEUE,
  sync: QUEUE,
  warm: QUEUE,
  run: QUEUE,
  commit: [],
  hook: [],
  // Each saved submission names its own queue.
  flush: [],
} as const;

/** A flag with its default value is left out. */
export const DEFAULTS: Flags = {
  remote: "origin",
  namespace: "refs/weave",
  verifyTimeout: 1800,
  waitTimeout: 3600,
};

export type CommandName = keyof typeof KEPT_FLAGS;

/** A list repeats its flag. Null and false leave a flag out, even if the caller gave it. */
export type FlagValue = string | number | boolean | readonly string[] | null | undefined;

/** Flags by their names in camel case, as the library takes them. */
export type Flags = Readonly<Record<string, FlagValue>>;

export interface Command {
  readonly name: CommandName;
  readonly args: readonly string[];
  readonly flags: Flags;
}

/** An argument, or some flags. */
export type Word = string | number | Flags | undefined;

/** For example, `command("show", 3, { log: true })`. Later flags override earlier ones. */
export function command(name: CommandName, ...words: readonly Word[]): Command {
  const args = words.filter((word) => word !== undefined && typeof word !== "object").map(String);
  const flags = words.flatMap((word) => typeof word === "object" ? Object.entries(word) : [])
    .filter(([, value]) => value !== undefined);
  return { name, args, flags: Object.fromEntries(flags) };
}

/** For text that mentions a command without suggesting it, such as a reflog message. */
export const commandName = (name: CommandName): string => `agentq ${name}`;

export const keptBy = (name: CommandName): string[] => [...KEPT_FLAGS[name], ...PLACE];

/** Spells a command for a shell. Its own flags override those that it keeps from `caller`. */
export function commandLine({ name, args, flags }: Command, caller: Flags = {}): string {
  const kept = keptBy(name);
  const own = Object.keys(flags).filter((flag) => !kept.includes(flag));
  const values = { ...caller, ...flags };
  const words = [...own, ...kept].flatMap((flag) => flagWords(flag, values[flag]));
  return ["agentq", name, ...args.map(quoted), ...words].join(" ");
}

function flagWords(name: string, value: FlagValue): string[] {
  if (value === undefined || value === null || value === false) return [];
  if (value === DEFAULTS[name]) return [];
  if (typeof value === "object") return [...new Set(value)].flatMap((one) => flagWords(name, one));
  const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
  if (value === true) return [flag];
  const text = String(value);
  // As a word of its own, such a value would be read as a flag.
  if (text.startsWith("-")) return [`${flag}=${quoted(text)}`];
  return [name === "message" ? "-m" : flag, quoted(text)];
}

/** Output escapes control characters, so `printf` must make them. That keeps a command on one line, too. */
function quoted(text: string): string {
  if (!/\p{Cc}/u.test(text)) return shellWord(text);
  const octal = (char: string): string =>
    [...new TextEncoder().encode(char)].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`)
      .join("");
  return `"$(printf '${text.replace(/^-|[\p{Cc}'\\%]/gu, octal)}')"`;
}
