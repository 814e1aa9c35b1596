/** Agents skip or swap a step of the loop, reuse a title, and lose the origin. */
import assert from "node:assert/strict";
import { git } from "../../../helpers/git.ts";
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
    // It reads the refusal before it writes a fix. Work above an unseen refusal is a new task.
    await worker.must("agentq", "show", ...wordsFor(task));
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

  /** The agent has edited nothing, and must not get a ticket for that. */
  async submitNothing({ worker, worker: { clone }, pick, id }: Turn) {
    if (worker.draft) return;
    await worker.must("agentq", "start");
    const queue = () => git(clone.world.origin, "for-each-ref", "refs/weave/main/queue");
    const before = queue();
    const flags = [pick % 2 ? "--background" : "--no-wait", ...pick < 2 ? [] : ["--key", `9${id}`]];
    const { status } = await worker.run(["agentq", "submit", "-m", `Task ${id}`, ...flags]);
    assert.ok(status === 1 && queue() === before, "A submit without a change has not failed.");
  },

  /** A job has a key. It may run again in a new container, where it finds nothing to do. */
  async keyedJob(turn: Turn) {
    const { worker, worker: { clone: { world } }, id } = turn;
    const task = ACTIONS.edit(turn);
    await ACTIONS.submit({ ...turn, key: String(1000 + id) });
    if (id % 2 === 0 || worker.draft || task.branch !== "main") return;
    const again = await world.newClone(`job${id}x`, true);
    const { text } = await again.run(
      "agentq",
      "submit",
      "-m",
      task.title,
      "--key",
      task.key,
      "--no-wait",
    );
    assert.match(text, task.state === "given up" ? /must not land/ : /has this key/);
  },

  /** The agent goes on above a task whose refusal it has not seen. That needs no question. */
  async workOn(turn: Turn) {
    const { worker, id } = turn;
    if (!await failedTask(turn)) return;
    const task = ACTIONS.edit({ ...turn, id: 200 + id });
    [task.state, worker.draft, worker.kills] = ["wanted", undefined, []];
    const { text } = await worker.run(["agentq", "submit", "-m", task.title, "--no-wait"]);
    assert.doesNotMatch(text, /nothing was queued/);
  },

  /** An orchestrator waits after its agent, which has done nothing about the answer. */
  async waitTwice(turn: Turn) {
    const { worker } = turn;
    worker.kills = [];
    const wait = ["agentq", "wait", "--wait-timeout", "40"];
    const first = await worker.run(wait);
    const second = await worker.run(
      turn.pick < 3 ? wait : ["agentq", "wait", "--all", "--wait-timeout", "1"],
    );
    assert.ok(first.status !== 1 || second.status !== 0, "The second wait has forgotten a task.");
    await ACTIONS.wait(turn);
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
