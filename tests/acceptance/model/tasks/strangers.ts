/** What happens to an agent's tasks from outside its clone, and the law that every clone sees the same tasks. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git } from "../../../helpers/git.ts";
import { choose } from "../turn.ts";
import { Clone } from "../world.ts";
import type { Turn } from "./actions.ts";
import { BRANCHES, type Ledger, type Task } from "./ledger.ts";
import { Worker } from "./worker.ts";

const openOn = async (clone: Clone, branch: string) =>
  (await clone.read("status", "--branch", branch)).open;

/** A container that has never seen the project, and feels responsible for every task. */
async function newStranger({ ledger, owner, id }: Turn): Promise<Worker> {
  for (const task of ledger.tasks) task.isTaken ||= task.state === "wanted";
  return new Worker(await owner.world.newClone(`stranger${id}x`, true), ledger, ledger.tasks);
}

export const STRANGERS = {
  /** The agent's container is deleted with its draft, and a new one takes its place. */
  async discard({ ledger, workers, worker, id }: Turn & { workers: Worker[] }) {
    const { clone } = worker;
    clone.note("is deleted");
    fs.rmSync(clone.dir, { recursive: true });
    workers[workers.indexOf(worker)] = new Worker(
      await clone.world.newClone(`${clone.name}${id}x`, false),
      ledger,
    );
    worker.draft = undefined;
  },

  /** The same repository gets another URL. */
  moveOrigin({ worker: { clone }, id }: Turn) {
    fs.symlinkSync("origin.git", join(clone.world.dir, `moved${id}.git`));
    git(clone.dir, "remote", "set-url", "origin", `${clone.world.url}/moved${id}.git`);
    clone.note("gets another URL");
  },

  async cancel({ ledger, owner, pick }: Turn) {
    const open = choose(await openOn(owner, "main"), pick);
    if (!open) return;
    await owner.must("agentq", "cancel", String(open.number), "--reason", "Not wanted");
    Object.assign(ledger.identify(open.title, open.number), {
      state: "given up",
      isCancelled: true,
    });
  },

  /** A stranger repairs one task, whether or not its author is alive. */
  async rescue(turn: Turn) {
    await turn.owner.must("agentq", "land");
    const stopped = (await openOn(turn.owner, "main")).filter(({ command }) =>
      command?.includes("reopen")
    );
    if (stopped.length === 0) return;
    const command = turn.pick % 2 === 0
      ? "agentq reopen --next"
      : choose(stopped, turn.pick).command;
    const stranger = await newStranger(turn);
    stranger.kills = turn.worker.kills.splice(0);
    await stranger.pursue(...command.split(" "));
  },

  /** A stranger lands whatever deleted clones have left. */
  async finish(turn: Turn) {
    const { ledger, owner } = turn;
    let stranger: Worker;
    for (const branch of BRANCHES) {
      const wanted = () =>
        ledger.tasks.filter((task) => task.branch === branch && task.state === "wanted");
      for (let rounds = 3 * wanted().length; wanted().length > 0; rounds--) {
        assert.ok(rounds > 0, "The repairs do not lead to the goal.");
        await owner.must("agentq", "land", "--branch", branch);
        const [first] = await openOn(owner, branch);
        if (!first) break;
        stranger ??= await newStranger(turn);
        await stranger.pursue("agentq", "reopen", String(first.number), "--branch", branch);
      }
      await owner.must("agentq", "wait", "--all", "--branch", branch);
      assert.deepEqual(wanted(), []);
    }
  },
};

const FATES = {
  "landed": "landed",
  "cancelled": "given up",
  "empty": "empty",
  "reverted": "reverted",
};

/** The documents of a branch say what the story did. A task that was given up may never have been sent. */
function assertDocuments(tasks: readonly Task[], documents): void {
  const said = documents.map(({ title, state, key, landed, ended }) =>
    [title, FATES[state] ?? "wanted", key, landed, ended?.reason].join("|")
  );
  for (
    const { title, state, key, landed, isCancelled } of tasks.filter(({ state }) =>
      state !== "draft"
    )
  ) {
    const done = [title, state, key, landed, isCancelled ? "Not wanted" : null].join("|");
    assert.ok(
      said.includes(done) || state === "given up" && !isCancelled,
      `No document says ${done}: ${said}`,
    );
    if (said.includes(done)) said.splice(said.indexOf(done), 1);
  }
  assert.ok(said.length === 0, `The story has no such task: ${said}`);
}

/** A fresh shallow clone lists exactly the wanted tasks, and each in the state that its author sees. */
export async function assertSameEverywhere(
  ledger: Ledger,
  owner: Clone,
  workers: readonly Worker[],
): Promise<void> {
  const { world } = owner;
  const container = new Clone("fresh", world);
  fs.rmSync(join(world.dir, "fresh"), { recursive: true, force: true });
  fs.mkdirSync(container.dir, { recursive: true });
  await container.read("clone", `${world.url}/origin.git`, ".", "--depth", "1");
  const fresh = [];
  for (const branch of new Set(ledger.tasks.map((task) => task.branch))) {
    fresh.push(...await openOn(container, branch));
    assertDocuments(
      ledger.tasks.filter((task) => task.branch === branch),
      await container.readAll("log", "--tasks", "--branch", branch),
    );
  }
  const titlesOf = (tasks) => tasks.map(({ title }) => title).sort();
  const wanted = ledger.tasks.filter((task) => task.state === "wanted");
  assert.deepEqual(
    titlesOf(fresh),
    titlesOf(wanted),
    `The origin lists [${titlesOf(fresh)}] as open, and not [${titlesOf(wanted)}].`,
  );

  const statesOf = (tasks) =>
    tasks.map(({ title, number, ticket, reason }) =>
      `${title} is ${number}, ticket ${ticket}: ${reason}`
    ).sort().join("; ");
  for (const worker of workers.filter((one) => one.wanted().length > 0)) {
    const { tasks = [] } = await worker.clone.read("status");
    const own = statesOf(tasks.filter((task) => !["landed", "cancelled"].includes(task.state)));
    const seen = statesOf(fresh.filter(({ title }) => titlesOf(worker.tasks).includes(title)));
    assert.ok(
      own === seen,
      `${worker.clone.name} sees [${own}], but a fresh clone sees [${seen}].`,
    );
  }
}
