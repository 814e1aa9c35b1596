/**
 * Runs one command: finds it, resolves its flags, loads its code, calls it and prints any error.
 *
 * The first SIGINT, SIGTERM or SIGHUP aborts `context.signal`, and commands then release their lock and temporary
 * files. A second signal ends the process at once, with two exceptions: SIGHUP, which a closed terminal sends several
 * times, and a repeat within half a second, because timeout(1) signals its child and then its group. A closed stdout
 * is treated like SIGPIPE. Exit codes 130, 143, 129 and 141 follow the shell convention. A command that had already
 * finished its work reports its usual result and exit code.
 */
import { queueFlagsOf } from "../src/landing/client/commands/presentation.ts";
import { spell, withCallerFlags } from "../src/advice/spell.ts";
import { AgentqError } from "../src/errors.ts";
import { type GitConfig, openConfig } from "../src/git/config/config.ts";
import {
  cloneOrConfig,
  repositoryOpener,
  submissionInDoubt,
} from "../src/landing/client/call/context.ts";
import { withHome } from "../src/platform/fs/directory.ts";
import { expectMuchWork } from "../src/platform/jit.ts";
import { isHangupDeadly } from "../src/platform/process/hangup.ts";
import { whenWaiting } from "../src/platform/waiting.ts";
import { refuseNonUtf8 } from "./args/argv-bytes.ts";
import { locate, parse, withoutValues } from "./args/parse.ts";
import { resolveRepeats } from "./args/repeated.ts";
import { configured, resolveFlags, saysYes } from "./args/settings.ts";
import { GLOBAL_FLAGS, STOPPED } from "./args/spec.ts";
import { type CacheOutput, createContext } from "./context.ts";
import { printError, toAgentqError } from "./output/errors.ts";
import {
  codeAfterOutput,
  endRun,
  hasAnswered,
  recordOutputFiles,
  whenOutputCloses,
  writeOut,
} from "./output/write.ts";
import { COMMANDS, LOGGING_COMMANDS } from "./specs/table.ts";
import { VERSION } from "./version.ts";

const SIGNAL_EXIT = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;
const PIPE_EXIT = 141;
/** How long a repeat of the first signal counts as the same request, in milliseconds. */
const ECHO_MS = 500;

async function help(argv: readonly string[]): Promise<number> {
  const { commandHelp, generalHelp, shortHelp } = await import("./args/help.ts");
  const words = argv.filter((word) => word !== "--help" && word !== "-h" && word !== "help");
  if (words.every((word) => word.startsWith("-"))) {
    writeOut(generalHelp(COMMANDS, VERSION));
    return 0;
  }
  const said = words.filter((word) => !word.startsWith("-")).join(" ");
  const group = COMMANDS.filter((one) => `${one.path.join(" ")} `.startsWith(`${said} `));
  if (group.length > 0 && !group.some((one) => one.path.join(" ") === said)) {
    writeOut(generalHelp(group, VERSION));
    return 0;
  }
  const describe = argv.includes("-h") && !argv.includes("--help") ? shortHelp : commandHelp;
  writeOut(describe(locate(words, COMMANDS).spec));
  return 0;
}

/** The error for a run that a second signal ends immediately. */
function cutOff(signal: string): AgentqError {
  const submission = submissionInDoubt();
  if (submission !== null) {
    return new AgentqError(
      "interrupted",
      `stopped by a second ${signal} while submission ${submission} was being pushed: it may be queued`,
      {
        hint: `Run ${
          spell("status")
        } to find out. Submitting the same commit again is safe: it gets only one ticket.`,
        retryable: false,
        details: { submission },
      },
    );
  }
  return new AgentqError("interrupted", `stopped by a second ${signal}`, {
    hint:
      "Check what was done before you run it again. Leased messages return to their queue later; for a v1 queue, see agentq queue messages.",
    retryable: false,
  });
}

/**
 * A signal also kills child processes and aborts calls of the runtime, which then fail in ways that have no code.
 * Such a failure is reported as the interruption. `--verbose` shows it as the cause.
 */
function errorToReport(thrown: unknown, signal: AbortSignal): AgentqError {
  const error = toAgentqError(thrown);
  if (error.code !== "internal" || !signal.aborted) return error;
  const { message, details } = signal.reason as AgentqError;
  return new AgentqError("interrupted", message, {
    cause: error.cause ?? error,
    details: { ...error.details, ...details },
  });
}

/** Whether the error reports an outcome, known or unknown, rather than an interruption. */
function describesOutcome({ code, retryable }: AgentqError): boolean {
  return !retryable || OUTCOME_UNKNOWN.includes(code);
}

