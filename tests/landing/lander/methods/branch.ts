/** A branch in a real repository, on which a workspace lands tickets without the queue's protocol. */
import assert from "node:assert/strict";
import { enumerate } from "../../../../src/git/history/enumerate.ts";
import { openRepository } from "../../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../../src/git/transport/origin.ts";
import type { TicketEntry } from "../../../../src/landing/queue/chain/chain.ts";
import { createCloneWorkspace } from "../../../../src/landing/lander/workspace/clone-workspace.ts";
import type { Landing, ReadyMerge } from "../../../../src/landing/lander/workspace/workspace.ts";
import { commit, git, makeRepo, tempDir, tryGit, write } from "../../../helpers/git.ts";

export const signal = new AbortController().signal;

/** A file of 30 lines, with some of them replaced. */
export const lines = (edits: Record<number, string> = {}) =>
  Array.from({ length: 30 }, (_, i) => `${edits[i] ?? `line ${i}`}\n`).join("");

export function ticketFor(candidate: string, ticket: number, ours = {}): TicketEntry {
  return {
    oid: "a".repeat(40),
    parents: ["b".repeat(40), candidate],
    // Older than the commits, as when the submitter's clock is wrong.
    seconds: 1_700_000_000,
    message: {
      kind: "ticket",
      ticket,
      candidate,
      submitter: "s",
      agentq: { v: 1, submission: "x", submittedAt: 1, ...ours },
    },
  };
}

export async function newBranch(settings: object, gitConfig: Record<string, string> = {}) {
  const dir = makeRepo();
  const base = commit(dir, "base", { "agentq.json": JSON.stringify(settings), f: lines() });

  /** The workspace of another machine, which has no objects of its own. */
  async function machine(config: Record<string, string> = {}) {
    const own = tempDir();
    git(own, "init", "-q", "--bare");
    for (const [key, value] of Object.entries(config)) git(own, "config", key, value);
    const repository = openRepository(own);
    const origin = await openOrigin(dir, { repository });
    return createCloneWorkspace(origin, repository, { noTicketCommands: false });
  }

  const branch = {
    dir,
    base,
    machine,
    workspace: await machine(gitConfig),
    /** The end of the train. */
    tip: base,
    published: base,
    train: [] as ReadyMerge[],
    landings: [] as Landing[],
    landingsRead: 0,
    git: (...args: string[]) => git(dir, ...args),

    /** Commits on `parent`. A file whose content is null is deleted. */
    commit(parent: string, message: string, files: Record<string, string | null>, author?: string) {
      git(dir, "checkout", "-q", "--detach", parent);
      for (const [path, content] of Object.entries(files)) {
        if (content === null) git(dir, "rm", "-q", path);
        else write(dir, path, content);
      }
      git(dir, "add", "-A");
      const flags = author ? [`--author=${author}`] : [];
      git(dir, "commit", "-q", "--allow-empty", "--cleanup=verbatim", "-m", message, ...flags);
      return git(dir, "rev-parse", "HEAD");
    },

    /** What landing `candidate` next would give. */
    merge(candidate: string, ours = {}, workspace = branch.workspace) {
      const ticket = ticketFor(candidate, branch.landings.length, ours);
      return workspace.merge(ticket, branch.tip, signal, async function* () {
        for (const landing of branch.landings.toReversed()) {
          branch.landingsRead++;
          yield landing;
        }
      });
    },

    /** Adds `candidate` to the train, in memory. */
    async add(candidate: string, ours = {}) {
      const made = await branch.merge(candidate, ours);
      assert.ok(made.verdict === "ready", JSON.stringify(made));
      const ticket = branch.landings.length;
      branch.landings.push({ ticket, candidate, tip: branch.tip, landed: made.commit });
      branch.train.push(made);
      branch.tip = made.commit;
      return made;
    },

    /** Seals the train and copies it into the repository. */
    async publish() {
      const train = branch.train.splice(0);
      const { commits, objects } = await branch.workspace.seal!(branch.published, train, signal);
      const store = openRepository(dir).objects;
      for (const { oid } of [...enumerate(objects, commits, [branch.published])]) {
        const { type, data } = objects.read(oid);
        store.write(type, data);
      }
      const sealed = branch.landings.splice(-commits.length);
      branch.landings.push(...sealed.map((one, i) => ({ ...one, landed: commits[i]! })));
      branch.tip = branch.published = commits.at(-1)!;
      return commits;
    },

    async land(candidate: string, ours = {}) {
      const made = await branch.add(candidate, ours);
      await branch.publish();
      return made;
    },

    /** Moves the branch as a push from outside the queue does. */
    push: (commit: string) => branch.tip = branch.published = commit,
    file: (path: string) => tryGit(dir, ["show", `${branch.tip}:${path}`]).stdout,
    files: () => git(dir, "ls-tree", "-r", "--name-only", branch.tip).split("\n"),
    /** The commits since the base, oldest first. */
    log: (format: string) =>
      git(dir, "log", "-z", "--reverse", `--format=${format}`, `${base}..${branch.tip}`)
        .split("\0").slice(0, -1),
  };
  return branch;
}
