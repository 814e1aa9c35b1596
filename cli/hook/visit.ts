/** Runs a part of the hook in one of the event's worktrees, with the settings of that clone. */
import { withCallerFlags } from "../../src/advice/spell.ts";
import { repositoryOpener } from "../../src/landing/client/call/context.ts";
import { queueFlagsOf } from "../../src/landing/client/commands/presentation.ts";
import { configured, resolveFlags } from "../args/settings.ts";
import { type Flags, GLOBAL_FLAGS } from "../args/spec.ts";
import { type Context, createContext } from "../context.ts";
import { SETUP_COMMANDS } from "../specs/setup.ts";
import type { HookEvent } from "./event.ts";
import type { Worktree } from "./worktree.ts";

const SPECS = [...SETUP_COMMANDS.find(({ path }) => path[0] === "hook")!.flags!, ...GLOBAL_FLAGS];

/** Suggested commands get `--repo`, unless the agent is in that worktree. */
export async function visit<T>(
  { current }: HookEvent,
  { workTree }: Worktree,
  signal: AbortSignal,
  work: (context: Context, flags: Flags) => Promise<T>,
): Promise<T> {
  process.chdir(workTree);
  const open = repositoryOpener(undefined);
  const config = open()?.config ?? null;
  const flags = resolveFlags(SPECS, { quiet: true }, (flag) => configured(config, SPECS, flag));
  const context = createContext(flags, open, signal);
  const repo = workTree === current?.workTree ? null : workTree;
  try {
    return await withCallerFlags(
      () => ({ ...queueFlagsOf(context), repo }),
      () => work(context, flags),
    );
  } finally {
    context.close();
    open.close();
  }
}
