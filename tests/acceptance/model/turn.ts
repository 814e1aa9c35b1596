/** The steps that actions share. */
import { git } from "../../helpers/git.ts";
import { type Change, LIST, pathOf } from "./model.ts";
import type { Agent, Team } from "./team.ts";

export const EDITS = ["add", "append", "delete", "rewrite", "replace"] as const;

export interface Turn {
  readonly edit: (typeof EDITS)[number];
  readonly pick: number;
  readonly team: Team;
  readonly agent: Agent;
  /** The action's number, from which its texts are made. */
  readonly id: number;
}

export const choose = <T>(items: readonly T[], pick: number): T | undefined =>
  items.at(-1 - pick % items.length);
const numberIn = (line: string): number => Number(/\d*$/.exec(line)[0]);

/** Changes the work tree, and returns a commit message. */
export function work({ team: { model }, agent, edit, pick, id }: Turn): string {
  const intended = model.intendedBy(agent);
  const files = agent.clone.lines().filter((line) =>
    pathOf(line) !== LIST && intended.includes(line) &&
    !model.collides({ added: [], removed: [line] }, agent)
  ).sort((a, b) => numberIn(a) - numberIn(b));
  const [old, file] = [choose(files, pick), `src/f${id}:text${id}`];
  let change: Change = { added: [file], removed: [] };
  if (edit === "append") change = { added: [`${LIST}:entry${id}`], removed: [] };
  else if (old && edit === "delete") change = { added: [], removed: [old] };
  else if (old && edit === "replace") change = { added: [file], removed: [old] };
  else if (old && edit === "rewrite") {
    change = { added: [`${pathOf(old)}:text${id}`], removed: [old] };
  }
  agent.clone.edit(change);
  agent.drafts.push(change);
  agent.last = undefined;
  return `Task ${id}`;
}

export async function commit({ clone }: Agent, ...flags: string[]): Promise<void> {
  git(clone.dir, "add", "-A");
  await clone.must("git", "commit", "-q", ...flags);
}

export async function submit(turn: Turn, ...flags: string[]): Promise<void> {
  const { team, agent } = turn;
  const waits = !team.model.isPaused || flags.includes("--no-wait");
  const command = ["agentq", "submit", "-m", work(turn), ...flags, ...waits ? [] : ["--no-wait"]];
  const landing = await team.pursue(agent, command);
  if (landing) agent.last = { command, landing };
}

export async function wait({ team, agent }: Turn): Promise<void> {
  if (agent.ticket === undefined) return;
  await team.resume();
  await team.pursue(agent, ["agentq", "wait", String(agent.ticket)]);
  agent.ticket = undefined;
}
