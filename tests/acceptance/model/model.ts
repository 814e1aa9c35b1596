/**
 * What the branch should hold, from the agents' intentions alone. It knows nothing of commits.
 *
 * The project is a set of lines, each written `path:text`. Every text is used once. All agents append to {@link LIST},
 * which makes conflicts. Every other file has one line, and at most one agent has unlanded changes to it.
 */
import assert from "node:assert/strict";

export const LIST = "src/list";

export interface Change {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/** The unlanded changes of one agent, oldest first. */
export interface Work {
  /** One list for each submission. */
  queued: Change[][];
  drafts: Change[];
}

export const pathOf = (line: string): string => line.slice(0, line.indexOf(":"));
export const pathsOf = ({ added, removed }: Change): string[] => [...added, ...removed].map(pathOf);
export const inverse = ({ added, removed }: Change): Change => ({ added: removed, removed: added });

export function apply(lines: readonly string[], ...changes: readonly Change[]): string[] {
  return changes.reduce(
    (now, { added, removed }) =>
      [...new Set([...now, ...added])].filter((one) => !removed.includes(one)),
    [...lines],
  );
}

export const difference = (before: readonly string[], after: readonly string[]): Change => ({
  added: after.filter((line) => !before.includes(line)),
  removed: before.filter((line) => !after.includes(line)),
});

const areEqual = (a: readonly string[], b: readonly string[]): boolean =>
  a.toSorted().join() === b.toSorted().join();

/** Whether the later changes take back all that the earlier ones did, as when a new file is deleted again. */
export const cancelOut = (changes: readonly Change[]): boolean =>
  changes.length > 0 &&
  areEqual(changes.flatMap(({ added }) => added), changes.flatMap(({ removed }) => removed));

export const unlanded = ({ queued, drafts }: Work): Change[] => [...queued.flat(), ...drafts];

export class Model {
  /** Only urgent tickets may land. */
  isPaused = false;

  constructor(public branch: string[], public works: readonly Work[]) {}

  /** The files that an agent wants. */
  intendedBy(work: Work): string[] {
    return apply(this.branch, ...unlanded(work));
  }

  /** Whether a change would collide with the unlanded work of anyone but `except`. */
  collides(change: Change, except?: Work): boolean {
    const busy = this.works.filter((work) => work !== except).flatMap(unlanded).flatMap(pathsOf);
    return pathsOf(change).some((path) => path !== LIST && busy.includes(path));
  }

  /** Records that the first `count` submissions of an agent are on the branch. */
  land(work: Work, count = work.queued.length): void {
    this.branch = apply(this.branch, ...work.queued.splice(0, count).flat());
  }

  /** Compares the real branch with the model. Any lander may have landed submissions, whole and in order. */
  check(actual: readonly string[]): void {
    const choices = this.works.reduce<number[][]>((earlier, { queued }) => {
      const counts = [...Array(this.isPaused ? 1 : queued.length + 1).keys()];
      return earlier.flatMap((choice) => counts.map((count) => [...choice, count]));
    }, [[]]);
    const match = choices.find((counts) => {
      const landed = this.works.flatMap(({ queued }, index) => queued.slice(0, counts[index]));
      return areEqual(apply(this.branch, ...landed.flat()), actual);
    });
    if (match === undefined) assert.fail(`The branch ${describe(this.branch, actual)}.`);
    this.works.forEach((work, index) => this.land(work, match[index]));
  }
}

export function assertLines(what: string, expected: readonly string[], actual: readonly string[]) {
  if (!areEqual(expected, actual)) assert.fail(`${what} ${describe(expected, actual)}.`);
}

function describe(expected: readonly string[], actual: readonly string[]): string {
  const { added, removed } = difference(expected, actual);
  const repeated = actual.filter((line, index) => actual.indexOf(line) !== index);
  return Object.entries({ "wrongly has": added, "lacks": removed, "repeats": repeated })
    .filter(([, lines]) => lines.length > 0).map(([verb, lines]) => `${verb} ${lines.join(", ")}`)
    .join(" and ");
}
