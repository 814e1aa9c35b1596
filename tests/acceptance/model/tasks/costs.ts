/**
 * The laws on what a task may cost its agent:
 *
 * Every stop has a cause in what the agents did. No hint leads back to the same state. A task is shown only conflicts
 * in files that it changes, and none among changelog entries.
 */
import assert from "node:assert/strict";
import { difference, LIST, pathsOf } from "../model.ts";
import type { Clone } from "../world.ts";
import type { Task } from "./ledger.ts";

export const CHANGELOG = "src/CHANGELOG.md";
/** Two tasks conflict if they append to the same one of these. */
export const LISTS = [LIST, "src/routes"];

export const SHARED_FILES = {
  [CHANGELOG]: "## Unreleased\n- Start the project\n",
  [LISTS[1]]: "start\n",
};

interface Agent {
  readonly tasks: readonly Task[];
  wanted(): Task[];
  /** It has merged or rewritten commits with git, which does not know of squashes. */
  readonly hasUsedGit: boolean;
}

/** For each kind of stop, whether the agent has given cause for it. */
const CAUSES: readonly [RegExp, (agent: Agent) => boolean][] = [
  [/: verify command failed$/m, (agent) => agent.wanted().some(({ isBroken }) => isBroken)],
  [/would undo the changes/, ({ hasUsedGit }) => hasUsedGit],
  // New work that conflicts with a stranger's repair cannot move onto it, and needs a repair.
  [/repeats landed commits|rebuilds your own commits/, (agent) =>
    agent.hasUsedGit ||
    agent.tasks.some(({ isTaken }) => isTaken) &&
      agent.wanted().some(({ change }) => pathsOf(change).some((path) => LISTS.includes(path)))],
  [/must not land|gave up ticket/, ({ tasks }) => tasks.some(({ isCancelled }) => isCancelled)],
  [/another version of|is repairing/, ({ tasks }) => tasks.some(({ isTaken }) => isTaken)],
  // The agents keep both sides of every conflict.
  [/the (?:conflict resolution|merge) (?:drops|keeps|deletes|brings)|conflict marker/, () => false],
  [/land failed|contains removed commits|cannot land without/, () => false],
  [/^ *src\/CHANGELOG\.md:/m, () => false],
];

export function assertHasCause(agent: Agent, text: string): void {
  for (const [stop, isCaused] of CAUSES) {
    assert.ok(!stop.test(text) || isCaused(agent), `A false stop: ${stop.exec(text)?.[0]}`);
  }
}

/** Judges and counts the conflicts that agents resolve. */
export class Conflicts {
  total = 0;
  /** Those in which every pair of opposing lines had been resolved before. */
  repeated = 0;
  private readonly pairs = new Set<string>();

  /** @param task the one that is being repaired. A `sync` merges all the work of a clone. */
  note(clone: Clone, task?: Task): void {
    for (const [path, [, ours, theirs]] of clone.conflicts()) {
      if (!clone.lines().some((line) => line.startsWith(`${path}:<<<<<<<`))) continue;
      assert.ok(path !== CHANGELOG, "New changelog entries conflict.");
      assert.ok(
        !task || pathsOf(task.change).includes(path),
        `${task?.title} is shown a conflict in ${path}, which it does not change.`,
      );
      const { added, removed } = difference(ours, theirs);
      const sides = [added, removed].map((lines) => lines.length > 0 ? lines : [""]);
      const pairs = sides[0].flatMap((one) => sides[1].map((other) => [one, other].sort().join()));
      this.total++;
      if (pairs.every((pair) => this.pairs.has(pair))) {
        this.repeated++;
        clone.note(`has seen the conflict in ${path} before`);
      }
      for (const pair of pairs) this.pairs.add(pair);
    }
  }
}
