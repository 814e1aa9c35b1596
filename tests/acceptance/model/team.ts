/**
 * Agents that pursue a goal by following agentq's hints. Two laws are checked after every command:
 *
 * 1. The branch has what the agents meant to land, and nothing else.
 * 2. No line that an agent wrote leaves its branch and working copy, unless it has landed or the agent dropped it.
 */
import assert from "node:assert/strict";
import { AGAIN, answersIn, answerToGate, BY_HAND, commandAfter, hintsIn } from "./hints.ts";
import {
  apply,
  assertLines,
  cancelOut,
  type Change,
  difference,
  Model,
  pathsOf,
  unlanded,
  type Work,
} from "./model.ts";
import { BUG, type Clone, type Output, type World } from "./world.ts";

export interface Landing {
  readonly ticket: number;
  readonly commit: string;
  readonly change: Change;
  /** `agentq revert` undid it. */
  isReverted?: boolean;
}

export interface Agent extends Work {
  readonly clone: Clone;
  /** The ticket of its last submission, until it has read the result. */
  ticket?: number;
  /** Its last `submit` and what that landed, until it starts another task. */
  last?: { readonly command: string[]; readonly landing: Landing };
  /** It has amended a commit since it last submitted. */
  hasAmended?: boolean;
  /** The drafts that it has amended into its last submission. A repair of that task includes them. */
  amendments?: Change[];
  /** The change that it is setting aside. Its removals stand until `sync` has finished. */
  givingUp?: Change;
  /** It has reopened a task, so its other work is out of sight until all repairs are done. */
  isRepairing?: boolean;
  /** Its answer to the gate, which it gives once it has reopened the task. */
  accept?: string[];
}

export interface Goal {
  /** The drafts must land now, and without the agent's waiting tickets. */
  isUrgent?: boolean;
  /** What a `revert` is meant to change. */
  readonly undo?: Change;
  /** The user wants the work back, although somebody else has reverted it. */
  readonly insists?: boolean;
  /** The clone holds a cancelled task, which must not land. */
  readonly hasGivenUp?: boolean;
  /** The agent is about to cancel or redo the ticket, so it stops once that is queued. */
  readonly onlyQueues?: boolean;
}

/** Hints that need more commands than this go round in circles. */
const MAX_COMMANDS = 32;
const LANDED = /^ticket (\d+): landed \w+ as (\w+) on (\w+)/m;
const isLanding = ([, name]: readonly string[]): boolean =>
  ["submit", "wait", "revert"].includes(name);

export class Team {
  readonly model: Model;
  readonly agents: Agent[];
  readonly owner: Agent;
  readonly landings: Landing[] = [];
  /** Where the branch was after each command that moved it. */
  readonly tips: string[];
  /** How often agentq has stopped to ask. */
  questions = 0;

  constructor(readonly world: World, clones: readonly Clone[]) {
    const everyone = clones.map((clone) => ({ clone, queued: [], drafts: [] }));
    [this.owner, ...this.agents] = everyone;
    this.model = new Model(world.linesAt(), everyone);
    this.tips = [world.tip()];
    world.afterCommand = (clone) =>
      this.assertNothingLost(everyone.find((one) => one.clone === clone));
  }

  assertNothingLost(agent: Agent): void {
    if (agent.isRepairing) return;
    const present = [...agent.clone.lines(), ...this.world.linesAt()];
    const lost = apply([], ...unlanded(agent))
      .filter((line) => !agent.givingUp?.removed.includes(line))
      .filter((line) => !present.includes(line) && !agent.clone.committedLines().includes(line));
    assert.ok(lost.length === 0, `The clone has lost ${lost.join(", ")}.`);
  }

  async resume(): Promise<void> {
    if (!this.model.isPaused) return;
    this.model.isPaused = false;
    await this.pursue(this.owner, ["agentq", "resume"]);
  }

