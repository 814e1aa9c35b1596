/**
 * The sandbox that a branch puts around its checks. If it is missing or broken, no check of that branch can
 * run. That is a fact about the machine and says nothing about a ticket.
 */
import { Buffer } from "node:buffer";
import { delimiter, isAbsolute, join } from "node:path";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { isProgram } from "../../git/config/installed-git.ts";
import { runCommand } from "../../platform/process/process.ts";

/** True when a program of this name can be run: from PATH, or by its absolute path. */
export function isInstalled(program: string): boolean {
  if (isAbsolute(program)) return isProgram(program);
  return (process.env.PATH ?? "").split(delimiter).some((directory) =>
    directory !== "" && isProgram(join(directory, program))
  );
}

/**
 * Why this machine cannot run a check in `sandbox`, or null. A relative path names a file of the branch,
 * which cannot be looked for before the checkout.
 */
export function missingSandbox(sandbox: readonly string[]): string | null {
  const program = sandbox[0];
  if (program === undefined || isInstalled(program)) return null;
  if (!isAbsolute(program) && program.includes("/")) return null;
  return unavailable(`there is no program ${program} here`);
}

/** Like {@link missingSandbox}, from the error of a check that did not start. Null for any other error. */
export function unstartableSandbox(sandbox: readonly string[], error: unknown): string | null {
  if (!isAgentqError(error, "command-not-started")) return null;
  const { details, message } = error;
  const program = sandbox[0];
  const ofMachine = program !== undefined && details?.program === program &&
    (isAbsolute(program) || !program.includes("/")) &&
    // A command line too long for the system is the ticket's fault.
    details?.errno !== "E2BIG";
  return ofMachine ? unavailable(message) : null;
}

function unavailable(why: string): string {
  return `agentq.json requires a sandbox that is not available on this machine: ${why}`;
}

const PROBE_MS = 20_000;

/**
 * Tells a broken sandbox from a failed check, by running an empty command in it. The cause may be the
 * kernel's settings or a file of the branch, so nobody is blamed.
 * @throws `sandbox-failed`
 */
export async function assertSandboxWorks(
  sandbox: readonly string[],
  cwd: string,
  redact: (text: string) => string,
  signal: AbortSignal,
): Promise<void> {
  if (sandbox.length === 0) return;
  const options = { cwd, timeoutMs: PROBE_MS, signal, wrapper: sandbox };
  const { exit, timedOut, killedBy, tail } = await runCommand("exit 0", options);
  if (exit === 0) return;
  const how = timedOut ? "hangs" : exit === null ? `is killed by ${killedBy}` : `exits ${exit}`;
  const output = redact(Buffer.from(tail).toString("utf8")).trim().slice(-2000);
  throw new AgentqError(
    "sandbox-failed",
    `${sandbox[0]} ${how} when tested with a no-op command${output === "" ? "" : `: ${output}`}`,
    { details: { sandbox } },
  );
}
