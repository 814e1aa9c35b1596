/** Runs the clone's commit hooks as git does: at the top of the work tree, with git's arguments and variables. */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { readIndex } from "../../../git/index/index-file.ts";
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { serializeIndex } from "../../../git/index/index-write.ts";
import { readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { configuredHooks } from "../../../git/transport/file/configured-hooks.ts";
import { hasHookFile } from "../../../git/transport/file/hook-files.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import { removeAbandoned, temporaryPath } from "../../../platform/fs/temporary.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";

export interface HookOptions {
  readonly signal?: AbortSignal | undefined;
  /** Receives the output of hooks as it comes. */
  readonly onOutput?: ((text: string) => void) | undefined;
}

/** What is about to be committed. Hooks may change both. */
export interface Draft {
  readonly entries: readonly IndexEntry[];
  readonly message: string;
}

export interface CommitHooks {
  /** True if `before` has anything to run. */
  readonly hasChecks: boolean;
  /**
   * Runs `pre-commit`, `prepare-commit-msg` and `commit-msg`. They see the draft in a temporary index.
   * @param source the arguments of `prepare-commit-msg` that say where the message comes from
   * @throws `hook-failed`
   */
  before(draft: Draft, source: readonly string[]): Promise<Draft>;
  /** Runs `post-commit`, and `post-rewrite` after an amend. Their exit status is ignored. */
  after(commit: string, amended: string | null): Promise<void>;
}

const CHECKS = ["pre-commit", "prepare-commit-msg", "commit-msg"];
const INDEX_PREFIX = "index.hooks-";
/** How much of a failed hook's output the error carries. */
const OUTPUT_CHARACTERS = 4000;

/** No edit satisfies a hook that objects to the message or to the branch. Undefined stands for the usual hint. */
function hintFor(hook: string, repository: Repository): string | undefined {
  const fix = "Fix what the hook reports, and repeat the command.";
  if (hook !== "pre-commit") return `${fix} If it objects to the message, give another with -m.`;
  const isMerging = readMergeHeads(repository.gitDir).length > 0;
  if (repository.head().branch === null || isMerging) return undefined;
  return `${fix} Only if it forbids commits on this branch, first run: git switch --detach`;
}

export function commitHooks(
  repository: Repository,
  workTree: string,
  { signal, onOutput }: HookOptions,
): CommitHooks {
  const { gitDir, commonDir, config, objects } = repository;
  const hooksDir = resolve(workTree, config.getPath("core.hooksPath") ?? join(commonDir, "hooks"));
  const configured = configuredHooks(config);
  const commandsFor = (name: string): string[] => [
    ...configured.filter(({ event }) => event === name).map(({ command }) => command),
    ...hasHookFile({ gitDir, hooksDir }, name) ? [shellWord(join(hooksDir, name))] : [],
  ];

  async function run(name: string, args: readonly string[], index?: string, input = "") {
    for (const command of commandsFor(name)) {
      const { runCommand } = await import("../../../platform/process/process.ts");
      const decoder = new TextDecoder();
      const { exit, killedBy, tail } = await runCommand(
        [command, ...args.map(shellWord)].join(" "),
        {
          cwd: workTree,
          env: { GIT_INDEX_FILE: index, GIT_EDITOR: ":" },
          timeoutMs: Infinity,
          ...(input !== "" && { input: new TextEncoder().encode(input) }),
          ...(signal && { signal }),
          onOutput: (chunk) => onOutput?.(decoder.decode(chunk, { stream: true })),
        },
      );
      if (exit === 0 || !CHECKS.includes(name)) continue;
      const how = exit === null ? `was killed by ${killedBy}` : `exited with status ${exit}`;
      const output = new TextDecoder().decode(tail).slice(-OUTPUT_CHARACTERS);
      throw new AgentqError("hook-failed", `The ${name} hook ${how}. Nothing was committed.`, {
        hint: hintFor(name, repository),
        details: { hook: name, exit, output },
      });
    }
  }

  return {
    hasChecks: CHECKS.some((name) => commandsFor(name).length > 0),
    async before({ entries, message }, source) {
      removeAbandoned(gitDir, [INDEX_PREFIX]);
      const index = temporaryPath(gitDir, INDEX_PREFIX);
      const file = join(gitDir, "COMMIT_EDITMSG");
      try {
        writingTo(
          index,
          () =>
            fs.writeFileSync(index, serializeIndex({ entries, cacheTree: null }, objects.format)),
        );
        await run("pre-commit", [], index);
        writingTo(file, () => fs.writeFileSync(file, message));
        await run("prepare-commit-msg", [file, ...source], index);
        await run("commit-msg", [file], index);
        return {
          entries: readIndex(index, objects).entries.filter((entry) => !entry.intentToAdd),
          message: writingTo(file, () => fs.readFileSync(file, "utf8")),
        };
      } finally {
        removeFile(index);
      }
    },
    async after(commit, amended) {
      await run("post-commit", []);
      if (amended !== null) {
        await run("post-rewrite", ["amend"], undefined, `${amended} ${commit}\n`);
      }
    },
  };
}
