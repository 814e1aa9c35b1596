/**
 * The embedded ssh client. Each service gets a channel, on as few connections as possible. Host keys must be
 * known, user keys come from the agent and ~/.ssh, and it never prompts. It honours part of ~/.ssh/config.
 */
import { Buffer } from "node:buffer";
import { homedir, userInfo } from "node:os";
import { AgentqError } from "../../../errors.ts";
import { nameOfUser } from "../../../platform/process/users.ts";
import { type Channel, type Dial, EXPLAIN_MS, keepTail } from "../stream/channel.ts";
import type { SshTarget } from "./command.ts";
import {
  hostKeyChanged,
  hostKeyRevoked,
  hostKeyShort,
  hostKeyUnknown,
  notAdmitted,
  sshFault,
} from "./faults.ts";
import { chosenAgent, publicBytes, type Ssh2Agents } from "./chosen-agent.ts";
import { type SshSettings, sshSettings } from "./client-settings.ts";
import { hostKeyAlgorithms, isShortRsa, userKeyFlaw } from "./key-policy.ts";
import { keyFiles, usualKeys } from "./keys.ts";
import { type ExecStream, type LoginClient, loginsOf } from "./logins.ts";
import { checkHostKey, keyType, readKnownHosts, type Verdict } from "./known-hosts.ts";
import { whyUnreachable } from "../unreachable.ts";
import { createHash } from "../../../platform/hash.ts";
import type { SystemSshOptions } from "./system.ts";

export type EmbeddedSshOptions = Omit<SystemSshOptions, "config" | "interactive">;

/** The part of the `ssh2` package that is used here. */
interface Client extends LoginClient {
  on(event: "error", listener: (error: SshError) => void): this;
  once(event: "ready" | "close", listener: () => void): this;
  connect(config: Record<string, unknown>): void;
  destroy(): void;
}
type SshError = Error & { level?: string; code?: string | number };
interface Ssh2 extends Ssh2Agents {
  Client: new () => Client;
}

/** How long an ssh agent may take to list its keys, in milliseconds. */
const AGENT_LIST_MS = 5_000;

export async function embeddedSshDial(
  target: SshTarget,
  name: string,
  options: EmbeddedSshOptions,
): Promise<Dial> {
  const loaded = await import("ssh2") as unknown as Ssh2 & { default?: Ssh2 };
  const ssh2 = loaded.default ?? loaded;
  const logins = loginsOf({
    name,
    channelMs: options.connectMs,
    connect: (onEnd) => connect(ssh2, target, name, options, onEnd),
  });
  return {
    kind: "ssh",
    name,
    async open(service, version2, signal) {
      const command = options.remoteCommand(service, version2);
      const env: Record<string, string> = version2 === "offer" ? { GIT_PROTOCOL: "version=2" } : {};
      return execChannel(await logins.exec(command, env, signal), name, command);
    },
    close: () => logins.close(),
  };
}

function connect(
  ssh2: Ssh2,
  target: SshTarget,
  name: string,
  { env, base, connectMs: patience }: EmbeddedSshOptions,
  onEnd: () => void,
): Promise<Client> {
  const { Client, utils } = ssh2;
  const home = env.HOME || homedir();
  const localUser = loginName(env);
  const settings = sshSettings(target, { env, base, home, localUser, connectMs: patience });
  const { host, port, user: username, agent, connectMs, rsaBits } = settings;
  const known = readKnownHosts(settings.knownHosts, settings.knownAs);
  const portless = settings.alsoKnownAs === null
    ? []
    : readKnownHosts(settings.knownHosts, settings.alsoKnownAs);
  const paths = settings.identityFiles ?? usualKeys(home);
  const flawOf = (key: Buffer) => userKeyFlaw(key, settings.userKeyAlgorithms, rsaBits);
  const { keys, passed } = keyFiles(paths, (data) => {
    const key = utils.parseKey(data);
    if (key instanceof Error) return "encrypted, or of an unknown kind";
    return flawOf(publicBytes(ssh2, key));
  });
  const chosen = agent === null ? null : chosenAgent(ssh2, agent, {
    files: paths,
    only: settings.identitiesOnly,
    accepts: (key) => flawOf(key) === null,
    listMs: Math.min(AGENT_LIST_MS, connectMs / 2),
    onSigning: (waiting) => tried.signing = waiting,
  });
  const ways: unknown[] = [
    ...(chosen ? [{ type: "agent", username, agent: chosen }] : []),
    ...keys.map(({ data }) => ({ type: "publickey", username, key: data })),
  ];
  let verdict: Verdict | "short" | null = null;
  let shown: Buffer;
  const tried: Tried = { passed, offered: ways.length, asked: false, agent: null, signing: false };
  return new Promise((resolve, reject) => {
    const client = new Client();
    const fail = (error: AgentqError) => {
      client.destroy();
      reject(error);
    };
    client.once("ready", () => resolve(client));
    client.once("close", () => {
      onEnd();
      // This has no effect after the connection is established.
      reject(new AgentqError("origin-unreachable", `${name} hung up.`));
    });
    // Later errors end the channels, which report them.
    client.on("error", (error) => {
      // The agent is gone or will not sign, so the next method is tried.
      if (error.level === "agent") {
        tried.agent = error.message;
        return;
      }
      onEnd();
      if (verdict === "unknown") fail(hostKeyUnknown(name, {}, unknownHostHint(settings, shown)));
      else if (verdict === "short") fail(hostKeyShort(name, rsaBits));
      else fail(connectError(error, name, verdict, tried, connectMs));
    });
    const queue = [...ways];
    client.connect({
      host,
      port,
      username,
      readyTimeout: connectMs,
      keepaliveInterval: 30_000,
      forceIPv4: settings.family === "inet",
      forceIPv6: settings.family === "inet6",
      algorithms: {
        ...settings.algorithms,
        serverHostKey: hostKeyAlgorithms(settings.hostKeyAlgorithms, [...known, ...portless]),
      },
      hostVerifier(key: Buffer) {
        shown = key;
        verdict = isShortRsa(key, rsaBits) ? "short" : checkHostKey(known, key, portless);
        return verdict === "known";
      },
      authHandler: () => {
        tried.asked = true;
        return queue.shift() ?? false;
      },
    });
  });
}

