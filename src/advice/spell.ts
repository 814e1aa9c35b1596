/**
 * Spells suggested commands for whoever made the current call, so that they can be run as printed.
 *
 * The command line and the client declare the caller's flags once, and they hold for everything that the call awaits.
 * So a hint from any layer keeps them, and concurrent calls of a library or an MCP server do not mix theirs.
 * Text that someone else will read, such as a lander's report, must not have these flags. It uses text.ts instead.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { type Advice, spellAdvice } from "./text.ts";
import { command, commandLine, type CommandName, type Flags, type Word } from "./command.ts";

const caller = new AsyncLocalStorage<() => Flags>();

/** The flags of the current call. Empty outside any call. */
export const callerFlags = (): Flags => caller.getStore()?.() ?? {};

/**
 * Runs `work` with these flags on top of the current ones.
 * @param flags is asked each time, because a call may learn its branch late
 */
export function withCallerFlags<T>(flags: () => Flags, work: () => T): T {
  const outer = caller.getStore();
  return caller.run(() => ({ ...outer?.(), ...flags() }), work);
}

/** For example, `spell("wait", 3)` may give `agentq wait 3 --branch release --wait-timeout 60`. */
export function spell(name: CommandName, ...words: readonly Word[]): string {
  return commandLine(command(name, ...words), callerFlags());
}

/** The report of a refusal that this call has made itself. */
export function spellReport(
  { report: text, commands = [] }: {
    readonly report: string;
    readonly commands?: Advice["commands"] | undefined;
  },
): string {
  return spellAdvice({ text, commands }, callerFlags());
}
