/** How this program starts itself again: as the compiled binary, or from source under Bun, Deno or Node. */

/** The hidden argument with which the agentq command becomes the process of a detached run. */
export const RUN_ARGUMENT = "--internal-run";
/** The hidden argument of the waiter that `submit --background` leaves. */
export const WAITER_ARGUMENT = "--internal-waiter";

/** The hidden argument of the process that `self-test` kills. */
export const SELF_TEST_ARGUMENT = "--internal-self-test";

let isCommand = false;

/** Notes that this process is the agentq command, and not a program that uses the library. */
export function declareCommand(): void {
  isCommand = true;
}

/** A compiled binary's scripts lie in its embedded file system. */
const isEmbedded = (script: string): boolean => /[\\/](?:\$bunfs|~BUN|%7EBUN)[\\/]/.test(script);

/**
 * The words that start this executable. Termux starts programs through the dynamic loader, and `execPath` is
 * then the loader. The kernel's command line still has the loader's options and the program.
 */
function executable(): string[] {
  const { execPath, argv, execArgv } = process;
  if (!/\/(?:ld(?:-[^/]*)?\.so[.\d]*|linker(?:64)?)$/.test(execPath)) return [execPath];
  try {
    const words = process.getBuiltinModule("node:fs").readFileSync("/proc/self/cmdline", "utf8")
      .split("\0").slice(1, -1);
    const own = isEmbedded(argv[1] ?? "") ? argv.length - 2 : argv.length - 1 + execArgv.length;
    const program = words.length - own - 1;
    return [
      execPath,
      ...words.slice(0, program),
      process.getBuiltinModule("node:path").resolve(words[program]!),
    ];
  } catch {
    // The helper will fail to start, and its work is then done in this process.
    return [execPath];
  }
}

const interpret = (script: string): string[] =>
  "deno" in process.versions
    ? [process.execPath, "run", "-A", "--no-lock", script]
    : !("bun" in process.versions)
    ? [process.execPath, script]
    // Bun must not load a .env or bunfig.toml from the current directory.
    : [
      ...executable(),
      "--no-env-file",
      `--config=${process.getBuiltinModule("node:os").devNull}`,
      "--no-install",
      script,
    ];

/** The program and its leading arguments. */
export function selfCommand(): readonly string[] {
  const script = process.argv[1] ?? "";
  return isEmbedded(script) ? executable() : interpret(script);
}

/**
 * The command that starts a helper: the agentq command with a hidden `argument`, or else the helper's
 * `module`. Null where the library was bundled or compiled into another program.
 */
export function helperCommand(argument: string, module: URL): readonly string[] | null {
  if (isCommand) return [...selfCommand(), argument];
  const { Deno } = globalThis as { Deno?: { build: { standalone?: boolean } } };
  if (Deno?.build.standalone || isEmbedded(module.href)) return null;
  if (module.protocol !== "file:") return Deno ? interpret(module.href) : null;
  const path = process.getBuiltinModule("node:url").fileURLToPath(module);
  return process.getBuiltinModule("node:fs").existsSync(path) ? interpret(path) : null;
}
