/** A check's checkout has empty submodules and LFS pointers. This says whether its commands fetch their content. */

export interface FetchedContent {
  readonly submodules: boolean;
  readonly lfs: boolean;
}

/** It reads the commands, and not the scripts that they run. */
export function fetchedContent(commands: readonly (string | undefined)[]): FetchedContent {
  const runs = (pattern: RegExp): boolean => commands.some((command = "") => pattern.test(command));
  return {
    submodules: runs(/\bsubmodule\s+(?:--?\w+\s+)*update\b/),
    lfs: runs(/\blfs\s+(?:pull|checkout)\b/),
  };
}
