/**
 * Connects to an ssh origin, with the system's ssh (system.ts) if there is one, and otherwise with the embedded
 * client (embedded.ts). Start here for this folder.
 */
import { isatty } from "node:tty";
import { AgentqError } from "../../../errors.ts";
import type { Dial, Service, Version2 } from "../stream/channel.ts";
import { remoteQuote, sshProgram, type SshTarget } from "./command.ts";
import { systemSshDial, type SystemSshOptions } from "./system.ts";

export interface SshDialOptions extends Omit<SystemSshOptions, "interactive" | "remoteCommand"> {
  /** The remote's name, for `remote.<name>.uploadpack` and `.receivepack`, or null if a URL was given. */
  readonly remote: string | null;
}

export interface SshDial extends Dial {
  /** Whether ssh may prompt at the terminal, with no time limit. */
  readonly interactive: boolean;
}

export function sshDial(
  target: SshTarget & { readonly path: string },
  name: string,
  options: SshDialOptions,
): SshDial {
  const { config, env, base } = options;
  if (/[\r\n\0]/.test(target.path + target.host + (target.user ?? ""))) {
    throw new AgentqError("url-unsupported", `Can't use ${name} as an origin: it is malformed.`);
  }
  const remoteCommand = (service: Service, version2: Version2) => {
    const key = service === "git-upload-pack" ? "uploadpack" : "receivepack";
    const own = options.remote === null ? null : config.get(`remote.${options.remote}.${key}`);
    const insist = version2 === "insist" ? "env GIT_PROTOCOL=version=2 " : "";
    return `${insist}${own || service} ${remoteQuote(target.path)}`;
  };
  const program = sshProgram(config, env, base);
  const interactive = program !== null && isatty(0) && env.GIT_TERMINAL_PROMPT !== "0";
  if (program !== null) {
    const system = systemSshDial(program, target, name, { ...options, interactive, remoteCommand });
    return { ...system, interactive };
  }
  // The embedded client is large, so it is loaded on first use.
  let embedded: Promise<Dial> | null = null;
  return {
    kind: "ssh",
    name,
    interactive: false,
    async open(service, version2, signal) {
      embedded ??= import("./embedded.ts").then(({ embeddedSshDial }) =>
        embeddedSshDial(target, name, { ...options, remoteCommand })
      );
      return await (await embedded).open(service, version2, signal);
    },
    close() {
      embedded?.then((dial) => dial.close(), () => {});
    },
  };
}
