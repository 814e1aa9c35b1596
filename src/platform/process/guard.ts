/**
 * Freezes a command with SIGSTOP while its permit is not valid. A suspended process cannot do that itself, so a shell
 * in a session of its own sends the signals. That shell is the guard, and one serves all commands with equal permits.
 *
 *   "run SESSION"   ─▶ the session goes on, if it was frozen
 *   "stop SESSION"  ─▶ the session is frozen
 *   "drop SESSION"  ─▶ the session is forgotten
 *   no line between two ticks ─▶ this process is suspended or stuck, so all sessions are frozen
 *   end of file     ─▶ this process is gone, so the frozen sessions are killed, which their watchers cannot do
 */
import type { ChildProcess } from "node:child_process";
import { nodeChildProcess } from "../builtins.ts";
import { quietly } from "../quietly.ts";
import { shell } from "./shell.ts";

/** The right to run, which ends unless this process keeps renewing it. */
export interface Permit {
  /** A command is frozen within a third of this time after its permit has ended. */
  readonly lengthMs: number;
  isValid(): boolean;
  /** Called from time to time while a command is frozen because this has ended. */
  onFrozen?(): void;
}

/** `$1` is the time between ticks. After the name, a stat file has state, parent, group and session. */
const GUARD = `
trap '' HUP INT TERM
send() {
  kill "-$1" "-$2"
  for file in /proc/[0-9]*/stat; do
    read -r stat <"$file" && set -- "$1" "$2" \${stat##*) } &&
      [ "$6" = "$2" ] && [ "$5" != "$2" ] && kill "-$1" "-$5"
  done
}
move() {
  case $running in *" $1 "*) was=run running="\${running%% $1 *} \${running#* $1 }";; *) was=;; esac
  case $frozen in *" $1 "*) was=stop frozen="\${frozen%% $1 *} \${frozen#* $1 }";; esac
  case $2 in
    run) running="$running$1 "; [ "$was" != stop ] || send CONT "$1";;
    stop) frozen="$frozen$1 "; [ "$was" = stop ] || send STOP "$1";;
  esac
}
{
  while sleep "$1" || sleep 1; do echo tick; done &
  while read -r line; do echo "$line"; done
  echo end
} | {
  running=' ' frozen=' ' heard=
  while read -r verb session && [ "$verb" != end ]; do
    if [ "$verb" != tick ]; then heard=1; move "$session" "$verb"
    elif [ -n "$heard" ]; then heard=
    else for session in $running; do move "$session" stop; done
    fi
  done
  for session in $frozen; do send KILL "$session"; done
  kill -9 0
}`;

const MAX_REPORT_MS = 1000;

/** Guards a session, and returns the function that ends this. */
type Guard = (session: number, permit: Permit, onGuarded: () => void) => () => void;

const guards = new Map<number, Guard>();

/**
 * Keeps the session that `leader` leads frozen whenever `permit` is not valid, until the result is called.
 * @param onGuarded called once that no longer depends on this process
 */
export function guardSession(leader: number, permit: Permit, onGuarded: () => void): () => void {
  if (!guards.has(permit.lengthMs)) guards.set(permit.lengthMs, createGuard(permit.lengthMs));
  return guards.get(permit.lengthMs)!(leader, permit, onGuarded);
}

function createGuard(lengthMs: number): Guard {
  const permits = new Map<number, Permit>();
  let child: ChildProcess | undefined;
  let timer: ReturnType<typeof setInterval> | undefined;

  /** If the shell cannot start, or has died, the next report tries again. */
  function start(): void {
    const words = ["-c", GUARD, "guard", (lengthMs / 6000).toFixed(3)];
    const started = nodeChildProcess().spawn(shell(), words, {
      cwd: "/",
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
    });
    const forget = (): void => {
      if (child === started) child = undefined;
    };
    child = started.on("error", forget).on("exit", forget);
    started.stdin?.on("error", () => {});
    started.unref();
  }

  function report(session: number, permit: Permit, onSent = () => {}): void {
    if (child === undefined) quietly(start);
    const isValid = permit.isValid();
    const line = `${isValid ? "run" : "stop"} ${session}\n`;
    if (child?.stdin && child.pid) child.stdin.write(line, () => onSent());
    else onSent();
    if (!isValid) permit.onFrozen?.();
  }

  function reportAll(): void {
    for (const [session, permit] of permits) report(session, permit);
    if (permits.size > 0) return;
    clearInterval(timer);
    child?.stdin?.end();
    child = timer = undefined;
  }

  return (session, permit, onGuarded) => {
    permits.set(session, permit);
    timer ??= setInterval(reportAll, Math.min(lengthMs / 10, MAX_REPORT_MS)).unref();
    report(session, permit, onGuarded);
    return () => {
      if (permits.delete(session)) child?.stdin?.write(`drop ${session}\n`);
    };
  };
}
