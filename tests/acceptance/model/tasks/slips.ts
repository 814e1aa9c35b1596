/** Agents skip or swap a step of the loop, reuse a title, and lose the origin. */
import assert from "node:assert/strict";
import { commandAfter } from "../hints.ts";
import { ACTIONS, type Turn } from "./actions.ts";
import { type Task, wordsFor } from "./ledger.ts";

const CARRY = "Only if those changes belong";

/** Submits an independent task that fails its check. */
async function failedTask(turn: Turn): Promise<Task | undefined> {
  const { worker, owner } = turn;
  if (worker.draft || worker.wanted().some(({ isBroken }) => isBroken)) return undefined;
  await worker.must("agentq", "start");
  const task = ACTIONS.edit({ ...turn, edit: "bug" });
  [task.state, worker.draft] = ["wanted", undefined];
  await worker.must("agentq", "submit", "-m", task.title, "--no-wait");
  await owner.must("agentq", "land");
  return await worker.lookUp(task);
}

export const SLIPS = {
  /** The agent types the fix, and then reopens. It may overlook the offer to carry the fix along. */
  async fixFirst(turn: Turn) {
    const { worker, pick } = turn;
    const task = await failedTask(turn);
    if (!task) return;
    worker.improve(task);
    const text = await worker.must("agentq", "reopen", ...wordsFor(task));
    const submit = commandAfter("Then run", text);
    const carry = pick < 2
      ? commandAfter(CARRY, text)
      : commandAfter("If those edits are the fix", (await worker.run(submit)).text);
    assert.ok(carry, "Nothing offers to carry the fix along.");
    await worker.must(...carry);
    await worker.pursue(...submit);
  },

  /** The agent types a hotfix, and then chooses its branch. */
  async editFirst(turn: Turn) {
    const { worker } = turn;
    if (worker.draft) return;
    [worker.branch, worker.kills] = ["release", []];
    worker.begin(`Task ${turn.id}`, { added: [`src/f${turn.id}:hotfix`], removed: [] }, false);
    const text = await worker.must("agentq", "start", "--branch", "release");
    await worker.must(...commandAfter(CARRY, text));
    await ACTIONS.submit(turn);
    worker.branch = "main";
    await worker.must("agentq", "start");
  },

  async skipReopen(turn: Turn) {
    const { worker } = turn;
    const task = await failedTask(turn);
    if (!task) return;
    worker.improve(task);
    const { text } = await worker.run(["agentq", "submit", "-m", "Fix the check", "--no-wait"]);
    await worker.pursue(...commandAfter("If this change repairs", text));
  },

  /** A second task has the title of one whose refusal the agent has not seen. */
  async repeatTitle(turn: Turn) {
    const task = await failedTask(turn);
    if (!task) return;
    turn.worker.kills = [];
    if (turn.pick < 3) await turn.worker.must("agentq", "start");
    await ACTIONS.submit({ ...turn, id: 200 + turn.id, title: task.title });
  },

  /** The origin forbids a submit. The agent then goes on to its next task, or waits. */
  async loseOrigin(turn: Turn) {
    const { worker, worker: { clone: { world } }, pick, id } = turn;
    const task = ACTIONS.edit(turn);
    world.forbidden = pick % 2 === 0 ? /./ : /receive-pack/;
    const { status } = await worker.run(["agentq", "submit", "-m", task.title, "--no-wait"]);
    world.forbidden = undefined;
    if (status !== 2) return await ACTIONS.submit(turn);
    [task.state, worker.draft] = ["wanted", undefined];
    if (pick < 2) await ACTIONS.submit({ ...turn, id: 200 + id });
    await ACTIONS.wait(turn);
  },
};
