/**
 * An agent program's call of `agentq hook`. Usually nothing is due, and it ends here. Otherwise it goes on as an
 * ordinary command, which visits the event's worktrees.
 *
 * Every program takes exit code 2 as a reason to block, so no error shows in the exit code.
 */
import { existsSync, readFileSync } from "node:fs";
import { dueTime, isDue } from "../../src/landing/client/commands/hook.ts";
import { declareCommand } from "../../src/platform/process/self.ts";
import { type HookEvent, isPlainlyIdle, readEvent } from "./event.ts";

/** What this file and the command share. Without an event, a person has run the command. */
export const hookCall: { event?: HookEvent; wakes?: boolean } = {};

/** @returns the exit code */
export async function answerProgram(argv: readonly string[]): Promise<number> {
  try {
    const input = readFileSync(0);
    // `run` submits and waits for a job's agent.
    if (process.env.AGENTQ_JOB_CLONE) return 0;
    if (argv.length === 1 && isPlainlyIdle(input)) return 0;
    const event = await readEvent(input);
    if (event === null || !hasWork(event, argv[1])) return 0;
    hookCall.event = event;
    // No clone's settings may apply to the other worktrees.
    process.chdir("/");
    delete process.env.AGENTQ_JSON;
    delete process.env.AGENTQ_REPO;
    declareCommand();
    await (await import("../run.ts")).runCommandLine([...argv, "--quiet"]);
    return hookCall.wakes ? 2 : 0;
  } catch {
    return 0;
  }
}

function hasWork(
  { worktrees, isFinished, isCursor }: HookEvent,
  flag: string | undefined,
): boolean {
  if (flag !== "--wake") {
    return worktrees.some(({ gitDir }) => flag !== undefined && isFinished || isDue(gitDir));
  }
  // Cursor also runs the hooks of Claude Code, but would wait for this one.
  if (isCursor || endsAfterAnswer()) return false;
  return worktrees.some(({ gitDir }) => dueTime(gitDir) !== undefined);
}

/** Whether this is `claude -p` with a single prompt. It is never idle, and would not exit before the hook does. */
function endsAfterAnswer(): boolean {
  const { CLAUDE_CODE_ENTRYPOINT, CLAUDE_PID } = process.env;
  if (CLAUDE_CODE_ENTRYPOINT !== "sdk-cli") return false;
  // Neither the event nor a variable shows that more prompts may come.
  const args = `/proc/${Number(CLAUDE_PID)}/cmdline`;
  return !existsSync(args) ||
    !/\0--input-format[\0=]stream-json\0/.test(readFileSync(args, "utf8"));
}
