/** Runs the clone's hooks as git does: at the top of the work tree, with git's arguments and variables. */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { readIndex } from "../../../git/index/index-file.ts";
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { serializeIndex } from "../../../git/index/index-write.ts";
import { readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import { readCommit } from "../../../git/objects/commit.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { configuredHooks } from "../../../git/transport/file/configured-hooks.ts";
import { hasHookFile } from "../../../git/transport/file/hook-files.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import { removeAbandoned, temporaryPath } from "../../../platform/fs/temporary.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { authorVariables, gitVariables, type Variables } from "./hook-environment.ts";
import { identityLine } from "./identity.ts";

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

/** The shell's exit status for a program that it cannot find. */
const NOT_FOUND = 127;
const MISSING_PROGRAM =
  "The hook calls a program that it cannot find here. Install what its output names, and repeat the command.";

/** No edit satisfies a hook that objects to the message or to the branch. Undefined stands for the usual hint. */
function hintFor(hook: string, repository: Repository): string | undefined {
  const fix = "Fix what the hook reports, and repeat the command.";
  if (hook !== "pre-commit") return `${fix} If it objects to the message, give another with -m.`;
  const isMerging = readMergeHeads(repository.gitDir).length > 0;
  if (repository.head().branch === null || isMerging) return undefined;
  return `${fix} Only if it forbids commits on this branch, first run: git switch --detach`;
}

interface HookCall {
  readonly env?: Variables;
  readonly input?: string;
  /** What the error says if the hook fails. Without it, the exit status is ignored. */
  readonly failure?: { readonly effect: string; readonly hint: string | undefined };
}

/** The commands of an event: those of the configuration, and then its file. */
function commandsFor({ gitDir, commonDir, workTree, config }: Repository, name: string): string[] {
  const setting = config.getPath("core.hooksPath");
  const hooksDir = resolve(workTree ?? gitDir, setting ?? join(commonDir, "hooks"));
  return [
    ...configuredHooks(config).filter(({ event }) => event === name).map(({ command }) => command),
    ...hasHookFile({ gitDir, hooksDir }, name) ? [shellWord(join(hooksDir, name))] : [],
  ];
}

/** @throws `hook-failed` */
async function runHook(
  repository: Repository,
  name: string,
  args: readonly string[],
  { signal, onOutput, env, input, failure }: HookOptions & HookCall,
): Promise<void> {
  for (const command of commandsFor(repository, name)) {
    const { runCommand } = await import("../../../platform/process/process.ts");
    const decoder = new TextDecoder();
    const { exit, killedBy, tail } = await runCommand([command, ...args.map(shellWord)].join(" "), {
      cwd: repository.workTree ?? repository.gitDir,
      env: {
        GIT_INDEX_FILE: undefined,
        GIT_EDITOR: ":",
        ...gitVariables(repository.workTree),
        ...env,
      },
      timeoutMs: Infinity,
      ...(input && { input: new TextEncoder().encode(input) }),
      ...(signal && { signal }),
      onOutput: (chunk) => onOutput?.(decoder.decode(chunk, { stream: true })),
    });
    if (exit === 0 || failure === undefined) continue;
    const how = exit === null ? `was killed by ${killedBy}` : `exited with status ${exit}`;
    const output = new TextDecoder().decode(tail).slice(-OUTPUT_CHARACTERS);
    throw new AgentqError("hook-failed", `The ${name} hook ${how}. ${failure.effect}`, {
      hint: exit === NOT_FOUND ? MISSING_PROGRAM : failure.hint,
      details: { hook: name, exit, output },
    });
  }
}

/** The methods throw `hook-failed`. */
export interface SubmitHooks {
  readonly hasPushHook: boolean;
  /**
   * Runs `commit-msg`, and ignores its edits.
   * @param author the line of the submitted commit
   * @param scratch holds the message if the clone is read-only
   */
  checkTitle(message: string, author: string, scratch: string): Promise<void>;
  /** Runs `pre-push`. @param update the local ref and commit, and the remote ones */
  checkPush(remote: string, url: string, update: readonly string[]): Promise<void>;
}

export function submitHooks(repository: Repository, options: HookOptions): SubmitHooks {
  const { gitDir } = repository;
  const effect = "Nothing was submitted.";
  return {
    hasPushHook: commandsFor(repository, "pre-push").length > 0,
    async checkTitle(message, author, scratch) {
      if (commandsFor(repository, "commit-msg").length === 0) return;
      const file = join(isReadOnly(gitDir) ? scratch : gitDir, "COMMIT_EDITMSG");
      writingTo(file, () => fs.writeFileSync(file, message));
      const hint = "Repeat the command with a --title that the hook accepts.";
      await runHook(repository, "commit-msg", [file], {
        ...options,
        env: authorVariables(author),
        failure: { effect, hint },
      });
    },
    async checkPush(remote, url, update) {
      const amend = spell("commit", { amend: true });
      const hint =
        `Fix what the hook reports, and repeat the command. Earlier commits are pushed too, so take private content out of the commit that has it. For the last one, run ${amend}`;
      const newBranch =
        "\nOnly if the hook objects to the branch, first create one with a NAME that it accepts: git switch -c NAME";
      await runHook(repository, "pre-push", [remote, url], {
        ...options,
        // agentq uploads the content of Git LFS itself, with its own login, and only once the origin can be reached.
        env: { AGENTQ: "1", GIT_LFS_SKIP_PUSH: "1" },
        input: `${update.join(" ")}\n`,
        failure: { effect, hint: hint + newBranch },
      });
    },
  };
}

export function commitHooks(
  repository: Repository,
  { signal, onOutput, amend }: HookOptions & { readonly amend?: boolean | undefined },
): CommitHooks {
  const { gitDir, config, objects } = repository;
  const authorOf = (commit: string): string => readCommit(objects, commit).author;
  const run = (name: string, args: readonly string[], env: Variables): Promise<void> =>
    runHook(repository, name, args, {
      signal,
      onOutput,
      env,
      failure: { effect: "Nothing was committed.", hint: hintFor(name, repository) },
    });

  return {
    hasChecks: CHECKS.some((name) => commandsFor(repository, name).length > 0),
    async before({ entries, message }, source) {
      removeAbandoned(gitDir, [INDEX_PREFIX]);
      const index = temporaryPath(gitDir, INDEX_PREFIX);
      const file = join(gitDir, "COMMIT_EDITMSG");
      const author = amend ? authorOf(repository.head().oid!) : identityLine(config, "author");
      const env = { ...authorVariables(author), GIT_INDEX_FILE: index };
      try {
        writingTo(
          index,
          () =>
            fs.writeFileSync(index, serializeIndex({ entries, cacheTree: null }, objects.format)),
        );
        await run("pre-commit", [], env);
        writingTo(file, () => fs.writeFileSync(file, message));
        await run("prepare-commit-msg", [file, ...source], env);
        await run("commit-msg", [file], env);
        return {
          entries: readIndex(index, objects).entries.filter((entry) => !entry.intentToAdd),
          message: writingTo(file, () => fs.readFileSync(file, "utf8")),
        };
      } finally {
        removeFile(index);
      }
    },
    async after(commit, amended) {
      const call = { signal, onOutput, env: authorVariables(authorOf(commit)) };
      await runHook(repository, "post-commit", [], call);
      if (amended !== null) {
        const input = `${amended} ${commit}\n`;
        await runHook(repository, "post-rewrite", ["amend"], { ...call, input });
      }
    },
  };
}
