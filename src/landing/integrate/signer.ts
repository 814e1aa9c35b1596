/** Signs commits with the program and the key that git's settings name, as `git commit -S` does. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { AgentqError } from "../../errors.ts";
import type { GitConfig } from "../../git/config/config.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { temporaryDirectory } from "../../platform/fs/temporary.ts";
import { runCommand } from "../../platform/process/process.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import type { BranchConfig } from "../settings/branch-config.ts";

/** Nobody is there to type a passphrase, so a program that waits for one is stopped. */
const TIMEOUT_SECONDS = 60;
const PUBLIC_SSH_KEY = /^(?:key::|(?=ssh-\S+ ))/;

export interface Signer {
  readonly config: GitConfig;
  /** Relative paths in the settings start here. */
  readonly cwd: string;
  /** Selects the OpenPGP key if `user.signingKey` is not set. */
  readonly committer: BranchConfig["committer"];
  readonly signal: AbortSignal;
}

/**
 * Returns the armored signature of `payload`, without its final newline.
 * @throws `signing-failed`
 */
export async function sign(signer: Signer, payload: Uint8Array): Promise<string> {
  const format = signer.config.get("gpg.format") ?? "openpgp";
  if (!["openpgp", "x509", "ssh"].includes(format)) {
    throw failed(`gpg.format is ${JSON.stringify(format)}, not "openpgp", "x509" or "ssh"`);
  }
  const output = await (format === "ssh" ? withSsh(signer, payload) : withGpg(signer, payload));
  const signature = output.replaceAll("\r", "").trim();
  if (!/^-----BEGIN [A-Z ]+-----\n/.test(signature)) {
    throw failed("the signing program did not return a signature");
  }
  return signature;
}

function withGpg(signer: Signer, payload: Uint8Array): Promise<string> {
  const { config, committer } = signer;
  const program = config.get("gpg.format") === "x509"
    ? config.getPath("gpg.x509.program") ?? "gpgsm"
    : config.getPath("gpg.openpgp.program") ?? config.getPath("gpg.program") ?? "gpg";
  const email = committer?.email ?? process.env.GIT_COMMITTER_EMAIL ??
    config.get("committer.email") ?? config.get("user.email");
  const key = config.get("user.signingKey") || (email && `<${email}>`);
  if (!key) throw failed("user.signingKey is not set");
  return run(signer, [program, "--status-fd=2", "-bsau", key].map(shellWord).join(" "), payload);
}

async function withSsh(signer: Signer, payload: Uint8Array): Promise<string> {
  const { config } = signer;
  const keyCommand = config.get("gpg.ssh.defaultKeyCommand");
  const key = config.getPath("user.signingKey") ||
    (keyCommand && (await run(signer, keyCommand)).split("\n", 1)[0]);
  if (!key) throw failed("user.signingKey is not set");

  // Replacements for ssh-keygen, such as those of password managers, expect files like git passes.
  const directory = writingTo(tmpdir(), () => temporaryDirectory(tmpdir(), "agentq-sign-"));
  const write = (name: string, content: string | Uint8Array): string => {
    const path = join(directory, name);
    writingTo(path, () => fs.writeFileSync(path, content, { mode: 0o600 }));
    return path;
  };
  try {
    const file = write("commit", payload);
    // With -U, the private half of a public key is taken from the ssh agent.
    const keyArguments = PUBLIC_SSH_KEY.test(key)
      ? [write("key.pub", key.replace(PUBLIC_SSH_KEY, "")), "-U"]
      : [key];
    const program = config.getPath("gpg.ssh.program") ?? "ssh-keygen";
    const words = [program, "-Y", "sign", "-n", "git", "-f", ...keyArguments, file];
    await run(signer, words.map(shellWord).join(" "));
    return fs.existsSync(`${file}.sig`) ? fs.readFileSync(`${file}.sig`, "latin1") : "";
  } finally {
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

/** Runs a shell command and returns its standard output. */
async function run({ cwd, signal }: Signer, command: string, input?: Uint8Array): Promise<string> {
  const output = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  const { exit, timedOut } = await runCommand(command, {
    cwd,
    signal,
    timeoutMs: TIMEOUT_SECONDS * 1000,
    onOutput: (chunk, from) => void output[from].push(Buffer.from(chunk)),
    ...(input && { input }),
  });
  if (timedOut) throw failed(`the signing program did not finish in ${TIMEOUT_SECONDS} s`);
  if (exit === 0) return Buffer.concat(output.stdout).toString("latin1");
  const lines = Buffer.concat(output.stderr).toString().split(/[\r\n]+/);
  const reason = lines.findLast((line) => line.trim() !== "" && !line.startsWith("[GNUPG:]"));
  throw failed(reason?.trim().slice(0, 300) ?? "the signing program failed without a message");
}

function failed(why: string): AgentqError {
  return new AgentqError(
    "signing-failed",
    `agentq.json requires signed commits, and this machine cannot sign (${why})`,
  );
}
