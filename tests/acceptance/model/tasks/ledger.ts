/**
 * What the agents have asked for, and the law that is checked after every command:
 *
 * Each landing is exactly one wanted task, on its own branch, with its own title and files. So no task lands twice,
 * none takes another along, and no draft lands.
 */
import assert from "node:assert/strict";
import { git } from "../../../helpers/git.ts";
import { apply, assertLines, type Change, difference } from "../model.ts";
import type { Method, World } from "../world.ts";
import { Conflicts } from "./costs.ts";

export const BRANCHES = ["main", "release"] as const;
export type Branch = (typeof BRANCHES)[number];

export interface Task {
  readonly title: string;
  readonly branch: Branch;
  /** Its first line is in a file of its own. */
  change: Change;
  state: "draft" | "wanted" | "given up" | "landed";
  /** It fails the check until its agent repairs it. */
  isBroken: boolean;
  /** What agentq calls it, once it has said so. */
  name?: string;
  key?: string;
  /** The commit that it became. */
  landed?: string;
  /** Somebody other than its author has cancelled it, or has had it checked out. */
  isCancelled?: boolean;
  isTaken?: boolean;
}

/** The words by which a command names a task. */
export const wordsFor = ({ name, branch }: Task): string[] =>
  name.startsWith("t") ? [name] : [name, "--branch", branch];

interface Landing {
  readonly ticket: number;
  readonly tip: string;
  readonly landed: string;
  readonly agentq: { readonly subject: string };
}

/** The results of a branch's tickets, newest first. */
export function resultsOn({ origin }: World, branch: Branch) {
  const done = `refs/weave/${branch}/done`;
  return git(origin, "log", "--first-parent", "-z", "--format=%B", done).split("\0")
    .filter(Boolean).map((message) => JSON.parse(message));
}

export class Ledger {
  readonly tasks: Task[] = [];
  readonly conflicts = new Conflicts();
  /** How far each branch has been checked. */
  readonly tips: Record<Branch, string>;

  constructor(
    private readonly world: World,
    private readonly method: Method,
  ) {
    this.tips = { main: world.tip(), release: world.tip("release") };
  }

  /** The task that some output names. Of two with one title, the first has its number before the second is made. */
  identify(title: string, name: string | number): Task {
    const same = this.tasks.filter((task) => task.title === title);
    return same.find((task) => task.name === String(name)) ?? same.at(-1);
  }

  check(): void {
    for (const branch of BRANCHES) {
      const tip = this.world.tip(branch);
      if (tip === this.tips[branch]) continue;
      const landings = resultsOn(this.world, branch).filter(({ landed }) => landed);
      while (this.tips[branch] !== tip) {
        const landing = landings.find((one) => one.tip === this.tips[branch]);
        assert.ok(landing, `${branch} has moved without a result.`);
        this.checkLanding(branch, landing);
        this.tips[branch] = landing.landed;
      }
    }
  }

  private checkLanding(branch: Branch, { ticket, tip, landed, agentq }: Landing): void {
    const { world } = this;
    const [before, after] = [world.linesAt(tip), world.linesAt(landed)];
    const { added } = difference(before, after);
    const what = `Ticket ${ticket} of ${branch}`;
    const task = this.tasks.find(({ change }) => added.includes(change.added[0]));
    assert.ok(task, `${what} has landed no task, but [${added}].`);
    assert.ok(task.state === "wanted", `${what} has landed ${task.title} (${task.state}).`);
    assert.ok(!task.isBroken, `${what} has landed ${task.title} without its repair.`);
    assert.ok(task.branch === branch, `${what} has landed ${task.title} of ${task.branch}.`);
    assertLines(`${what}, ${task.title},`, apply(before, task.change), after);
    // The other methods also keep the commits of repairs.
    const subjects = git(world.origin, "log", "--format=%s", `${tip}..${landed}`).split("\n");
    const isTitled = agentq.subject === task.title && subjects.includes(task.title) &&
      (this.method !== "squash" || subjects.length === 1);
    assert.ok(isTitled, `${task.title} has landed as "${agentq.subject}", with [${subjects}].`);
    Object.assign(task, { state: "landed", landed });
  }
}
