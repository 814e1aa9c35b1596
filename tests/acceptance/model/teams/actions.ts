/** What the members of a team do. Releases and hotfixes follow docs/guides/branches.md. */
import type { Member } from "./member.ts";
import type { Project } from "./project.ts";

export interface Turn {
  readonly project: Project;
  readonly member: Member;
  /** Chooses among variants. */
  readonly pick: number;
  /** The action's number, from which its names are made. */
  readonly id: number;
}

export const ACTIONS = {
  async feature({ member, pick, id }: Turn): Promise<void> {
    if (pick === 1 && member.unsubmitted.length === 0) await member.pursue(["start"]);
    member.unsubmitted.push(member.write(`feature${id}`));
    await member.submit("-m", `Feature ${id}`);
  },

  async commit({ member, id }: Turn): Promise<void> {
    member.unsubmitted.push(member.write(`part${id}`));
    await member.commit(`Part ${id}`);
  },

  sync: ({ member }: Turn): Promise<void> => member.pursue(["sync"]),

  async finish({ member }: Turn): Promise<void> {
    await member.submit();
    await member.pursue(["wait"]);
  },

  /** Reads a colleague's unfinished branch. Then it goes back, perhaps waits, or starts a task. */
  async look({ project, member, pick, id }: Turn): Promise<void> {
    await project.push("eve", `unfinished${id}`, project.branch, `topic-${id}`);
    await member.clone.must("git", "fetch", "-q", "origin", `topic-${id}`);
    await member.clone.must("git", "checkout", "-q", "FETCH_HEAD");
    if (pick === 3 || member.unsubmitted.length > 0) {
      return await member.clone.must("git", "checkout", "-q", "-");
    }
    if (pick === 2) await member.waitWhileReading();
    await member.pursue(["start"]);
  },

  async release({ project: { ledger, branch }, member, id }: Turn): Promise<void> {
    await member.submit();
    if (ledger.filesOn(branch).every((file) => ledger.filesOn("main").includes(file))) return;
    await member.pursue(["start"]);
    const flags = ["--branch", "main", "--merge", "--title", `Release ${id}`];
    await member.land(ledger.filesOn(branch), "main", ...flags);
  },

  async hotfix({ project: { ledger, branch }, member, id }: Turn): Promise<void> {
    if (branch === "main") return;
    await member.submit();
    await member.pursue(["start", "--branch", "main"], "main");
    await member.land([member.write(`hotfix${id}`)], "main", "-m", `Hotfix ${id}`);
    await member.pursue(["start", "--branch", "main"], "main");
    await member.land(ledger.filesOn("main"), branch, "--branch", branch, "--merge");
    await member.pursue(["start"]);
  },
};
