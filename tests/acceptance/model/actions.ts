/** The things that agents and the owner do. An action that makes no sense at the moment does nothing. */
import assert from "node:assert/strict";
import { git, write } from "../../helpers/git.ts";
import { type Change, difference, inverse, LIST, pathOf, pathsOf, unlanded } from "./model.ts";
import { keepBothSides, type Team } from "./team.ts";
import { choose, commit, submit, type Turn, wait, work } from "./turn.ts";
import { BUG } from "./world.ts";

/** Whether the branch still has all of a change, and nobody is working on its files. */
function canUndo({ model }: Team, change: Change): boolean {
  const now = model.branch.map(pathOf);
  const isFree = (line: string) =>
    pathOf(line) === LIST
      ? !model.branch.includes(line)
      : !now.includes(pathOf(line)) || change.added.some((one) => pathOf(one) === pathOf(line));
  return change.added.every((line) => model.branch.includes(line)) &&
    change.removed.every(isFree) && !model.collides(change);
}

export const ACTIONS = {
  submit: (turn: Turn) => submit(turn),
  queue: (turn: Turn) => submit(turn, "--no-wait"),
  wait,
  commit: (turn: Turn) => commit(turn.agent, "-m", work(turn)),
  sync: ({ team, agent }: Turn) => team.pursue(agent, ["agentq", "sync"]),

  async amend(turn: Turn) {
    const { agent } = turn;
    work(turn);
    agent.hasAmended = true;
    // A later merge is no part of the submission.
    if (!git(agent.clone.dir, "log", "-1", "--format=%s").startsWith("Merge ")) {
      (agent.amendments ??= []).push(agent.drafts.at(-1));
    }
    await commit(agent, "--amend", "--no-edit", "--allow-empty");
  },

  /** The check refuses the first attempt. */
  async submitBug(turn: Turn) {
    if (turn.team.model.isPaused) return;
    write(turn.agent.clone.dir, BUG, "\n");
    await submit(turn);
    assert.ok(!turn.agent.clone.has(BUG), "A change that fails the check was not refused.");
    turn.agent.last = undefined;
  },

  /** An agent that lost the output of its last `submit` repeats it. */
  async repeat({ team, agent }: Turn) {
    if (!agent.last || agent.queued.length > 0) return;
    const { command, landing } = agent.last;
    const isWanted = landing.isReverted && team.world.isOnBranch(landing.commit);
    if (isWanted && !canUndo(team, inverse(landing.change))) return;
    await team.resume();
    await team.pursue(agent, command, { undo: landing.change, insists: true });
    if (!isWanted) return;
    assert.ok(canUndo(team, landing.change), "Reverted work was reported as landed.");
    landing.isReverted = false;
  },

  async urgent(turn: Turn) {
    const { team, agent } = turn;
    // An amend belongs to the waiting ticket, so it is queued with that.
    if (agent.hasAmended && agent.queued.length > 0) {
      await team.pursue(agent, ["agentq", "submit", "--no-wait"]);
    }
    if (agent.queued.length > 0) {
      // A ticket lands its refused ancestors, so the agent deals with a refusal first.
      const { text } = await agent.clone.run("agentq", "show", String(agent.ticket));
      if (/refused|landed/.test(text.split("\n")[0])) await wait(turn);
    }
    await team.pursue(agent, ["agentq", "submit", "-m", work(turn), "--urgent"], {
      isUrgent: true,
    });
  },

  async pull({ team, agent, pick }: Turn) {
    const { clone } = agent;
    if ((await clone.run("git", "pull", "-q", "--no-rebase", "--no-edit")).status === 0) return;
    if (pick % 3 === 2) return await clone.must("git", "merge", "--abort");
    // Git may show a wrong base, but the agent resolves the conflicted files as it should.
    for (const path of clone.conflicts().keys()) clone.save(path, team.model.intendedBy(agent));
    await commit(agent, "--no-edit");
  },

  async pullRebase({ agent, agent: { clone }, pick }: Turn) {
    // A rebase leaves merges out, so git itself would lose what was amended into one.
    const amended = git(clone.dir, "log", "-g", "--merges", "--grep-reflog=(amend)", "--format=%H");
    const own = git(clone.dir, "rev-list", "origin/main..HEAD").split("\n");
    if (own.some((oid) => oid !== "" && amended.includes(oid))) return;
    let { status } = await clone.run("git", "pull", "-q", "--rebase");
    while (status !== 0) {
      assert.ok(clone.has(".git/rebase-merge"), "git pull failed.");
      if (pick % 3 === 2) return await clone.must("git", "rebase", "--abort");
      keepBothSides(clone, unlanded(agent).flatMap(({ removed }) => removed));
      git(clone.dir, "add", "-A");
      ({ status } = await clone.run("git", "rebase", "--continue"));
    }
  },

  async pause({ team }: Turn) {
    if (team.model.isPaused) return await team.resume();
    await team.pursue(team.owner, ["agentq", "pause", "--allow-urgent"]);
    team.model.isPaused = true;
  },

  async revert({ team, pick }: Turn) {
    const { landings, model, owner, world } = team;
    const landing = choose(
      landings.filter(({ change, commit }) =>
        pathsOf(change).length > 0 && canUndo(team, change) && world.isOnBranch(commit)
      ),
      pick,
    );
    if (!landing) return;
    const command = [
      "agentq",
      "revert",
      String(landing.ticket),
      ...model.isPaused ? ["--urgent"] : [],
    ];
    const before = world.transcript.length;
    await team.pursue(owner, command, { undo: inverse(landing.change), isUrgent: model.isPaused });
    landing.isReverted = !world.transcript.slice(before).some((line) =>
      line.includes("Undo by hand")
    );
  },

  /** The owner amends a file away or drops the last landings, and accepts the new tip or leaves that to a hint. */
  async forcePush({ team, edit, pick }: Turn) {
    const { model, owner: { clone }, tips, world } = team;
    if (tips.length < 2) return;
    const [previous, tip] = tips.slice(-2);
    const added = difference(world.linesAt(`${tip}~`), model.branch).added.filter((line) =>
      pathOf(line) !== LIST
    );
    const secret = edit === "add" || edit === "delete" ? choose(added, pick) : undefined;
    const change = secret
      ? { added: [], removed: [secret] }
      : difference(model.branch, world.linesAt(previous));
    if (model.collides(change)) return;
    await clone.must("git", "fetch", "-q");
    await clone.must("git", "reset", "-q", "--hard", secret ? tip : previous);
    if (secret) {
      clone.edit(change);
      await commit(team.owner, "--amend", "--no-edit", "--allow-empty");
    }
    await clone.must("git", "push", "-q", "--force");
    model.branch = clone.lines();
    tips.splice(secret ? -1 : -2, 2, world.tip());
    if (pick % 4 < 3) {
      await team.pursue(team.owner, ["agentq", "resume", "--accept-tip", world.tip()]);
    }
  },
};
