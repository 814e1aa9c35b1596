/** Actions after which git's history does not say what the agent means to publish. Only the model knows that. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { another, settle } from "./detours.ts";
import { commandAfter, hintsIn } from "./hints.ts";
import { apply, assertLines, type Change, pathOf } from "./model.ts";
import { type Agent, keepBothSides } from "./team.ts";
import { commit, type Turn, work } from "./turn.ts";

/** Lands all of an agent's work, and leaves it exactly at the tip. */
async function startAfresh(turn: Turn): Promise<void> {
  await settle(turn);
  await turn.agent.clone.must("git", "fetch", "-q");
  await turn.agent.clone.must("git", "reset", "-q", "--hard", "origin/main");
}

/** Starts both agents afresh, so that no ticket waits. Returns the colleague's turn. */
async function startBoth(turn: Turn): Promise<Turn> {
  const theirs = { ...turn, agent: turn.team.agents.find((one) => one !== turn.agent) };
  await settle(theirs);
  await startAfresh(turn);
  await startAfresh(theirs);
  return theirs;
}

/** Runs `body` with another agent, in a worktree on a new branch that begins at the first one's HEAD. */
async function inWorktree(
  { team: { model, world }, agent: { clone }, id }: Turn,
  body: (helper: Agent) => Promise<void>,
): Promise<void> {
  const dir = join(clone.dir, "..", `topic${id}`);
  await clone.must("git", "worktree", "add", "-q", "-b", `topic${id}`, dir);
  const { afterCommand } = world;
  // Nothing that happens there may cost the first worktree a line.
  world.afterCommand = () => afterCommand(clone);
  const helper = { clone: Object.create(clone, { dir: { value: dir } }), queued: [], drafts: [] };
  const { works } = model;
  model.works = [...works, helper];
  await body(helper);
  model.works = works;
  world.afterCommand = afterCommand;
}

/** Does something, after which the branch must have these changes and no others. */
async function expectOnly(
  { team: { model, world } }: Turn,
  changes: readonly Change[],
  action: () => Promise<unknown>,
): Promise<void> {
  const expected = apply(model.branch, ...changes);
  await action();
  assertLines("The branch", expected, world.linesAt());
}

export const SITUATIONS = {
  /** A worktree begins on an unfinished commit. Its task lands alone, unless it was begun there to finish that work. */
  async worktree(turn: Turn) {
    const { team, agent, pick } = turn;
    await startBoth(turn);
    await commit(agent, "-m", work(turn));
    await inWorktree(turn, async (helper) => {
      const finishes = pick === 3;
      if (finishes) helper.drafts.push(...agent.drafts.splice(0));
      const title = work(another({ ...turn, agent: helper }, 1));
      if (pick === 1) await commit(helper, "-m", title);
      const submit = ["agentq", "submit", ...pick === 1 ? [] : ["-m", title]];
      await expectOnly(
        turn,
        helper.drafts,
        () => team.pursue(helper, submit, { hasGivenUp: !finishes }),
      );
    });
  },

  /** The agent merges a branch by name, which leaves no merge commit. That work lands with its own. */
  async fastForward(turn: Turn) {
    const { team, agent, agent: { clone }, pick, id } = turn;
    const theirs = await startBoth(turn);
    const [topic, isLocal] = [`topic${id}`, pick < 2];
    let merged: Change[];
    if (isLocal) {
      await inWorktree(turn, async (helper) => {
        await commit(helper, "-m", work({ ...turn, agent: helper }));
        if (pick === 1) await helper.clone.must("git", "push", "-q", "origin", topic);
        merged = helper.drafts;
      });
    } else {
      const colleague = theirs.agent;
      await commit(colleague, "-m", work(theirs));
      await colleague.clone.must("git", "push", "-q", "origin", `HEAD:refs/heads/${topic}`);
      merged = colleague.drafts.splice(0);
      await colleague.clone.must("git", "reset", "-q", "--hard", "HEAD~");
      await clone.must("git", "fetch", "-q");
    }
    await clone.must("git", "merge", "-q", "--ff-only", isLocal ? topic : `origin/${topic}`);
    agent.drafts.push(...merged);
    if (pick !== 3) await commit(agent, "-m", work(another(turn, 1)));
    const { questions } = team;
    await expectOnly(turn, agent.drafts, () => team.pursue(agent, ["agentq", "submit"]));
    if (isLocal) assert.equal(team.questions, questions, "A merge by name was questioned.");
  },

  /** The agent throws a queued task away, and writes it again under the same title. Only the second version lands. */
  async redo(turn: Turn) {
    const { team, agent, agent: { clone }, pick, id } = turn;
    await startBoth(turn);
    const title = work({ ...turn, edit: "add" });
    await team.pursue(agent, ["agentq", "submit", "-m", title, "--no-wait"], { onlyQueues: true });
    const [[first]] = agent.queued.splice(0);
    if (pick % 2 === 0) await clone.must("git", "reset", "-q", "--hard", "origin/main");
    else await clone.must("git", "checkout", "-q", "-B", "main", "origin/main");
    const second = { added: [`${pathOf(first.added[0])}:text${id + 100}`], removed: [] };
    clone.edit(second);
    agent.drafts.push(second);
    if (pick >= 2) work(another(turn, 2));
    await commit(agent, "-m", title);
    await expectOnly(turn, agent.drafts, async () => {
      const { status, text } = await clone.run("agentq", "submit", "--no-wait");
      if (status === 0) return await team.pursue(agent, ["agentq", "submit"]);
      team.questions++;
      const replace = hintsIn(text.replace(/^ *Only if/gm, "If")).find((hint) =>
        hint.includes(`--replace ${agent.ticket}`)
      );
      assert.ok(replace, "No answer replaces the first version.");
      await team.pursue(agent, replace.split(" ").filter((word) => word !== "--no-wait"));
    });
  },

  /** The agent squashes its commits onto a tip that its files have never seen. The colleague's landing must stay. */
  async softReset(turn: Turn) {
    const { team, agent, agent: { clone }, pick, id } = turn;
    const theirs = await startBoth(turn);
    const sharesPlace = pick >= 2;
    await commit(agent, "-m", work({ ...turn, edit: sharesPlace ? "append" : "add" }));
    if (sharesPlace) work(another(theirs, 1, "append"));
    await team.pursue(theirs.agent, ["agentq", "submit", "-m", work(another(theirs, 2))]);
    await clone.must("git", "fetch", "-q");
    await clone.must("git", "reset", "-q", "--soft", "origin/main");
    await commit(
      agent,
      "-m",
      pick % 2 === 0 ? `Task ${id}` : `Revert to the default in task ${id}`,
    );
    const { text } = await clone.run("agentq", "submit");
    team.model.check(team.world.linesAt());
    const restore = commandAfter("To get the undone work back", text);
    assert.ok(restore, "The output does not say how to get the lost work back.");
    team.questions++;
    const reopen = commandAfter("Before you repair", text);
    if (reopen) await clone.must("agentq", ...reopen.slice(1));
    if ((await clone.run("git", ...restore.slice(1))).status !== 0) {
      keepBothSides(clone);
      git(clone.dir, "add", "-A");
      await clone.must("git", "cherry-pick", "--continue");
    }
    await expectOnly(turn, agent.drafts, () => team.pursue(agent, ["agentq", "submit"]));
  },
};
