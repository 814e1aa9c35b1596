/** The log of one attempt at a job: the program's output, and a last line that says how it ended. */
import fs from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";

export interface AttemptLog {
  write(chunk: Uint8Array): void;
  close(ending: string): void;
}

const NEWLINE = 0x0a;

/** @throws `io-error` unless logs can be written to the directory afterwards */
export function makeLogDirectory(directory: string): void {
  try {
    fs.mkdirSync(directory, { recursive: true });
    fs.accessSync(directory, fs.constants.W_OK | fs.constants.X_OK);
    // A log may quote the whole job, and its folder is often in a clone.
    const rules = join(directory, ".gitignore");
    if (!fs.existsSync(rules)) {
      fs.writeFileSync(rules, "# The logs of jobs are private.\n/.gitignore\n/*.log\n");
    }
  } catch (error) {
    throw ioError("write logs to", directory, error);
  }
}

/** The name has the time because attempts are counted again after `failed retry`. */
function logName(id: string, attempt: number): string {
  // Another program may have enqueued the message, under any id.
  const safeId = id.replace(/[^\w.-]/g, "_").slice(0, 100);
  return `${safeId}.${new Date().toISOString().replace(/[-:.]/g, "")}.${attempt}.log`;
}

/**
 * @param warn is called once if writing fails later, which does not change the job's result
 * @throws `command-not-started`, so that the message returns without using an attempt
 */
export function openAttemptLog(
  directory: string,
  id: string,
  attempt: number,
  warn: (text: string) => void,
): AttemptLog {
  const path = join(directory, logName(id, attempt));
  let fd: number;
  try {
    fs.mkdirSync(directory, { recursive: true });
    fd = fs.openSync(path, "a", 0o600);
  } catch (cause) {
    throw new AgentqError("command-not-started", ioError("create the log", path, cause).message, {
      cause,
      hint: "Check the permissions and free space of the log directory.",
      details: { errno: errnoOf(cause) },
    });
  }
  let endsLine = true;
  let hasWarned = false;

  function orWarn(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!hasWarned) warn(ioError("write the log", path, error).message);
      hasWarned = true;
    }
  }

  return {
    write(chunk) {
      endsLine = chunk.at(-1) === NEWLINE;
      orWarn(() => fs.writeFileSync(fd, chunk));
    },
    close(ending) {
      orWarn(() => fs.writeFileSync(fd, `${endsLine ? "" : "\n"}agentq: ${ending}\n`));
      orWarn(() => fs.closeSync(fd));
    },
  };
}
