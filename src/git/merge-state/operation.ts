/** Detects which git operation is in progress, from the same state files that git checks. */
import fs from "node:fs";
import { join } from "node:path";
import { spell } from "../../advice/spell.ts";
import { readRefUncached, type RefDirectories } from "../refs/refs.ts";
import { readText } from "../files.ts";

/** The git command that is in progress. */
export type Operation = "merge" | "rebase" | "am" | "cherry-pick" | "revert" | "bisect";

export interface OperationInProgress {
  readonly operation: Operation;
  /** The name with an article, for use in a sentence: "a merge". */
  readonly named: string;
  /** The command that aborts it. */
  readonly abort: string;
}

const ABORT: Record<Exclude<Operation, "merge">, string> = {
  rebase: "git rebase --abort",
  am: "git am --abort",
  "cherry-pick": "git cherry-pick --abort",
  revert: "git revert --abort",
  bisect: "git bisect reset",
};

/** Returns the operation in progress in this worktree, or null. */
export function operationInProgress(
  repository: RefDirectories,
): OperationInProgress | null {
  const has = (...names: string[]) => fs.existsSync(join(repository.gitDir, ...names));
  const hasRef = (name: string) =>
    repository.refStorage === "reftable" ? readRefUncached(repository, name) !== null : has(name);
  const found = (operation: Operation) => ({
    operation,
    named: operation === "am" ? "a git am" : `a ${operation}`,
    abort: operation === "merge" ? spell("sync", { abort: true }) : ABORT[operation],
  });
  if (has("rebase-merge")) return found("rebase");
  if (has("rebase-apply")) return found(has("rebase-apply", "applying") ? "am" : "rebase");
  if (has("MERGE_HEAD")) return found("merge");
  if (hasRef("CHERRY_PICK_HEAD")) return found("cherry-pick");
  if (hasRef("REVERT_HEAD")) return found("revert");
  // Between two picks of a longer sequence neither head exists.
  const next = sequencerCommand(join(repository.gitDir, "sequencer", "todo"));
  if (next !== null) return found(next);
  return has("BISECT_LOG") ? found("bisect") : null;
}

function sequencerCommand(path: string): "cherry-pick" | "revert" | null {
  const todo = readText(path) ?? "";
  if (/^\s*(?:pick|p)\s/.test(todo)) return "cherry-pick";
  return /^\s*revert\s/.test(todo) ? "revert" : null;
}
