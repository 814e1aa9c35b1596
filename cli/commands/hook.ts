/** `agentq hook`. An agent program's call comes here through hook/entry.ts. */
import { AgentqError } from "../../src/errors.ts";
import {
  dueTime,
  isDue,
  loadInstaller,
  loadNotices,
  loadPrograms,
} from "../../src/landing/client/commands/hook.ts";
import { systemClock } from "../../src/platform/clock.ts";
import type { Flags } from "../args/spec.ts";
import type { Context } from "../context.ts";
import { tellModel, wakeModel } from "../hook/answer.ts";
import { hookCall } from "../hook/entry.ts";
import type { HookEvent } from "../hook/event.ts";
import { visit } from "../hook/visit.ts";
import { escapeLine } from "../output/escape.ts";

const WATCH_MS = 500;

export async function run(
  context: Context,
  _args: readonly string[],
  flags: Flags,
): Promise<number> {
  const { event } = hookCall;
  if (event === undefined) return await changeSettings(context, flags);
  const { signal } = context;
  if (event.isFinished && flags.wait !== undefined) {
    const { holdStop } = await import("../hook/wait.ts");
    await holdStop(event, Number(flags.wait), signal);
    return 0;
  }
  Object.assign(process.env, (await loadNotices()).NO_PROMPTS);
  if (flags.wake) hookCall.wakes = await watch(event, signal);
  else await tellFirstNews(event, signal, (text) => tellModel(event, text), event.isStop);
  return 0;
}

/** A program takes one answer, so the news of further worktrees waits for the next call. @returns whether there was any */
async function tellFirstNews(
  event: HookEvent,
  signal: AbortSignal,
  say: (text: string) => void,
  interrupts: boolean,
): Promise<boolean> {
  const { tellNews } = await loadNotices();
  let hasTold = false;
  function tell(text: string): void {
    say(text);
    hasTold = true;
  }
  for (const worktree of event.worktrees.filter(({ gitDir }) => isDue(gitDir))) {
    // A broken clone must not silence the others.
    await visit(
      event,
      worktree,
      signal,
      ({ settings, repositoryOrNull }) => tellNews(settings, repositoryOrNull, tell, interrupts),
    ).catch(() => {});
    if (hasTold) break;
  }
  return hasTold;
}

/**
 * It never runs `wait`, which updates files while the agent's next turn may be editing them.
 * @returns whether the model is to be woken
 */
async function watch(event: HookEvent, signal: AbortSignal): Promise<boolean> {
  const { WAKE_SECONDS } = await loadPrograms();
  const deadline = systemClock.monotonic() + WAKE_SECONDS * 1000;
  // Another call removes the file for a moment when it renews it.
  for (let misses = 0; misses < 2 && systemClock.monotonic() < deadline;) {
    if (await tellFirstNews(event, signal, wakeModel, true)) return true;
    misses = event.worktrees.every(({ gitDir }) => dueTime(gitDir) === undefined) ? misses + 1 : 0;
    await systemClock.sleep(WATCH_MS, signal);
  }
  return false;
}

async function changeSettings(context: Context, flags: Flags): Promise<number> {
  const { installAdvice, PROGRAMS, settingsPath } = await loadPrograms();
  const { install, uninstall, project } = flags;
  const mode = { wait: flags.wait as number | undefined, wake: flags.wake === true };
  const usage = (message: string): AgentqError =>
    new AgentqError("usage", message, { hint: `To set the hook up, run ${installAdvice()}` });
  const name = install ?? uninstall;
  if (name === undefined) {
    throw usage("only an agent program calls the hook, with an event on stdin");
  }
  if (install !== undefined && uninstall !== undefined) {
    throw usage("--install and --uninstall exclude each other");
  }
  const program = Object.hasOwn(PROGRAMS, String(name)) ? PROGRAMS[String(name)] : undefined;
  if (!program) throw usage(`there is no hook for ${JSON.stringify(name)}`);
  if (mode.wake && !program.canWake) throw usage(`${program.title} cannot be woken by a hook`);
  if (mode.wake && mode.wait !== undefined) throw usage("--wake and --wait exclude each other");
  const top = project ? context.repository().workTree : null;
  if (project && top === null) throw usage("--project needs a work tree");

  const path = settingsPath(program, top);
  const { setEntries } = await loadInstaller();
  const installed = install !== undefined;
  const changed = setEntries(program, path, installed ? mode : null);
  const [done, kept] = installed
    ? ["Added the hook to", "The hook is already in"]
    : ["Removed the hook from", "There is no hook in"];
  context.print({ schema: "agentq.hook/1", path, installed, changed }, () =>
    [
      `${changed ? done : kept} ${escapeLine(path)}`,
      installed && changed && `It applies from the next session of ${program.title}.`,
      installed && program.note,
    ].filter(Boolean).join("\n"));
  return 0;
}
