/**
 * The laws of a day:
 *
 * When `wait` exits with 0, the agent's changes are on the branch. Each landing is one whole task, and no task lands
 * twice. Unless an old lander takes part, no task is shown a conflict twice, and the gate refuses no resolution.
 */
import assert from "node:assert/strict";
import { git } from "../../../helpers/git.ts";
import { apply, assertLines, type Change } from "../model.ts";
import { resultsOn } from "../tasks/ledger.ts";
import type { World } from "../world.ts";
import { disputesIn, factsIn, LIBRARY } from "./library.ts";

export interface Task {
  readonly title: string;
  readonly word: string;
  /** In terms of {@link factsIn}. */
  readonly change: Change;
  /** The words that its conflicts have been about. */
  readonly disputed: Set<string>;
}

export class Laws {
  readonly tasks: Task[] = [];
  readonly counts = { conflicts: 0, repeated: 0, questions: 0 };
  private readonly start: string;

  constructor(private readonly world: World, private readonly hasOldLander: boolean) {
    this.start = world.tip();
  }

  private factsAt(commit: string): string[] {
    return factsIn(`${git(this.world.origin, "show", `${commit}:${LIBRARY}`)}\n`);
  }

  noteConflicts(task: Task, text: string): void {
    const disputes = disputesIn(text);
    for (const words of disputes) {
      const isNew = words.some((word) => word !== task.word && !task.disputed.has(word));
      // Two orders of the same words are a new conflict only for a task that has had none.
      const isRepeated = !isNew && task.disputed.size > 0;
      this.counts.conflicts++;
      if (isRepeated) this.counts.repeated++;
      assert.ok(!isRepeated || this.hasOldLander, `${task.title} sees a conflict again:\n${text}`);
    }
    for (const word of disputes.flat()) task.disputed.add(word);
  }

  noteRefusalByGate(): void {
    this.counts.questions++;
    assert.ok(this.hasOldLander, "The gate has refused a complete resolution.");
  }

  assertLanded(tasks: readonly Task[]): void {
    const facts = this.factsAt(this.world.tip());
    for (const { title, change } of tasks) {
      const count = facts.filter((fact) => fact === change.added[0]).length;
      assert.equal(count, 1, `wait has exited with 0, but the branch has ${title} ${count} times.`);
    }
  }

  /** Call it once no lander runs. */
  assertLandings(): void {
    const results = resultsOn(this.world, "main").toReversed();
    // The agent may never have heard of a refused resolution, because its original went on.
    for (const { reason } of results) {
      if (reason === "a merge on the branch was refused") this.noteRefusalByGate();
    }
    const left = new Set(this.tasks);
    let tip = this.start;
    for (const { ticket, landed, agentq } of results.filter(({ landed }) => landed)) {
      const task = this.tasks.find(({ title }) => title === agentq.subject);
      assert.ok(left.delete(task), `Ticket ${ticket}, "${agentq.subject}", is no waiting task.`);
      const expected = apply(this.factsAt(tip), task.change);
      assertLines(`Ticket ${ticket}, ${task.title},`, expected, this.factsAt(landed));
      tip = landed;
    }
    assert.equal(tip, this.world.tip(), "The branch has moved without a result.");
    assert.deepEqual([...left].map(({ title }) => title), [], "Some tasks have no landing.");
  }
}
