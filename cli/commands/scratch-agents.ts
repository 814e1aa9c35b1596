/** An origin and agents in a temporary directory, for `demo` and `self-test`. Each call of an agent is a real process. */
import { spawn, type SpawnOptions } from "node:child_process";
import { join } from "node:path";
import { AgentqError } from "../../src/errors.ts";
import { serializeCommit } from "../../src/git/objects/commit.ts";
import { MODE, serializeTree } from "../../src/git/objects/tree.ts";
import { updateRef } from "../../src/git/refs/ref-update.ts";
import { initRepository } from "../../src/git/repository/init.ts";
import { openRepository, type Repository } from "../../src/git/repository/repository.ts";
import type { Oid } from "../../src/git/types.ts";
import { selfCommand } from "../../src/platform/process/self.ts";

export interface Finished {
  readonly code: number;
  readonly document: Record<string, unknown>;
}

/** Makes a bare origin whose branch `main` holds these files. */
export function makeOrigin(dir: string, files: Readonly<Record<string, string>>): void {
  const config = "[receive]\n\tdenyNonFastForwards = true\n\tdenyDeletes = true\n";
  const repository = openRepository(initRepository(dir, { bare: true, branch: "main", config }));
  const author = `founder <founder@demo.invalid> ${Math.floor(Date.now() / 1000)} +0000`;
  const first = writeFirstCommit(repository, files, author, "the program so far\n");
  updateRef(repository, { ref: "refs/heads/main", new: first, old: null });
  repository.close();
}

/** Stores a commit without parents that holds these files. */
export function writeFirstCommit(
  { objects }: Repository,
  files: Readonly<Record<string, string>>,
  author: string,
  message: string,
): Oid {
  return objects.batch(() => {
    const entries = Object.entries(files).map(([path, content]) => (
      { mode: MODE.file, path, oid: objects.write("blob", new TextEncoder().encode(content)) }
    ));
    const tree = objects.write("tree", serializeTree(entries));
    return objects.write(
      "commit",
      serializeCommit({ tree, parents: [], author, committer: author, message }),
    );
  });
}

/** The user's own settings for agentq and git are left out, so that a run is the same everywhere. */
export function environmentOf(dir: string, agent: string): NodeJS.ProcessEnv {
  const others = Object.entries(process.env).filter(([name]) => !/^(AGENTQ|GIT)_/.test(name));
  return {
    ...Object.fromEntries(others),
    AGENTQ_STATE: join(dir, `${agent}.state`),
    GIT_CONFIG_NOSYSTEM: "1",
    GIT_CONFIG_GLOBAL: join(dir, "no-config"),
    GIT_AUTHOR_NAME: agent,
    GIT_AUTHOR_EMAIL: `${agent}@demo.invalid`,
  };
}

/** Runs this program in `cwd` as one agent would; resolves with its one JSON document. */
export function agentq(
  dir: string,
  cwd: string,
  agent: string,
  signal: AbortSignal,
  args: readonly string[],
): Promise<Finished> {
  const env = environmentOf(dir, agent);
  return runAgentq(agent, args, {
    cwd,
    env,
    // The warnings of `init` are about the coding agents that read its instructions, and there are none here.
    stdio: ["ignore", "pipe", args[0] === "init" ? "ignore" : "inherit"],
    signal,
    // Ctrl-C has reached the child too. Any other signal would count as a second one, and cut its cleanup short.
    killSignal: "SIGINT",
  });
}

/**
 * Like {@link agentq}, in any environment. Standard output must be a pipe.
 * @throws the error that the child reported
 * @throws the reason of `options.signal`, once the child has ended and its directory can be removed
 */
export function runAgentq(
  agent: string,
  args: readonly string[],
  options: SpawnOptions,
): Promise<Finished> {
  const [program, ...leading] = selfCommand();
  return new Promise((resolve, reject) => {
    const { signal } = options;
    signal?.throwIfAborted();
    const child = spawn(program!, [...leading, ...args, "--json", "--quiet"], options);
    let out = "";
    child.stdout!.setEncoding("utf8").on("data", (text: string) => out += text);
    child.on("error", (error) => {
      if (error.name !== "AbortError") reject(error);
    });
    child.on("close", (code, killed) => {
      if (signal?.aborted) return reject(signal.reason);
      // The child's death may be noticed before this process's own signal.
      if (killed === "SIGINT") return reject(new AgentqError("interrupted", "stopped by SIGINT"));
      try {
        const document = JSON.parse(out);
        const error: Pick<AgentqError, "code" | "message" | "hint"> | undefined = document.error;
        if (!error) return resolve({ code: code ?? 2, document });
        const message = `${agent}'s agentq failed: ${error.message}`;
        reject(new AgentqError(error.code, message, { hint: error.hint }));
      } catch (cause) {
        const ended = killed ? `was killed by ${killed}` : `ended with exit code ${code}`;
        const message = `${agent}'s agentq ${ended} and printed no document.`;
        reject(new AgentqError("internal", message, { cause }));
      }
    });
  });
}
