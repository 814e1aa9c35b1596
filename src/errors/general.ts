/** Error codes of the command line and the platform layer. */
import { advice, hintOf } from "../advice/text.ts";
import { command } from "../advice/command.ts";
import type { ErrorKind } from "./kind.ts";

export const GENERAL_ERRORS = {
  "usage": { hint: "Run the command with --help for usage.", exit: 64 },
  "internal": {
    hint: "This is a bug in agentq. Please report it, with the command that you ran.",
  },
  "interrupted": {
    hint: "Run the command again: nothing was left half done.",
    retryable: true,
    exit: "signal",
  },
  "config-invalid": { hint: "Correct the setting that the message names." },
  "nothing-to-revert": {
    ...hintOf(
      advice`Run ${command("log", { long: true })} to find the ticket that landed the change.`,
    ),
  },

  "current-directory-gone": {
    hint: "Change to a directory that exists, or use absolute paths (--repo DIR, --remote URL).",
  },
  "io-error": { hint: "Check the permissions and free space of the path in the message." },
  "command-not-started": {
    hint: "Install the program that the message names, or put its directory on PATH.",
  },

  "durability-unavailable": {
    hint:
      "Use a directory on a file system that can fsync directories (ext4, xfs, btrfs, apfs, …).",
  },
} as const satisfies Record<string, ErrorKind>;
