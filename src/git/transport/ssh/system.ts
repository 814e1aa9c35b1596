/**
 * Connects with the system's ssh program, so its configuration, agent, known hosts and jump hosts all apply.
 * Each connection is one process, in its own process group unless ssh may prompt at the terminal.
 */
import { nodeChildProcess } from "../../../platform/builtins.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { notStarted } from "../../../platform/process/process.ts";
import type { GitConfig } from "../../config/config.ts";
import { findProgram } from "../../config/installed-git.ts";
import { programFrom, runFrom } from "../../repository/run-from.ts";
import type { Dial, Service, Version2 } from "../stream/channel.ts";
import { childChannel, withProtocol } from "../stream/child.ts";
import {
  address,
  commandLine,
  firstWord,
  sshOptions,
  type SshProgram,
  type SshTarget,
  sshVariant,
  type Variant,
} from "./command.ts";
import { sshFault, UNANSWERED_HINT } from "./faults.ts";

export interface SystemSshOptions {
  readonly config: GitConfig;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The base of relative paths, and the working directory of programs. */
  readonly base: string;
  readonly connectMs: number;
  /** Whether ssh may prompt at the terminal for a passphrase or a host key. */
  readonly interactive: boolean;
  /** The command to run on the server for a service. */
  readonly remoteCommand: (service: Service, version2: Version2) => string;
}

export function systemSshDial(
  program: SshProgram,
  target: SshTarget,
  name: string,
  options: SystemSshOptions,
): Dial {
  const { config, env, base, interactive } = options;
  let variant: Promise<Variant> | null = null;
  return {
    kind: "ssh",
    name,
    async open(service, version2, signal) {
      const kind = await (variant ??= sshVariant(program, target, config, env, base));
      throwIfAborted(signal);
      const command = options.remoteCommand(service, version2);
      const batch = !interactive && !asksElsewhere(env);
      const args = [
        ...sshOptions(kind, target, {
          batch,
          protocol: version2 === "offer",
          connectSeconds: Math.max(1, Math.ceil(options.connectMs / 1000)),
        }),
        address(target),
        command,
      ];
      // Override any inherited GIT_PROTOCOL, which would be passed on to receive-pack too.
      const line = commandLine(program, args, withProtocol(env, version2 === "offer"));
      const child = nodeChildProcess().spawn(line.file, [...line.args], {
        env: line.env as NodeJS.ProcessEnv,
        ...runFrom(base),
        stdio: ["pipe", "pipe", "pipe"],
        // A detached process has no controlling terminal, so it cannot prompt.
        detached: !interactive,
        windowsHide: true,
      });
      const channel = childChannel(child, {
        isGroup: !interactive,
        // SIGTERM lets an interactive ssh restore the terminal's settings.
        killSignal: interactive ? "SIGTERM" : "SIGKILL",
        explain({ failure, ...end }) {
          const word = firstWord(program);
          const code = end.exit === 127 ? "ENOENT" : end.exit === 126 ? "EACCES" : null;
          return failure !== null || (!end.opened && code && absent(programFrom(base, word), env))
            ? notStarted(word || "ssh", failure ?? { code })
            : sshFault({ ...end, name, command });
        },
      });
      return { ...channel, unansweredHint: UNANSWERED_HINT };
    },
    close() {},
  };
}

/** Whether SSH_ASKPASS is forced, so that ssh is meant to prompt without a terminal. */
function asksElsewhere(env: Readonly<Record<string, string | undefined>>): boolean {
  return !!env.SSH_ASKPASS && /^(force|prefer)$/.test(env.SSH_ASKPASS_REQUIRE ?? "");
}

function absent(word: string, env: Readonly<Record<string, string | undefined>>): boolean {
  return word !== "" && findProgram(word, env) === null;
}