/** The local user's name. */
function loginName(env: EmbeddedSshOptions["env"]): string {
  const uid = process.getuid?.();
  return env.LOGNAME || env.USER || (uid === undefined ? null : nameOfUser(uid)) ||
    userInfo().username;
}

/** The authentication attempts, for error messages. */
interface Tried {
  /** Key files that were skipped, and why. */
  readonly passed: readonly string[];
  /** How many keys were offered. The agent counts as one. */
  readonly offered: number;
  /** Whether authentication has begun. */
  asked: boolean;
  /** Why the agent couldn't be asked. */
  agent: string | null;
  /** Whether the agent is signing. */
  signing: boolean;
}

function connectError(
  error: SshError,
  name: string,
  verdict: Verdict | null,
  tried: Tried,
  connectMs: number,
): AgentqError {
  if (verdict === "changed") return hostKeyChanged(name, {});
  if (verdict === "revoked") return hostKeyRevoked(name, {});
  // The server disconnects after a few keys. Its reason code adds nothing.
  const tooMany = tried.asked && /too many authentication failures/i.test(error.message);
  if (error.level === "client-authentication" || tooMany) {
    return notAdmitted(name, {
      offered: tried.offered,
      ...(tried.passed.length > 0 ? { passedOver: tried.passed } : {}),
      ...(tried.agent === null ? {} : { agent: tried.agent }),
      ...(tooMany ? { remoteOutput: error.message } : {}),
    });
  }
  if (error.level === "client-timeout" && tried.signing) {
    return notAdmitted(name, { offered: tried.offered, agent: "it did not sign in time" });
  }
  if (error.level === "client-timeout") {
    return new AgentqError(
      "origin-timeout",
      `${name} did not accept a connection in ${connectMs / 1000} s.`,
      { cause: error },
    );
  }
  const lacking = /no matching .*/.exec(error.message)?.[0].replace(/[CS]->[CS] /, "");
  if (error.level === "handshake" && lacking !== undefined) {
    return new AgentqError(
      "config-invalid",
      `${name} and the embedded ssh client have ${lacking}.`,
      {
        cause: error,
        hint:
          "Install ssh (openssh-client), which supports more algorithms. If ~/.ssh/config limits them, allow one that the server offers.",
      },
    );
  }
  return new AgentqError("origin-unreachable", `Can't reach ${name}: ${whyUnreachable(error)}.`, {
    cause: error,
    details: { errno: error.code },
  });
}

function execChannel(stream: ExecStream, name: string, command: string): Channel {
  const said = keepTail(stream.stderr);
  let exit: number | null = null;
  let killedBy: string | null = null;
  stream.on("error", () => {});
  const recordExit = (code?: number | null, signal?: string): void => {
    exit = code ?? null;
    killedBy = signal ?? null;
  };
  stream.once("exit", recordExit);
  // A quick command exits before this listens. `close` repeats the status once the output has been read.
  stream.once("close", recordExit);
  const closed = new Promise<void>((resolve) => stream.once("close", () => resolve()));
  return {
    readable: stream,
    writable: stream,
    async explain(opened) {
      const patience = new Promise<void>((resolve) => setTimeout(resolve, EXPLAIN_MS).unref?.());
      await Promise.race([closed, patience]);
      if (exit === null && killedBy === null) {
        return new AgentqError("origin-unreachable", `The connection to ${name} broke.`);
      }
      return sshFault({ exit, killedBy, stderr: said(), name, command, opened });
    },
    said,
    finish() {
      stream.end();
      stream.resume();
      stream.stderr.resume();
      setTimeout(() => stream.destroy(), 1000).unref?.();
    },
    destroy: () => void stream.destroy(),
  };
}

/** Explains how to trust a host key on a machine that may have no ssh-keyscan. */
function unknownHostHint({ knownAs, knownHosts }: SshSettings, key: Buffer): string {
  const digest = Buffer.from(createHash("sha256").update(key).digest("hex"), "hex");
  const fingerprint = `SHA256:${digest.toString("base64").replace(/=+$/, "")}`;
  const [first] = knownHosts;
  // With `UserKnownHostsFile none`, the first file is the system-wide one, which most users cannot write.
  const where = first === undefined || first === "/dev/null" || first.startsWith("/etc/ssh/")
    ? "change UserKnownHostsFile in ~/.ssh/config to a file of yours and add this line to it"
    : `add this line to ${first}`;
  return `Looked for ${knownAs} in ${knownHosts.join(", ") || "no file"}; ` +
    "the embedded ssh client ignores StrictHostKeyChecking. " +
    `Check the fingerprint ${fingerprint} with the server's operator, then ${where}: ` +
    `${knownAs} ${keyType(key)} ${key.toString("base64")}`;
}
