/** Where git looks for the pre-push hook of a worktree. */
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import type { Repository } from "../../../../git/repository/repository.ts";
import { hooksDirectory } from "../../../../git/transport/file/hook-files.ts";
import { realPath } from "../../../checks/checkouts/checkouts.ts";

export interface HookPlace {
  /** The file that git runs. */
  readonly path: string;
  /** The file that people edit. husky generates `.husky/_/pre-push`, which runs `.husky/pre-push`. */
  readonly source: string;
  /** The path is relative, so each worktree needs its own copy. */
  readonly isPerWorktree: boolean;
  /** The folder is outside the clone, so other repositories may use it. */
  readonly isShared: boolean;
}

export function hookPlace({ commonDir, config }: Repository, top: string): HookPlace {
  const setting = config.getPath("core.hooksPath");
  const folder = hooksDirectory(top, commonDir, setting);
  return {
    path: join(folder, "pre-push"),
    source: join(basename(folder) === "_" ? dirname(folder) : folder, "pre-push"),
    isPerWorktree: !!setting && !isAbsolute(setting),
    isShared: [top, commonDir].every((own) =>
      relative(realPath(own), realPath(folder)).startsWith("..")
    ),
  };
}
