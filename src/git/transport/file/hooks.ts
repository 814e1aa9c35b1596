/**
 * Runs the origin's hooks as git's receive-pack does: in the git directory, with GIT_DIR=".", with old and new
 * values on standard input or as arguments, and with their output relayed to the user.
 *
 * As in git, a hook that is not executable is ignored with a warning, because it may guard the branch and have
 * lost its mode by accident. An executable hook that fails to start refuses the push.
 */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { hiddenCommand } from "../../../platform/process/hidden-command.ts";
import { spawnPiped } from "../../../platform/process/spawn-piped.ts";
import { abortReason } from "../../../platform/clock.ts";
import { childEnvironment } from "../../repository/child-environment.ts";
import type { GitConfig } from "../../config/config.ts";
import type { Repository } from "../../repository/repository.ts";
import { hasHookFile, heldHooksDirectory, type HookHost, hooksDirectory } from "./hook-files.ts";

export interface HookOutcome {
  readonly output: string;
  /** Says that the hook exited with a nonzero status or could not be run. Null if it succeeded. */
  readonly problem: string | null;
}

/** Output beyond this is dropped, so that a hook cannot fill our memory. */
const MAX_OUTPUT = 1 << 20;

/** How long to read a finished hook's output if another process holds the pipes open. */
const DRAIN_MS = 250;

/** The hooks of `origin`, according to its current configuration. @throws `config-invalid` */
export async function hookHost(
  origin: Pick<Repository, "gitDir" | "commonDir">,
  held: Pick<Repository, "gitDir" | "commonDir">,
  config: GitConfig,
): Promise<HookHost> {
  const hooksPath = config.getPath("core.hooksPath");
  return {
    gitDir: origin.gitDir,
    hooksDir: hooksDirectory(origin.gitDir, origin.commonDir, hooksPath),
    heldHooksDir: heldHooksDirectory(held.gitDir, held.commonDir, hooksPath),
    configured: config.subsections("hook").length === 0
      ? []
      : (await import("./configured-hooks.ts")).configuredHooks(config),
  };
}

interface HookOptions {
  readonly args?: readonly string[];
  readonly input?: string;
  /** Environment variables in addition to those that git would set. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly signal?: AbortSignal;
}

/**
 * Runs an event's configured hooks, then its hook file. As in git, all run even if one declines.
 * @returns null if there is none
 * @throws the signal's reason if it is aborted, which kills the hook
 */
export async function runHook(
  host: HookHost,
  event: string,
  options: HookOptions = {},
): Promise<HookOutcome | null> {
  const outcomes: HookOutcome[] = [];
  for (const { name, command } of host.configured?.filter((one) => one.event === event) ?? []) {
    const given = options.args ?? [];
    // An empty command succeeds in the shell, but git treats it as a missing program.
    const line = command === "" ? "exit 127" : given.length > 0 ? `${command} "$@"` : command;
    const hidden = hiddenCommand(line, options.env ?? {});
    const args = [...hidden.args, name, ...given];
    const called = `${event} ${JSON.stringify(name)}`;
    outcomes.push(await runProgram(host, called, "/bin/sh", { ...options, args, env: hidden.env }));
  }
  if (hasHookFile(host, event)) {
    outcomes.push(await runProgram(host, event, join(host.hooksDir, event), options));
  }
  if (outcomes.length === 0) return null;
  const problem = outcomes.find(({ problem }) => problem !== null)?.problem ?? null;
  return { problem, output: outcomes.map(({ output }) => output).join("") };
}

function runProgram(
  host: HookHost,
  name: string,
  path: string,
  options: HookOptions,
): Promise<HookOutcome> {
  const refuse = (problem: string): HookOutcome => ({ output: "", problem });
  const env = Object.fromEntries(
    Object.entries({
      ...process.env,
      ...childEnvironment(process.env, []),
      // The pusher's environment must not affect how hooks read objects, and this push has no push options.
      GIT_NO_REPLACE_OBJECTS: undefined,
      GIT_PUSH_OPTION_COUNT: undefined,
      GIT_DIR: ".",
      ...options.env,
    }).filter(([, value]) => value !== undefined),
  );

  const attempt = (program: string, args: readonly string[]) =>
    new Promise<HookOutcome | "no-format">((settle, reject) => {
      const { signal } = options;
      if (signal?.aborted) return reject(abortReason(signal));
      let piped;
      try {
        piped = spawnPiped(program, args, { cwd: host.gitDir, env, input: options.input ?? "" });
      } catch (cause) {
        return settle(notStarted(cause));
      }
      const { child, outputs, closed } = piped;
      const chunks: Buffer[] = [];
      let size = 0;
      const take = (chunk: Buffer) => {
        if (size < MAX_OUTPUT) chunks.push(chunk);
        size += chunk.length;
      };
      for (const stream of outputs) stream.on("data", take);
      const onAbort = () => child.kill("SIGKILL");
      signal?.addEventListener("abort", onAbort, { once: true });
      const output = () => Buffer.concat(chunks).toString("utf8").slice(0, MAX_OUTPUT);
      child.once("error", (cause) => {
        signal?.removeEventListener("abort", onAbort);
        settle(notStarted(cause));
      });
      const end = (code: number | null, killedBy: string | null) => {
        signal?.removeEventListener("abort", onAbort);
        if (signal?.aborted) return reject(abortReason(signal));
        const how = killedBy ? `was killed by ${killedBy}` : `declined (exit ${code})`;
        settle({ output: output(), problem: code === 0 ? null : `hook ${name} ${how}` });
      };
      child.once("exit", (code, killedBy) => {
        // The hook's last output may still be in the pipes. A background process can hold them open forever, so wait
        // only briefly, and do not let the pipes keep this process alive.
        const timer = setTimeout(() => {
          for (const stream of outputs) {
            const pipe = stream as { unref?: () => void; destroy(): void };
            // Keep reading, so that a write does not kill the background process with SIGPIPE.
            pipe.unref?.();
          }
          end(code, killedBy);
        }, DRAIN_MS);
        // A signal to the process group can kill the hook before it reaches us. Wait, so that it is not a refusal.
        if (killedBy !== null && !signal?.aborted) return;
        closed.then(() => {
          clearTimeout(timer);
          end(code, killedBy);
        });
      });
    });

  function notStarted(cause: unknown): HookOutcome | "no-format" {
    const code = (cause as { code?: string }).code;
    if (code === "ENOEXEC") return "no-format";
    const why = code === "ENOENT" ? "its interpreter is missing" : String(code ?? cause);
    return refuse(`hook ${name} exists but could not be run: ${why} (${path})`);
  }

  const args = options.args ?? [];
  return attempt(path, args).then((outcome) => {
    if (outcome !== "no-format") return outcome;
    // The script has no #! line. Run it with the shell, as execvp does.
    return attempt("/bin/sh", [path, ...args]).then((second) =>
      second === "no-format" ? refuse(`hook ${name} has no format this system can run`) : second
    );
  });
}