const OUTCOME_UNKNOWN: readonly string[] = [
  "commit-uncertain",
  "backend-outcome-unknown",
  "push-unknown",
];

/**
 * Runs `argv` (without the program's name) and returns the exit code.
 * @param cacheOutput stores output that can be reused (see `status-cache.ts`)
 */
export async function runCommandLine(
  argv: readonly string[],
  cacheOutput?: CacheOutput,
): Promise<number> {
  return codeAfterOutput(await runCommand(argv, cacheOutput));
}

async function runCommand(argv: readonly string[], cacheOutput?: CacheOutput): Promise<number> {
  const own = withoutValues(argv, COMMANDS);
  let json = own.includes("--json") || saysYes(process.env.AGENTQ_JSON);
  let verbose = own.includes("--verbose");
  const abort = new AbortController();
  let signalExit = 0;
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    if (name === "SIGHUP" && !isHangupDeadly()) continue;
    let mayEcho = false;
    process.on(name, () => {
      if (signalExit !== 0) {
        if (name === "SIGHUP" || mayEcho) return;
        printError(cutOff(name), { json: json && !hasAnswered(), verbose });
        endRun(SIGNAL_EXIT[name]);
      }
      signalExit = SIGNAL_EXIT[name];
      mayEcho = true;
      // Use two timers: after long synchronous work, a single one could fire before a pending signal is handled.
      setTimeout(() => setTimeout(() => mayEcho = false, ECHO_MS / 2), ECHO_MS / 2);
      abort.abort(
        new AgentqError("interrupted", `stopped by ${name}`, { details: { signal: name } }),
      );
    });
  }
  whenOutputCloses(() => {
    if (signalExit !== 0) return;
    signalExit = PIPE_EXIT;
    abort.abort(new AgentqError("interrupted", "the output was closed"));
  });
  let close = () => {};
  try {
    if (own.includes("--version") || own[0] === "-V") {
      const document = { schema: "agentq.version/1", version: VERSION };
      writeOut(json ? `${JSON.stringify(document)}\n` : `agentq ${VERSION}\n`);
      return 0;
    }
    if (own.includes("--help") || own.includes("-h") || own[0] === "help" || argv.length === 0) {
      return await help(own);
    }
    const { spec, rest } = locate(argv, COMMANDS);
    if (LOGGING_COMMANDS.has(spec.path[0]!)) await recordOutputFiles("report");
    const parsed = parse(spec, rest);
    refuseNonUtf8(argv, spec, parsed);
    const { args, given, repeated } = parsed;
    const named = given.repo ?? (process.env.AGENTQ_REPO || undefined);
    const repo = typeof named === "string" ? withHome(named) : undefined;
    const open = repositoryOpener(repo);
    const clone = spec.withoutClone ? cloneOrConfig(open, repo) : null;
    // System and global git config also apply outside a clone.
    let outside: GitConfig | null = null;
    const configOf = (): GitConfig | null => {
      const config = clone ? clone.config : open()?.config ?? null;
      return config ?? (clone?.problem ? null : outside ??= openConfig({ repository: null }));
    };
    const specs = [...(spec.flags ?? []), ...GLOBAL_FLAGS];
    const flags = resolveFlags(specs, given, (flag) => configured(configOf(), specs, flag));
    json = flags.json === true;
    verbose = flags.verbose === true;
    // Cached output would lack the warning about a repeated flag.
    const cache = repeated.size === 0 ? cacheOutput : undefined;
    const context = createContext(flags, open, abort.signal, cache);
    close = () => {
      context.progress.clear();
      context.close();
      context.repositoryOrNull.close();
    };
    const { progress } = context;
    whenWaiting((what) => progress.waiting(what));
    Object.assign(flags, await resolveRepeats(context, repeated));
    if (!spec.brief) expectMuchWork();
    const command = await spec.load();
    abort.signal.throwIfAborted();
    // A clone or a state directory from the environment is found again without a flag.
    const place = {
      repo: given.repo === undefined ? null : context.settings.repo,
      state: given.state === undefined ? null : context.settings.state,
    };
    const code = await withCallerFlags(
      () => ({ ...queueFlagsOf(context), ...place }),
      () => command.run(context, args, flags),
    );
    return code === STOPPED || signalExit === PIPE_EXIT ? signalExit : code;
  } catch (thrown) {
    close();
    const error = errorToReport(thrown, abort.signal);
    printError(error, { json, verbose });
    return describesOutcome(error) && signalExit !== PIPE_EXIT ? error.exitCode : signalExit ||
      error.exitCode;
  } finally {
    close();
  }
}
