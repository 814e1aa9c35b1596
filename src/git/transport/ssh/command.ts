/**
 * Chooses the ssh program and its arguments as git does: GIT_SSH_COMMAND or core.sshCommand (shell commands),
 * then GIT_SSH (a program), then `ssh`. It also detects the program's variant.
 */
import { AgentqError } from "../../../errors.ts";
import { nodeChildProcess } from "../../../platform/builtins.ts";
import { hiddenCommand } from "../../../platform/process/hidden-command.ts";
import { shell as systemShell } from "../../../platform/process/shell.ts";
import type { GitConfig } from "../../config/config.ts";
import { findProgram } from "../../config/installed-git.ts";
import { programFrom, runFrom, startable } from "../../repository/run-from.ts";
import type { Env } from "../../config/config-sources.ts";

/** The kind of ssh program (`ssh.variant`). `simple` accepts only a host and a command. */
export type Variant = "ssh" | "plink" | "putty" | "tortoiseplink" | "simple";

export interface SshProgram {
  /** A command line for the shell, or the path of a program. */
  readonly text: string;
  readonly shell: boolean;
}

export interface SshTarget {
  readonly host: string;
  readonly user: string | null;
  readonly port: number | null;
}

/** The program to use, or null if none is configured and there is no `ssh` on PATH. */
export function sshProgram(config: GitConfig, env: Env, base = "."): SshProgram | null {
  const line = env.GIT_SSH_COMMAND || config.get("core.sshCommand");
  if (line) return { text: line, shell: true };
  if (env.GIT_SSH) return { text: programFrom(base, env.GIT_SSH), shell: false };
  const found = findProgram("ssh", env);
  return found === null ? null : { text: found, shell: false };
}

/** The first word of a command line, as far as it can be determined without a shell. */
export function firstWord({ text, shell }: SshProgram): string {
  if (!shell) return text;
  // Skip leading assignments, which may hold a password.
  text = text.replace(/^(?:\s*\w+=(?:"[^"]*"|'[^']*'|\\.|[^\s"'\\])*(?=\s|$))+/, "");
  const match = /^\s*(?:"([^"$`\\]*)"|'([^']*)'|([^\s"'$`;&|<>()]+))/.exec(text);
  return match?.[1] ?? match?.[2] ?? match?.[3] ?? "";
}

/**
 * The variant, from GIT_SSH_VARIANT, ssh.variant or the program's name. Otherwise it runs the program with
 * `-G`, which only OpenSSH supports.
 */
export async function sshVariant(
  program: SshProgram,
  target: SshTarget,
  config: GitConfig,
  env: Env,
  base = ".",
): Promise<Variant> {
  const configured = (env.GIT_SSH_VARIANT || config.get("ssh.variant") || "").toLowerCase();
  if (["ssh", "plink", "putty", "tortoiseplink", "simple"].includes(configured)) {
    return configured as Variant;
  }
  const name = firstWord(program).replace(/^.*[/\\]/s, "").toLowerCase().replace(/\.exe$/, "");
  if (configured !== "auto") {
    if (name === "ssh" || name === "plink" || name === "putty" || name === "tortoiseplink") {
      return name;
    }
  }
  const probe = commandLine(
    program,
    ["-G", ...sshOptions("ssh", target, {}), address(target)],
    env,
  );
  const exit = await exitOf(probe, base);
  // If the program cannot start, assume OpenSSH, so that the error is about the program and not about the port.
  const unstarted = (exit === 126 || exit === 127) && target.port !== null &&
    findProgram(programFrom(base, firstWord(program)), env) === null;
  return exit === 0 || unstarted ? "ssh" : "simple";
}

function exitOf(
  { file, args, env }: CommandLine,
  base: string,
): Promise<number | null> {
  return new Promise((resolve) => {
    const child = nodeChildProcess().spawn(file, [...args], {
      env: env as NodeJS.ProcessEnv,
      ...runFrom(base),
      stdio: "ignore",
      timeout: 10_000,
      killSignal: "SIGKILL",
    });
    child.once("error", () => resolve(127));
    child.once("exit", (code) => resolve(code));
  });
}

export interface OptionWishes {
  /** Never prompt. */
  readonly batch?: boolean;
  /** Send GIT_PROTOCOL to the server. */
  readonly protocol?: boolean;
  /** The connection timeout. */
  readonly connectSeconds?: number;
}

/** The options that precede the host. @throws `config-invalid` if the variant does not accept a port */
export function sshOptions(variant: Variant, target: SshTarget, wishes: OptionWishes): string[] {
  const { port } = target;
  if (variant === "simple") {
    if (port === null) return [];
    throw new AgentqError("config-invalid", "This ssh program does not accept a port.", {
      hint:
        "Check that the command runs (OpenSSH is detected with -G), or set ssh.variant (or GIT_SSH_VARIANT) to the kind of program it is.",
    });
  }
  if (variant === "ssh") {
    return [
      // The first value of an option counts, so those in GIT_SSH_COMMAND win over these.
      ...(wishes.batch ? ["-o", "BatchMode=yes"] : []),
      ...(wishes.connectSeconds ? ["-o", `ConnectTimeout=${wishes.connectSeconds}`] : []),
      ...(wishes.protocol ? ["-o", "SendEnv=GIT_PROTOCOL"] : []),
      ...(port === null ? [] : ["-p", String(port)]),
    ];
  }
  return [
    ...(variant === "tortoiseplink" || (variant === "plink" && wishes.batch) ? ["-batch"] : []),
    ...(port === null ? [] : ["-P", String(port)]),
  ];
}

export function address({ host, user }: SshTarget): string {
  return user === null ? host : `${user}@${host}`;
}

interface CommandLine {
  readonly file: string;
  readonly args: readonly string[];
  readonly env: Env;
}

/** The file, arguments and environment with which to spawn the ssh program. */
export function commandLine(
  { text, shell }: SshProgram,
  args: readonly string[],
  env: Env,
): CommandLine {
  if (!shell) return { ...startable(text, args), env };
  const hidden = hiddenCommand(`${text} "$@"`, env);
  return { file: systemShell(), args: [...hidden.args, "sh", ...args], env: hidden.env };
}

/** Quotes a path for the remote shell. `!` is escaped too, because some shells expand it from their history. */
export function remoteQuote(text: string): string {
  return `'${text.replace(/['!]/g, (char) => `'\\${char}'`)}'`;
}
