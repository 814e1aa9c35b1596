/**
 * Uses the ssh agent as OpenSSH does. Keys of the configured files, even encrypted ones, come first, and
 * `IdentitiesOnly` excludes the rest. An agent that hangs times out.
 */
import { Buffer } from "node:buffer";
import { fromPkcs8 } from "./pkcs8.ts";
import { readBytes } from "../../files.ts";

interface PublicKey {
  getPublicSSH(): Buffer;
}
type Listed = (error: Error | null | undefined, keys?: readonly PublicKey[]) => void;
interface Agent {
  getIdentities(done: Listed): void;
  sign(...args: unknown[]): void;
}

/** The part of the `ssh2` package that agents need. */
export interface Ssh2Agents {
  BaseAgent: new () => object;
  createAgent(path: string): Agent;
  utils: { parseKey(data: Buffer): unknown };
}

export interface ChosenAgentOptions {
  /** Private key files. Each public key is in a `.pub` file or in the private one. */
  readonly files: readonly string[];
  /** Whether to offer only the keys of `files` (`IdentitiesOnly`). */
  readonly only: boolean;
  /** Whether the configuration allows this public key. */
  readonly accepts: (key: Buffer) => boolean;
  /** How long the agent may take to list its keys, in milliseconds. */
  readonly listMs: number;
  /** Called with true when the agent is asked to sign, with false when it has answered. */
  readonly onSigning: (waiting: boolean) => void;
}

/** Wraps the agent at `socket` to offer the keys of `files` first, because servers allow few attempts. */
export function chosenAgent(ssh2: Ssh2Agents, socket: string, options: ChosenAgentOptions): object {
  const { files, only, accepts, listMs, onSigning } = options;
  const agent = ssh2.createAgent(socket);
  const wanted = files.flatMap((file) =>
    publicKey(ssh2, `${file}.pub`) ?? publicKey(ssh2, file) ?? []
  );
  const named = (key: PublicKey) => wanted.some((one) => one.equals(publicBytes(ssh2, key)));
  return new class extends ssh2.BaseAgent {
    getIdentities(done: Listed) {
      let answered = false;
      const answer: Listed = (error, listed = []) => {
        if (answered) return;
        answered = true;
        clearTimeout(timer);
        if (error) return done(error);
        const keys = listed.filter((key) => accepts(publicBytes(ssh2, key)));
        const others = only ? [] : keys.filter((key) => !named(key));
        done(null, [...keys.filter(named), ...others]);
      };
      const timer = setTimeout(
        () => answer(new Error(`it listed no keys in ${listMs / 1000} s`)),
        listMs,
      );
      agent.getIdentities(answer);
    }
    /** Some agents wait for a touch or a PIN, so signing has the connection's time limit. */
    sign(...args: unknown[]) {
      const done = args.pop() as (...answer: unknown[]) => void;
      onSigning(true);
      agent.sign(...args, (...answer: unknown[]) => {
        onSigning(false);
        done(...answer);
      });
    }
  }();
}

function publicKey(ssh2: Ssh2Agents, file: string): Buffer | null {
  const data = readBytes(file);
  if (data === null) return null;
  const parsed = ssh2.utils.parseKey(fromPkcs8(data));
  return parsed instanceof Error ? publicOfEncrypted(data) : publicBytes(ssh2, parsed);
}

/** An encrypted key's public part, stored in the clear after the cipher, KDF, options and count (PROTOCOL.key). */
function publicOfEncrypted(data: Buffer): Buffer | null {
  const encoded = /-BEGIN OPENSSH PRIVATE KEY-+([^-]*)/.exec(data.toString("latin1"))?.[1];
  const key = Buffer.from(encoded ?? "", "base64");
  try {
    let at = "openssh-key-v1\0".length;
    for (let field = 0; field < 3; field++) at += 4 + key.readUInt32BE(at);
    return key.subarray(at + 8, at + 8 + key.readUInt32BE(at + 4));
  } catch {
    return null;
  }
}

/** The public bytes of a key, in whatever form the agent lists it. */
export function publicBytes(ssh2: Ssh2Agents, key: unknown): Buffer {
  if (Buffer.isBuffer(key)) return key;
  const { getPublicSSH } = key as Partial<PublicKey>;
  if (getPublicSSH) return getPublicSSH.call(key);
  return publicBytes(ssh2, ssh2.utils.parseKey(key as Buffer));
}
