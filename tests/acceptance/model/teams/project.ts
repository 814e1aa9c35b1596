/** How a team adopts agentq, and the places in which its agents work. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { git } from "../../../helpers/git.ts";
import { Clone, type World } from "../world.ts";
import { Ledger } from "./ledger.ts";
import { Member } from "./member.ts";

/** An old clone was last fetched before the set-up. A resumed one is of a branch that its agent has pushed earlier. */
export const PLACES = [
  "clone",
  "clone of main",
  "shallow",
  "shallow of main",
  "old",
  "worktree",
  "resumed",
] as const;
export type Place = (typeof PLACES)[number];

export class Project {
  readonly ledger: Ledger;
  private machines = 0;

  constructor(readonly world: World, readonly branch: string) {
    this.ledger = new Ledger(world, branch);
    // The world begins with settings, which this team has yet to write.
    const start = git(world.origin, "rev-parse", "main~");
    git(world.origin, "update-ref", "-d", "refs/heads/release");
    for (const name of this.ledger.branches) {
      git(world.origin, "update-ref", `refs/heads/${name}`, start);
      this.ledger.trust(name);
    }
  }

  /** A clone on a new machine. */
  async join(author: string, branch = this.branch, ...flags: string[]): Promise<Member> {
    const clone = new Clone(`${author}${++this.machines}`, this.world, author);
    fs.mkdirSync(clone.dir, { recursive: true });
    const url = `${this.world.url}/origin.git`;
    await clone.must(
      "git",
      "clone",
      "-qc",
      "maintenance.auto=false",
      "-b",
      branch,
      ...flags,
      url,
      ".",
    );
    return new Member(clone, this.ledger);
  }

  /** Pushes a new file with git, from a new clone of `base`. */
  async push(author: string, name: string, base: string, target = base): Promise<string> {
    const member = await this.join(author, base);
    const file = member.write(name);
    await member.commit(`Add ${name}`);
    await member.clone.must("git", "push", "-q", "origin", `HEAD:refs/heads/${target}`);
    this.ledger.trust(target);
    return file;
  }

  async setUp(method: string): Promise<void> {
    const lead = await this.join("lead");
    const flags = this.branch === "main" ? [] : ["--branch", this.branch];
    await lead.clone.must("agentq", "init", "--verify-cmd", this.ledger.check, ...flags);
    const path = `${lead.clone.dir}/agentq.json`;
    fs.writeFileSync(path, fs.readFileSync(path, "utf8").replace('"squash"', `"${method}"`));
    await lead.pursue(["submit", "-m", "Set up agentq"]);
  }

  async arrive(name: string, place: Place): Promise<Member> {
    if (place === "clone of main") return await this.join(name, "main");
    if (place === "shallow") return await this.join(name, this.branch, "--depth", "1");
    if (place === "shallow of main") return await this.join(name, "main", "--depth", "1");
    if (place === "resumed") {
      const file = await this.push(name, `begun-by-${name}`, this.branch, `topic-${name}`);
      return Object.assign(await this.join(name, `topic-${name}`), { unsubmitted: [file] });
    }
    const member = await this.join(name);
    if (place !== "worktree") return member;
    const worktree = new Clone(name, this.world);
    await member.clone.must("git", "worktree", "add", "-qb", name, worktree.dir, "origin/HEAD");
    return new Member(worktree, this.ledger);
  }

  async assertTeamHasStayed(): Promise<void> {
    const { clone } = await this.join("newcomer", "main");
    const { text } = await clone.run("agentq", "start");
    assert.match(text, new RegExp(`started a task on ${this.branch} `), "The team has moved.");
  }
}
