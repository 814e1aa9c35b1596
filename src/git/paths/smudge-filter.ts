/** Runs the clone's `filter.NAME.smudge` command, which turns a stored blob into the content of a file. */
import { Buffer } from "node:buffer";
import { nodeChildProcess } from "../../platform/builtins.ts";
import { hiddenCommand } from "../../platform/process/hidden-command.ts";
import { shell } from "../../platform/process/shell.ts";
import type { GitConfig } from "../config/config.ts";
import { settingVariables } from "../repository/child-environment.ts";
import type { Oid } from "../types.ts";
import { commandFor } from "./clean-filter.ts";

export interface SmudgeFilter {
  isConfigured(filter: string): boolean;
  /** The content of the file at `path` (a byte string), or null if the filter fails or cannot run. */
  run(filter: string, path: string, blob: Oid, content: Uint8Array): Uint8Array | null;
}

/** The filters that only clean, as one that strips notebooks does. A checkout without them gives the same files. */
export const cleanOnlyFilters = (config: GitConfig): string[] =>
  config.subsections("filter").filter((name) =>
    !config.get(`filter.${name}.process`) &&
    ["", "cat"].includes(config.get(`filter.${name}.smudge`)?.trim() ?? "")
  );

/** Every file is filtered once before any is written. Results beyond this size are computed again. */
const MAX_KEPT_BYTES = 256 * 1024 * 1024;

export function smudgeFilter(config: GitConfig, workTree: string): SmudgeFilter {
  const setting = (filter: string, name: string) =>
    config.get(`filter.${Buffer.from(filter, "latin1").toString()}.${name}`);
  const isConfigured = (filter: string) =>
    Boolean(setting(filter, "smudge") || setting(filter, "process"));
  const kept = new Map<string, Uint8Array>();
  let keptBytes = 0;
  return {
    isConfigured,
    run(filter, path, blob, content) {
      if (!isConfigured(filter)) return content;
      const key = `${blob} ${filter} ${path}`;
      if (kept.has(key)) return kept.get(key)!;
      const template = setting(filter, "smudge");
      const command = template ? commandFor(template, path) : null;
      if (command === null) return null;
      const { args, env } = hiddenCommand(command);
      // The clone may have its login only in memory.
      const unstored = config.entries().filter(({ level }) => level === "command");
      const { status, stdout } = nodeChildProcess().spawnSync(shell(), args, {
        // Git LFS asks git for a login, and nobody may be there to type one.
        env: { ...env, ...settingVariables(env, unstored), GIT_TERMINAL_PROMPT: "0" },
        cwd: workTree,
        input: content,
        stdio: ["pipe", "pipe", "inherit"],
        maxBuffer: 2 ** 31 - 1,
      });
      if (status !== 0) return null;
      keptBytes += stdout.length;
      if (keptBytes <= MAX_KEPT_BYTES) kept.set(key, stdout);
      return stdout;
    },
  };
}
