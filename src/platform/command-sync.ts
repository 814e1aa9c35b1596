/** Running a short command to its end where nothing else can go on meanwhile: merge drivers. */
import { Buffer } from "node:buffer";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { AgentqError } from "../errors.ts";
import { writingTo } from "./durable.ts";
import { nodeChildProcess } from "./builtins.ts";
import { shell } from "./shell.ts";

/**
 * Runs `command(paths)`, a byte string, with `sh` in `cwd`, its output on stderr, and gives its exit status as a shell
 * shows it (128 + signal when one ended it) and what the file `answer` holds afterwards. The files are
 * written to a directory of their own before, and removed after.
 * @throws `command-not-started` when there is no shell
 */
export function runOnFiles(
  files: Readonly<Record<string, Uint8Array>>,
  answer: string,
  command: (paths: Readonly<Record<string, string>>) => string,
  cwd: string,
): { status: number; data: Uint8Array } {
  const directory = mkdtempSync(join(tmpdir(), "agentq-merge-"));
  try {
    const paths: Record<string, string> = {};
    for (const [name, data] of Object.entries(files)) {
      const path = paths[name] = join(directory, name);
      writingTo(path, () => writeFileSync(path, data, { mode: 0o600 }));
    }
    const run = nodeChildProcess().spawnSync(shell(), shellArguments(command(paths), directory), {
      cwd,
      stdio: ["ignore", 2, 2],
    });
    if (run.error) {
      throw new AgentqError("command-not-started", "Cannot run sh.", { cause: run.error });
    }
    const signal = run.signal === null ? 0 : 128 + (constants.signals[run.signal] ?? 0);
    let data: Uint8Array;
    try {
      data = readFileSync(join(directory, answer));
    } catch {
      data = new Uint8Array(0);
    }
    return { status: run.status ?? signal, data };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The shell reads it from a file: an argument can only be text, and shows in `ps` with any password in it. */
function shellArguments(command: string, directory: string): string[] {
  const bytes = Buffer.from(command, "latin1");
  const script = join(directory, "command");
  writingTo(script, () => writeFileSync(script, bytes, { mode: 0o600 }));
  return ["-c", '. "$0"', script];
}
