/**
 * Handles command-line arguments that are not UTF-8. The runtime replaces invalid bytes with U+FFFD, which would
 * silently change a payload or a program's argument. The original bytes are read from the kernel only when an argument
 * contains that character. Invalid paths are reported by the code that opens them.
 */
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { AgentqError } from "../../src/errors.ts";
import type { Parsed } from "./parse.ts";
import type { CommandSpec } from "./spec.ts";

const REPLACED = "\ufffd";

/** Throws `usage`, naming the argument, if an argument was not valid UTF-8. */
export function refuseNonUtf8(argv: readonly string[], spec: CommandSpec, parsed: Parsed): void {
  if (!argv.some((word) => word.includes(REPLACED))) return;
  const changed = nonUtf8Arguments(argv);
  const refuse = (word: unknown, name: string, hint: string) => {
    const bytes = typeof word === "string" ? changed.get(word) : undefined;
    if (bytes === undefined) return;
    const shown = bytes.toString("latin1").slice(0, 80)
      .replace(/[\x7f-\xff]/g, (char) => `<${char.charCodeAt(0).toString(16)}>`);
    throw new AgentqError("usage", `${name} is not UTF-8: ${JSON.stringify(shown)}`, { hint });
  };
  const named = spec.arguments ?? [];
  parsed.args.forEach((word, at) => {
    const { name } = named[Math.min(at, named.length - 1)] ?? { name: "an argument" };
    const program = spec.program === true && at >= named.length - 1;
    refuse(
      word,
      program ? `word ${at - named.length + 2} of the program` : name.toUpperCase(),
      program
        ? "Arguments must be UTF-8. Put this one in a script, and run the script instead."
        : "Pass binary data on standard input (-). Names must be UTF-8.",
    );
  });
  for (const flag of spec.flags ?? []) {
    if (flag.kind !== "text" || flag.name === "backend") continue;
    for (const value of parsed.repeated.get(flag.name) ?? [parsed.given[flag.name]]) {
      refuse(value, `--${flag.name}`, "Write it in UTF-8.");
    }
  }
}

/** The original bytes of each argument that is not UTF-8. Empty if /proc is unavailable. */
function nonUtf8Arguments(argv: readonly string[]): Map<string, Buffer> {
  const changed = new Map<string, Buffer>();
  let all: Buffer;
  try {
    all = readFileSync("/proc/self/cmdline");
  } catch {
    return changed;
  }
  const given: Buffer[] = [];
  for (let from = 0; from < all.length;) {
    const end = all.indexOf(0, from);
    given.push(all.subarray(from, end < 0 ? all.length : end));
    from = end < 0 ? all.length : end + 1;
  }
  // The command line starts with the runtime and the program, so agentq's arguments are at its end.
  const own = given.slice(Math.max(0, given.length - argv.length));
  argv.forEach((word, at) => {
    const bytes = own[at];
    if (!word.includes(REPLACED) || !bytes || bytes.equals(Buffer.from(word))) return;
    changed.set(word, bytes);
    const value = /^--[\w-]+=/.exec(word)?.[0].length ?? 0; // `--flag=value`
    if (value > 0) changed.set(word.slice(value), bytes.subarray(value));
  });
  return changed;
}
