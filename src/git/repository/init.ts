/** Creates a repository with the layout of `git init`, for the demo's origin and agentq's private repositories. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { SHA1 } from "../objects/object-format.ts";
import type { ObjectFormat } from "../types.ts";

export interface InitOptions {
  bare: boolean;
  /** The initial branch, without `refs/heads/`. */
  branch: string;
  /** Text to append to `config` after the `[core]` section. It must include its own section headers. */
  config?: string;
  /** Default: SHA-1. */
  format?: ObjectFormat | undefined;
}

/** The start of the `config` of a repository with this format. It ends in the `[core]` section. */
export function formatConfig({ name }: ObjectFormat = SHA1): string {
  return name === SHA1.name
    ? "[core]\n\trepositoryformatversion = 0\n"
    : `[extensions]\n\tobjectformat = ${name}\n[core]\n\trepositoryformatversion = 1\n`;
}

/**
 * Creates a repository in `dir`, creating the directory if needed, and returns its git directory.
 * @throws `io-error` if a repository already exists there or the files cannot be written
 */
export function initRepository(dir: string, options: InitOptions): string {
  const gitDir = options.bare ? dir : join(dir, ".git");
  try {
    for (
      const sub of ["objects/info", "objects/pack", "refs/heads", "refs/tags", "info", "hooks"]
    ) {
      mkdirSync(join(gitDir, sub), { recursive: true });
    }
    const core = `${formatConfig(options.format)}\tfilemode = true\n\tbare = ${options.bare}\n`;
    writeFileSync(join(gitDir, "config"), core + (options.config ?? ""), { flag: "wx" });
    // Write HEAD last. Until it exists, neither git nor agentq treats the directory as a repository.
    writeFileSync(join(gitDir, "HEAD"), `ref: refs/heads/${options.branch}\n`, { flag: "wx" });
  } catch (error) {
    throw new AgentqError("io-error", `Cannot create a repository in ${gitDir}: ${String(error)}`, {
      cause: error,
    });
  }
  return gitDir;
}
