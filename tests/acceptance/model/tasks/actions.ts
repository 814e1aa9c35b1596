/** The loop that AGENTS.md teaches, among plain git commands. An action that makes no sense at the moment does nothing. */
import assert from "node:assert/strict";
import { git } from "../../../helpers/git.ts";
import { commandAfter } from "../hints.ts";
import { pathOf } from "../model.ts";
import { keepBothSides } from "../team.ts";
import { choose } from "../turn.ts";
import { BUG, type Clone } from "../world.ts";
import { CHANGELOG, LISTS } from "./costs.ts";
import { type Ledger, type Task, wordsFor } from "./ledger.ts";
import type { Worker } from "./worker.ts";

/** Every task adds a file and a changelog entry. It may also append to a shared list, delete a landed file, or fail the check. */
export const EDITS = ["add", "append", "append", "route", "delete", "bug"] as const;

const VERBS = ["Add", "Build", "Check", "Draw", "Explain", "Fix", "Guard"];

/** The check is so quick that `--background` often lands. Stacks grow by `--no-wait`. */
const WAYS_OF_WAITING = [["--no-wait"], ["--background"], ["--no-wait"], ["--wait-timeout=40"]];

export interface Turn {
  readonly ledger: Ledger;
  readonly owner: Clone;
  readonly worker: Worker;
  readonly edit: (typeof EDITS)[number];
  readonly pick: number;
  readonly id: number;
  readonly title?: string;
  readonly key?: string;
}

function edit({ ledger: { tasks }, worker, edit, pick, id, title = `Task ${id}` }: Turn): Task {
  if (worker.draft) return worker.draft;
  const list = { append: LISTS[0], route: LISTS[1] }[edit];
  // Merges order entries by their text, which must not follow the order of the tasks.
  const entry = `${CHANGELOG}:- ${VERBS[(3 * id + pick) % VERBS.length]} part ${id}`;
  const added = [`src/f${id}:text${id}`, entry, ...list ? [`${list}:entry${id}`] : []];
  const landed = tasks.filter(({ state }) => state === "landed").map(({ change }) =>
    change.added[0]
  );
  const old = worker.clone.lines().filter((line) =>
    landed.includes(line) && !tasks.some(({ change }) => change.removed.includes(line))
  );
  const removed = edit === "delete" && old.length > 0 ? [choose(old, pick)] : [];
  // A cancelled task may have left its bug in the worktree, and writing that again would change nothing.
  const hasBug = worker.clone.has(BUG) || worker.wanted().some((task) => task.isBroken);
  const isBroken = edit === "bug" && !hasBug;
  return worker.begin(title, { added, removed }, isBroken);
}

async function submit(turn: Turn): Promise<void> {
  const { worker, pick } = turn;
  const task = edit(turn);
  [task.state, worker.draft] = ["wanted", undefined];
  task.key ??= turn.key;
  const flags = [...task.key ? ["--key", task.key] : [], ...WAYS_OF_WAITING[pick]];
  await worker.pursue("agentq", "submit", "-m", task.title, ...flags);
}

async function commit(clone: Clone, ...flags: string[]): Promise<void> {
  git(clone.dir, "add", "-A");
  await clone.must("git", "commit", "-q", ...flags);
}

const isClean = ({ dir }: Clone): boolean => git(dir, "status", "--porcelain") === "";

export const ACTIONS = {
  submit,
  edit,

  /** The draft is committed with git, which does not make it ready. */
  async commit(turn: Turn) {
    const { title } = edit(turn);
    if (!isClean(turn.worker.clone)) await commit(turn.worker.clone, "-m", title);
  },

  async wait({ worker }: Turn) {
    await worker.pursue("agentq", "wait", "--wait-timeout", "40");
    worker.assertFinished();
  },

  /** Somebody else lands, so that refusals go unseen. */
  land: ({ owner }: Turn) => owner.must("agentq", "land"),
  landOne: ({ owner }: Turn) => owner.must("agentq", "land", "--max", "1"),

  /** The agent adds to one of its tasks, or only has a look at it. */
  async reopen({ worker, edit, pick }: Turn) {
    const task = await worker.named(pick);
    if (!task) return;
    const { status, text } = await worker.run(["agentq", "reopen", ...wordsFor(task)]);
    if (status !== 0 && task.isTaken && /another clone has queued/.test(text)) return;
    if (status !== 0) {
      const first = commandAfter("To repair that task first", text);
      assert.ok(first, "A task cannot be reopened.");
      return await worker.pursue(...first);
    }
    if (edit === "delete") return await worker.must(...commandAfter("To go back", text));
    await worker.resolve(task);
    worker.improve(task);
    await worker.pursue(...commandAfter("Then run", text));
  },

  async abandon({ worker, pick }: Turn) {
    const task = await worker.named(pick);
    if (!task) return;
    task.state = "given up";
    const text = await worker.must("agentq", "abandon", ...wordsFor(task), "--keep-above");
    const repair = commandAfter("To repair that task", text);
    if (repair) await worker.pursue(...repair);
  },

  /** An independent task, for main or for the release. The agent then returns to its draft, or to main. */
  async start(turn: Turn) {
    const { worker, worker: { draft }, pick, id } = turn;
    const isHotfix = id % 2 === 0;
    await worker.must("agentq", "start", ...isHotfix ? ["--branch", "release"] : []);
    [worker.draft, worker.branch] = [undefined, isHotfix ? "release" : "main"];
    await submit({ ...turn, edit: draft?.isBroken ? "add" : turn.edit });
    [worker.draft, worker.branch] = [draft, "main"];
    if (draft || !isHotfix) return;
    await worker.must(...pick < 2 ? ["agentq", "start"] : ["git", "checkout", "-q", "main"]);
  },

  async amend({ worker, worker: { clone }, pick }: Turn) {
    const subject = git(clone.dir, "log", "-1", "--format=%s");
    const task = worker.wanted().find(({ title }) => title === subject);
    if (!task || worker.draft || worker.tasks.filter(({ title }) => title === subject).length > 1) {
      return;
    }
    worker.improve(task);
    worker.hasUsedGit = true;
    await commit(clone, "--amend", "--no-edit");
    await worker.pursue("agentq", "submit", ...WAYS_OF_WAITING[pick]);
  },

  async sync({ worker }: Turn) {
    if (isClean(worker.clone)) await worker.pursue("agentq", "sync");
  },

  /** The agent pulls with git. It backs out of a conflict, unless a rebase repeats the one of its repair. */
  async pull({ worker, worker: { clone }, pick }: Turn) {
    if (!isClean(clone)) return;
    worker.hasUsedGit = true;
    const rebases = pick !== 1;
    const flags = rebases ? ["--rebase"] : ["--no-rebase", "--no-edit"];
    const hasMerged = git(clone.dir, "rev-list", "--merges", "origin/main..") !== "";
    let { status } = await clone.run("git", "pull", "-q", ...flags, "origin", "main");
    const isOfWantedTask = () =>
      worker.wanted().some(({ change }) =>
        git(clone.dir, "show", "--name-only", "REBASE_HEAD").split("\n").includes(
          pathOf(change.added[0]),
        )
      );
    while (status !== 0 && rebases && hasMerged && isOfWantedTask()) {
      keepBothSides(clone);
      git(clone.dir, "add", "-A");
      ({ status } = await clone.run("git", "rebase", "--continue"));
    }
    if (status !== 0) await clone.must("git", rebases ? "rebase" : "merge", "--abort");
  },
};
