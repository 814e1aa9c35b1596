/** An agent that obeys the first hint, keeps both sides of a conflict, and repeats a command that was killed. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { commandAfter, hintsIn } from "../hints.ts";
import { difference } from "../model.ts";
import { type Clone, KILLED, type Output } from "../world.ts";
import type { Laws, Task } from "./laws.ts";
import { disputesIn, EDITS, factsIn, followRename, keepBothSides, LIBRARY } from "./library.ts";

/** No day needs this many commands to get over one stop. */
const PATIENCE = 40;

const WAIT = ["agentq", "wait", "--wait-timeout", "120"];

export class Agent {
  /** For each of its next commands, the rename at which it is killed. Zero spares it. */
  kills: number[] = [];
  /** How it resolves, and how it submits a repair. */
  habits = { isOursFirst: true, flag: "--no-wait" };
  private readonly tasks: Task[] = [];
  private readonly path: string;
  /** The gate's hint gives this answer for the task that is to be reopened. */
  private accept: string[] = [];

  constructor(readonly clone: Clone, private readonly laws: Laws) {
    this.path = join(clone.dir, LIBRARY);
  }

  async submit(edit: keyof typeof EDITS, word: string, flag: string): Promise<void> {
    const before = fs.readFileSync(this.path, "utf8");
    const after = EDITS[edit](before, word);
    fs.writeFileSync(this.path, after);
    const change = difference(factsIn(before), factsIn(after));
    const task = { title: `Do ${edit} ${word}`, word, change, disputed: new Set<string>() };
    this.tasks.push(task);
    this.laws.tasks.push(task);
    await this.pursue(["agentq", "submit", "-m", task.title, flag]);
  }

  async finish(): Promise<void> {
    for (let round = 0; !await this.pursue(WAIT); round++) {
      assert.ok(round < PATIENCE, "wait never exits with 0.");
    }
    this.laws.assertLanded(this.tasks);
  }

  /** Runs a command, and then each first hint. Returns whether the command has succeeded by itself. */
  private async pursue(first: string[]): Promise<boolean> {
    let command = first;
    for (let count = 0; count < PATIENCE; count++) {
      const output = await this.run(command);
      command = this.answer(command, output);
      if (command === undefined) return count === 0 && output.status === 0;
    }
    assert.fail("The hints never end.");
  }

  private async run([program, ...args]: string[]): Promise<Output> {
    const nth = this.kills.shift();
    const output = await (nth ? this.clone.kill(nth, ...args) : this.clone.run(program, ...args));
    return output.status === KILLED ? await this.clone.run(program, ...args) : output;
  }

  private answer(command: string[], { status, text }: Output): string[] | undefined {
    const [, title] = /^reopened .*?"(Do \w+ \w+)"/m.exec(text) ?? [];
    if (title) {
      this.repair(this.tasks.find((task) => task.title === title), text);
      return [...commandAfter("Then run", text), ...this.accept.splice(0)].map((word) =>
        word === "--background" ? this.habits.flag : word
      );
    }
    const offer = commandAfter("To resolve it now", text);
    if (status === 0) return offer;
    // A detached waiter may land the task before its agent takes the offer.
    if (command.includes("--with") && /^too late: /m.test(text)) return undefined;
    assert.ok(command[1] !== "reopen", "A hint has failed.");
    assert.ok(status === 1 || status === 3, `agentq ${command[1]} has failed.`);
    const [hint] = hintsIn(text.replace(/^.*warning: .*/gm, ""));
    assert.ok(hint, "The output names no command.");
    assert.doesNotMatch(hint, /abandon|--set-aside|--discard|--include|--revive/);
    const accept = /--accept \w+/.exec(text)?.[0].split(" ");
    if (accept) this.laws.noteRefusalByGate();
    if (hint.startsWith("agentq reopen")) {
      this.accept = accept ?? [];
      return hint.split(" ");
    }
    if (accept) return commandAfter("If this is intended", text);
    assert.ok(status === 3 && hint.startsWith("agentq wait"), `A stop without a cause: ${hint}`);
    return undefined;
  }

  private repair(task: Task, advice: string): void {
    let text = fs.readFileSync(this.path, "utf8");
    this.laws.noteConflicts(task, text);
    if (disputesIn(text).length > 0) {
      this.clone.note(`resolves ${JSON.stringify(disputesIn(text))}`);
      text = keepBothSides(text, this.habits.isOursFirst);
    }
    const mayAdapt = !advice.includes("Add no other work, because this resolution");
    fs.writeFileSync(this.path, mayAdapt ? followRename(text) : text);
  }
}
