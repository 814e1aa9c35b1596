/** The agents of `self-test --origin`. Each has its own clone and state directory, and the user's credentials. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { ConfigEntry } from "../../../../src/git/config/config-file.ts";
import type { Env } from "../../../../src/git/config/config-sources.ts";
import { parseIdentity } from "../../../../src/git/objects/identity.ts";
import { childEnvironment } from "../../../../src/git/repository/child-environment.ts";
import { resolveRemote } from "../../../../src/git/transport/remote.ts";
import type { Context } from "../../../context.ts";
import { runAgentq } from "../../scratch-agents.ts";
import type { ScratchBranch } from "./scratch-branch.ts";

export interface Agent {
  /** Its clone. */
  readonly directory: string;
  /** Runs a command, and returns its document. Aborting `kill` sends SIGKILL. @throws the command's error */
  call(
    args: readonly string[],
    options?: { env?: Env; kill?: AbortSignal },
  ): Promise<Record<string, unknown>>;
}

export type Agents = Readonly<Record<"ada" | "ben" | "cy" | "di", Agent>>;

/** Stands for the origin's URL, which may hold a password, in arguments and on disk. */
export const ORIGIN_ALIAS = "agentq-self-test:origin";

/** How long one command may wait, in seconds. */
export const PATIENCE = 180;

/** The settings that say how to reach a server. The others, such as hooks and `agentq.*`, are meant for real work. */
const TRANSPORT_SETTING = /^(http|credential|ssh|protocol)\.|^core\.(sshcommand|askpass)$/;
const REMOTE_SETTINGS = ["proxy", "proxyauthmethod", "uploadpack", "receivepack"];

export function createAgents(context: Context, scratch: string, branch: ScratchBranch): Agents {
  const { name, email } = parseIdentity(branch.author);
  const inherited = Object.entries(process.env).filter(([variable]) =>
    !variable.startsWith("AGENTQ_") || variable === "AGENTQ_TOKEN"
  );
  const shared: Env = {
    ...Object.fromEntries(inherited),
    ...childEnvironment(process.env, transportSettings(context, branch)),
    GIT_CONFIG_NOSYSTEM: "1",
    GIT_CONFIG_GLOBAL: join(scratch, "no-config"),
    GIT_COMMITTER_NAME: name,
    GIT_COMMITTER_EMAIL: email,
  };
  const queue = ["--branch", branch.name, "--namespace", context.namespace];

  function createAgent(agent: string): Agent {
    const directory = join(scratch, agent);
    mkdirSync(directory);
    return {
      directory,
      async call(args, { env, kill } = {}) {
        const finished = await runAgentq(agent, [...args, ...queue], {
          cwd: directory,
          env: { ...shared, ...env, AGENTQ_STATE: join(scratch, `${agent}.state`) },
          stdio: ["ignore", "pipe", "ignore"],
          // The terminal's Ctrl-C must not interrupt a push.
          detached: true,
          signal: kill,
          killSignal: "SIGKILL",
        });
        return finished.document;
      },
    };
  }
  return {
    ada: createAgent("ada"),
    ben: createAgent("ben"),
    cy: createAgent("cy"),
    di: createAgent("di"),
  };
}

/** Takes the values that apply in the user's clone, since its own file and `includeIf` do not apply elsewhere. */
function transportSettings({ remote }: Context, { config }: ScratchBranch): ConfigEntry[] {
  const { pushUrl } = resolveRemote(config, remote);
  return [
    ...config.entries().filter(({ key }) => TRANSPORT_SETTING.test(key)),
    ...REMOTE_SETTINGS.flatMap((key) =>
      config.getAll(`remote.${remote}.${key}`).map((value) => ({
        key: `remote.origin.${key}`,
        value,
      }))
    ),
    { key: `url.${pushUrl}.insteadof`, value: ORIGIN_ALIAS },
  ];
}