  /** Runs a command, and then whatever its output asks for. Returns the landing that ends this, if any. */
  async pursue(agent: Agent, first: string[], goal: Goal = {}): Promise<Landing | undefined> {
    const { clone } = agent;
    let steps = [first];
    let submit = first[1] === "submit" ? first : ["agentq", "submit"];
    let landing: Landing | undefined;
    let advice = "";
    for (let count = 0; steps.length > 0; count++) {
      assert.ok(count < MAX_COMMANDS, "The hints do not lead to the goal.");
      let command = steps.shift();
      if (command[0] === AGAIN) command = submit;
      if (command[0] === BY_HAND) {
        // Other unlanded work of this agent goes with it.
        if (!goal.isUrgent) await this.resume();
        clone.edit(goal.undo);
        agent.drafts.push(goal.undo);
        command = ["agentq", "submit", "-m", "Undo by hand", ...goal.isUrgent ? ["--urgent"] : []];
      }
      if (command[1] === "reopen") {
        await this.resume();
        while (agent.queued.length > 0 && agent.amendments?.includes(agent.drafts[0])) {
          agent.queued.at(-1).push(agent.drafts.shift());
        }
        // The repair of an urgent task is urgent too.
        if (goal.isUrgent && !goal.undo) agent.queued.unshift(agent.drafts.splice(0));
        goal.isUrgent = false;
        agent.isRepairing = true;
      }
      if (command[1] === "submit") submit = command;
      if (command[1] === "commit" && !this.resolve(clone)) continue;
      if (command.join(" ") === "agentq sync" && clone.has(".git/MERGE_HEAD")) continue;

      const output = await clone.run(command[0], ...command.slice(1));
      landing = this.record(agent, command, output, goal) ?? landing;
      // A warning and a report may give the same advice. One more submit would ask for the waiting work too.
      if (goal.isUrgent && command[1] === "submit" && output.status === 0 && landing) break;
      if (goal.onlyQueues && command[1] === "submit" && output.status === 0 && !agent.isRepairing) {
        break;
      }
      // The shell runs both halves of a hint, before the agent can read a warning of the first.
      const isChained = advice.includes(`${command.join(" ")} && ${steps[0]?.join(" ")}`);
      if (isChained && command[1] === "sync" && output.status === 0) continue;
      advice = output.text;
      const next = await this.stepsAfter(agent, command, output, goal);
      steps = next.some((step) => isLanding(step) || step.length === 1)
        ? next
        : [...next, ...steps];
      if (steps.length === 0 && agent.isRepairing) {
        steps = await this.afterRepair(agent, command, output);
      }
    }
    return landing;
  }

  /** The agent waits until its whole stack has landed, and then returns to its unfinished work. */
  private async afterRepair(
    agent: Agent,
    [, name]: string[],
    { text }: Output,
  ): Promise<string[][]> {
    if (name !== "wait") return [["agentq", "wait", "--leave-unsubmitted"]];
    const back = commandAfter("When you want it back", text);
    if (back) {
      await agent.clone.must("agentq", ...back.slice(1));
      if (this.resolve(agent.clone)) await agent.clone.must("agentq", "commit");
    }
    agent.isRepairing = false;
    this.assertNothingLost(agent);
    return [];
  }

  /** Updates the model with what a command claims, and checks the branch. */
  private record(
    agent: Agent,
    command: string[],
    { status, text }: Output,
    goal: Goal,
  ): Landing | undefined {
    const { model, world } = this;
    const [, name] = command;
    if (name === "resume") model.isPaused = false;
    if (name === "cancel" && status === 0 && Number(command[2]) === agent.ticket) {
      agent.drafts.unshift(...agent.queued.pop() ?? []);
      agent.ticket = undefined;
    }
    const isDone = isLanding(command) &&
      (status === 0 && !/^ticket \d+: \w+ is queued/m.test(text) ||
        /: nothing to land$/m.test(text));
    const ticket = /^ticket (\d+):/m.exec(text)?.[1];
    const before = model.branch;
    let alone: Change[] | undefined;
    if (name === "revert") alone = isDone ? [goal.undo] : undefined;
    else if (name === "submit" && goal.isUrgent) {
      alone = isDone ? agent.drafts.splice(0) : undefined;
    } else if (isLanding(command) && !(agent.isRepairing && name === "submit")) {
      if (name === "submit" && ticket !== undefined) {
        agent.queued.push(agent.drafts.splice(0));
        [agent.ticket, agent.hasAmended] = [Number(ticket), false];
      }
      if (isDone) {
        model.land(agent);
        agent.ticket = undefined;
      }
    }
    if (alone) model.branch = apply(model.branch, ...alone);
    model.check(world.linesAt());
    if (world.tip() !== this.tips.at(-1)) this.tips.push(world.tip());

    const [, , commit, onto] = LANDED.exec(text) ?? [];
    if (commit === undefined) return undefined;
    const known = this.landings.find((one) => one.commit === commit);
    if (known) return known;
    const change = difference(world.linesAt(onto), world.linesAt(commit));
    if (alone) assertLines(`Ticket ${ticket}`, apply(before, ...alone), apply(before, change));
    this.landings.push({ ticket: Number(ticket), commit, change });
    return this.landings.at(-1);
  }

