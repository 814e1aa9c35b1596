/** Compares generated files with the commit after a check. An error ends the run, because a pass must mean that they were compared. */
import fs from "node:fs";
import { ignoreLookup } from "../../../git/paths/ignore.ts";
import { openWorkTree, parentOf } from "../../../git/worktree/work-tree.ts";
import { workTreeFiles } from "../../../git/worktree/work-tree-settings.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { compareTracked, type FileChange, nameFiles } from "./changed-files.ts";
import { listNewFiles, type RunCheckout } from "./checkout-state.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Check } from "./types.ts";

/** The files of one generator that differ from the commit. */
export interface Stale {
  readonly run: string;
  readonly files: readonly FileChange[];
}

/** @throws `io-error`, `object-missing` */
export function findStale(checkout: RunCheckout, { compared = [], cache }: Check): Stale[] {
  if (compared.length === 0) return [];
  const rules = compared.map(({ run, paths }) => ({ run, matches: pathMatcher(paths) }));
  const isCompared = (path: string): boolean => rules.some(({ matches }) => matches(path));
  // A machine's own ignore rules would make its verdict differ from that of the others.
  const { ignores } = ignoreLookup({ files: workTreeFiles(checkout.path, ".gitignore") });
  const isIgnored = (path: string, isDirectory = false): boolean =>
    path !== "" && (isIgnored(parentOf(path), true) || ignores(path, isDirectory));
  const changes: FileChange[] = [
    ...compareTracked(checkout, isCompared),
    ...listNewFiles(checkout, cache).filter((path) => isCompared(path) && !isIgnored(path))
      .map((path) => ({ path, how: "added" as const })),
  ];
  return rules.map(({ run, matches }) => ({
    run,
    files: changes.filter(({ path }) => matches(path)),
  })).filter(({ files }) => files.length > 0);
}

export const describeStale = ({ run, files }: Stale): string =>
  `generated files are out of date: ${nameFiles(files)}. Run \`${run}\`, and submit the result.`;

/** Call it after restoring the files. They are then newer than their sources, so make would not generate them again. */
export function backdate(checkout: RunCheckout, stale: readonly Stale[]): void {
  const restored = openWorkTree(checkout.path);
  for (const { path } of stale.flatMap(({ files }) => files)) {
    if (restored.glance(path)?.isFile()) {
      quietly(() => fs.utimesSync(fsPath(checkout.path, path), 1, 1));
    }
  }
}
