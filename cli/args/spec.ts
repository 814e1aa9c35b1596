/**
 * The types that describe a command: its name, arguments, flags and code. The parser, `--help`, completions and
 * docs/reference/cli.md are all built from these specs. Only `parse.ts` knows which parser library is used.
 */
import type { Context } from "../context.ts";

/** How a flag's text becomes a value; each kind is validated in `settings.ts`. */
export type FlagKind = "text" | "integer" | "seconds" | "path" | "boolean";

export interface FlagSpec {
  /** Long name without dashes, `verify-cmd`. Its settings: AGENTQ_VERIFY_CMD, agentq.verify-cmd. */
  readonly name: string;
  readonly kind: FlagKind;
  /** Placeholder in help, `CMD`; required for all kinds but boolean. */
  readonly value?: string;
  readonly description: string;
  readonly default?: string;
  /** Smallest value accepted, for integer and seconds. */
  readonly min?: number;
  /** A ticket number that may also be given as the name of its task, such as `t3`. */
  readonly orTask?: boolean;
  /** Takes several values: `--drop a b`, one per line in the environment, or a repeated key in git config. */
  readonly multiple?: boolean;
  /** One letter, `n` for `-n`. */
  readonly short?: string;
  /** Ignores the environment and git config, because the flag applies to a single invocation. */
  readonly argvOnly?: boolean;
}

export interface ArgumentSpec {
  readonly name: string;
  readonly description: string;
  readonly required: boolean;
  readonly variadic?: boolean;
}

/** Parsed flags by long name. A flag is absent if it was not set and has no default. */
export type Flags = Readonly<
  Record<string, string | number | boolean | readonly string[] | undefined>
>;

/** A command's code: returns the process exit code. */
export interface CommandModule {
  run(context: Context, args: readonly string[], flags: Flags): Promise<number>;
}

export interface CommandSpec {
  /** The words that name it: `["queue", "ls"]`. */
  readonly path: readonly string[];
  readonly summary: string;
  /** Paragraphs for `--help` after the summary. */
  readonly details?: string;
  readonly arguments?: readonly ArgumentSpec[];
  /** A hint for a user who passes too many arguments. */
  readonly strayHint?: string;
  readonly flags?: readonly FlagSpec[];
  /** Headings for a long list of flags in `--help`, each with the names of its flags. */
  readonly flagGroups?: Readonly<Record<string, readonly string[]>>;
  /** The flags that `-h` shows. Without them, `-h` prints the same as `--help`. */
  readonly everydayFlags?: readonly string[];
  /** Worked examples: at least one. */
  readonly examples: readonly string[];
  readonly load: () => Promise<CommandModule>;
  /** The command usually ends within milliseconds, or mostly waits, so early JIT compilation would not pay off. */
  readonly brief?: boolean;
  /** Runs even if the clone cannot be read, using its config if possible. The command reports the problem itself. */
  readonly withoutClone?: boolean;
  /** The last argument is another program and its arguments, which follow `--`. */
  readonly program?: boolean;
}

/** The return value of a command that was stopped by a signal and has already reported its progress. */
export const STOPPED = -1;

/** Flags that every command takes. */
export const GLOBAL_FLAGS: readonly FlagSpec[] = [
  {
    name: "repo",
    kind: "path",
    value: "DIR",
    description: "the clone to work in (default: the repository around the current directory)",
  },
  {
    name: "remote",
    kind: "text",
    value: "NAME|URL",
    description: "the origin that holds the queue (default: origin, else the one used before)",
  },
  {
    name: "branch",
    kind: "text",
    value: "NAME",
    description: "the branch to land on (default: agentq.json's, else the remote's HEAD)",
  },
  {
    name: "namespace",
    kind: "text",
    value: "REF",
    description: "the prefix of the queue's refs (default: refs/weave)",
  },
  {
    name: "state",
    kind: "path",
    value: "DIR",
    description:
      "the directory for local state (default: $AGENTQ_STATE, else $XDG_STATE_HOME/agentq, else ~/.local/state/agentq)",
  },
  {
    name: "recover-stale",
    kind: "boolean",
    description: "take over a store's lock if its owner has exited (only store commands need it)",
  },
  { name: "json", kind: "boolean", description: "print one JSON document on stdout" },
  {
    name: "quiet",
    kind: "boolean",
    description: "print only warnings and errors on stderr",
  },
  {
    name: "progress",
    kind: "boolean",
    description: "print all progress and the whole output of checks",
  },
  { name: "verbose", kind: "boolean", description: "like --progress, with more detail" },
];