  private async stepsAfter(
    agent: Agent,
    command: string[],
    { status, text }: Output,
    goal: Goal,
  ): Promise<string[][]> {
    const { clone } = agent;
    if (command[1] === "reopen" && status === 0) {
      keepBothSides(clone);
      clone.save(BUG, []);
      const submit = agent.accept ?? commandAfter("Then run", text);
      agent.accept = undefined;
      return [submit];
    }
    if (agent.isRepairing && status === 0 && isLanding(command)) return [];
    if (/there is no change to submit/.test(text) && cancelOut(agent.drafts)) {
      agent.drafts = [];
      return [];
    }
    if (/this repair undoes all of/.test(text) && cancelOut(agent.queued.at(-1) ?? [])) {
      agent.queued.pop();
      return [commandAfter("To give it up", text)];
    }
    const revive = goal.insists && commandAfter("Only if the user asks you to land it again", text);
    if (revive) return [revive];
    const asNewTask = commandAfter("If it is a new task", text);
    if (asNewTask) {
      this.questions++;
      return [asNewTask];
    }
    const [firstHint] = hintsIn(text.replace(/^.*warning: .*/gm, ""));
    const isFailure = /: verify command failed$/m.test(text);
    assert.ok(!isFailure || clone.has(BUG), "A sound change was refused.");
    const accept = answerToGate(text, unlanded(agent).flatMap(pathsOf));
    if (status !== 0 && firstHint?.startsWith("agentq reopen")) {
      agent.accept = accept;
      return [firstHint.split(" ")];
    }
    if (/: nothing to land$/m.test(text)) return [];
    if (isFailure) {
      clone.save(BUG, []);
      return [["agentq", "submit", "-m", "wip"]];
    }
    if (/to queue it behind that work|no longer urgent/.test(text)) {
      const waiting = agent.queued.flat().flatMap(pathsOf);
      const depends = agent.drafts.flatMap(pathsOf).some((path) => waiting.includes(path));
      assert.ok(depends, "An urgent change was held back by a ticket that it does not need.");
      goal.isUrgent = false;
      await this.resume();
    }
    assert.ok(
      status !== 3 || !this.model.isPaused || !/paused/.test(text),
      "An urgent ticket waits for the pause.",
    );

    let hints = hintsIn(text);
    const answers = status !== 0 && answersIn(text);
    if (answers) {
      this.questions++;
      // An agent still wants its refused tasks. It accepts what others have done to landed work.
      const isWanted = /--include/.test(answers.include[0]) && !goal.hasGivenUp;
      hints = isWanted ? answers.include : answers.setAside;
    }
    if (accept) return [accept];
    if (hints.includes(BY_HAND)) hints = hints.slice(hints.indexOf(BY_HAND) - 1).slice(0, 2);
    assert.ok(status === 0 || hints.length > 0, "The output names no command.");
    const steps = hints.map((hint) =>
      hint === AGAIN || hint === BY_HAND ? [hint] : hint.split(" ")
    );
    const isFinal = /was removed from the branch\. To drop it/.test(text);
    const isRetried = status !== 0 && isLanding(command) && !isFinal &&
      !steps.some((step) => isLanding(step) || step.length === 1);
    return isRetried ? [...steps, command] : steps;
  }

  /** Edits the conflicted files to keep both sides' changes. False if no merge is in progress. */
  private resolve(clone: Clone): boolean {
    if (!clone.has(".git/MERGE_HEAD")) return false;
    keepBothSides(clone);
    return true;
  }
}

/** Git can show a line both in a conflict and beside it. The one beside it stays. */
function positionIn(marked: readonly string[], line: string): number {
  const lastMarker = (end: number) =>
    marked.slice(0, end).findLast((one) => /:(<{7}|>{7})/.test(one));
  const outside = marked.findIndex((one, at) => one === line && !lastMarker(at)?.includes(":<"));
  return outside < 0 ? marked.indexOf(line) : outside;
}

/** @param unwanted lines that the agent has deleted, so that their file does not come back */
export function keepBothSides(clone: Clone, unwanted: readonly string[] = []): void {
  for (const [path, [base, ours, theirs]] of clone.conflicts()) {
    const lines = apply(ours, difference(base, theirs)).filter((line) =>
      theirs.length > 0 || !unwanted.includes(line)
    );
    // An agent edits between the markers, and moves no other line.
    const marked = clone.lines();
    lines.sort((a, b) => positionIn(marked, a) - positionIn(marked, b));
    clone.save(path, lines);
    clone.note(`resolves ${path} as ${lines.join(" ") || "deleted"}`);
  }
}
