/** Merging, admission and checks in a workspace, on real repositories. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Buffer } from "node:buffer";
import process from "node:process";
import { describe, test } from "node:test";
import { isAgentqError } from "../../../src/errors.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import type { Oid } from "../../../src/git/types.ts";
import type { TicketEntry } from "../../../src/landing/queue/chain/chain.ts";
import {
  type CloneWorkspaceOptions,
  createCloneWorkspace,
} from "../../../src/landing/lander/workspace/clone-workspace.ts";
import { landingRepository } from "../../../src/landing/queue/objects/landing-repository.ts";
import type { Ticket } from "../../../src/landing/queue/chain/messages.ts";
import { readBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import type {
  Left,
  ReadyMerge,
  Refusal,
  Verified,
} from "../../../src/landing/lander/workspace/workspace.ts";
import { commit, git, makeRepo, tempDir, tryGit } from "../../helpers/git.ts";

const signal = new AbortController().signal;
const FILE = Array.from({ length: 30 }, (_, i) => `line ${i}`).join("\n") + "\n";

/** A bare origin at `base`, and a clone of it. */
function setting(files: Record<string, string> = {}) {
  const seed = makeRepo();
  const base = commit(seed, "base", { "file.txt": FILE, ...files });
  const origin = join(tempDir(), "origin.git");
  git("/", "clone", "-q", "--bare", seed, origin);
  const clone = join(tempDir(), "clone");
  git("/", "clone", "-q", origin, clone);
  return { seed, base, origin, clone };
}

function ticketFor(candidate: Oid, change: Partial<Ticket> = {}, ours: object = {}): TicketEntry {
  return {
    oid: "a".repeat(40),
    parents: ["b".repeat(40), candidate],
    seconds: 1_700_000_000,
    message: {
      kind: "ticket",
      ticket: 7,
      candidate,
      submitter: "s",
      verify_cmd: null,
      verify_timeout: 60,
      check: null,
      ...change,
      agentq: { v: 1, submission: "x", submittedAt: 1, title: "a title", ...ours },
    },
  };
}

async function workspaceIn(
  dir: string,
  origin: string,
  options: Partial<CloneWorkspaceOptions> = {},
) {
  const repository = openRepository(dir);
  return createCloneWorkspace(await openOrigin(origin, { repository }), repository, {
    noTicketCommands: false,
    ...options,
  });
}

/** Commits `files` in a second clone and pushes; gives the commit. */
function push(origin: string, files: Record<string, string>, ref: string, parent?: Oid): Oid {
  const dir = join(tempDir(), "pusher");
  git("/", "clone", "-q", origin, dir);
  if (parent) git(dir, "reset", "-q", "--hard", parent);
  const oid = commit(dir, `push ${Object.keys(files)}`, files);
  git(dir, "push", "-q", "-f", "origin", `HEAD:${ref}`);
  return oid;
}

describe("merging", () => {
  test("clones with different config make the same commit, and its tree matches git's", async () => {
    const { origin, base, clone } = setting();
    const candidate = push(
      origin,
      { "file.txt": FILE.replace("line 3\n", "c\n") },
      "refs/heads/x",
      base,
    );
    const tip = push(
      origin,
      { "file.txt": FILE.replace("line 20\n", "t\n") },
      "refs/heads/main",
      base,
    );
    const other = join(tempDir(), "other");
    git("/", "clone", "-q", origin, other);
    git(other, "config", "merge.renames", "false");
    git(other, "config", "user.name", "Somebody");
    const ticket = ticketFor(candidate, {}, { title: "first\nsecond \x1b[31m" });
    const made: ReadyMerge[] = [];
    for (const dir of [clone, other]) {
      const merge = await (await workspaceIn(dir, origin)).merge(ticket, tip, signal);
      assert.equal(merge.verdict, "ready");
      made.push(merge as ReadyMerge);
    }
    assert.equal(made[0]!.commit, made[1]!.commit);
    const content = Buffer.from(made[0]!.objects.read(made[0]!.commit).data).toString();
    assert.match(content, new RegExp(`^tree .*\nparent ${tip}\nparent ${candidate}\n`));
    const author = git(other, "show", "-s", "--format=%an <%ae>", candidate);
    assert.ok(content.includes(`\nauthor ${author} 1700000000 +0000\n`), content);
    assert.match(content, /\ncommitter agentq <agentq@localhost> 1700000000 \+0000\n/);
    assert.match(content, /\n\nfirst second  ?\[31m\n\nAgentq-Ticket: 7\n/);
    const tree = git(other, "merge-tree", "--write-tree", tip, candidate);
    assert.equal(made[0]!.tree, tree);
  });

  test("the subject is the candidate's where the ticket has no title", async () => {
    const { origin, base, clone } = setting();
    const candidate = push(origin, { "c.txt": "c\n" }, "refs/heads/x", base);
    const tip = push(origin, { "t.txt": "t\n" }, "refs/heads/main", base);
    const workspace = await workspaceIn(clone, origin);
    const merge = await workspace.merge(ticketFor(candidate, {}, { title: null }), tip, signal);
    const ready = merge as ReadyMerge;
    assert.match(Buffer.from(ready.objects.read(ready.commit).data).toString(), /\n\npush c.txt\n/);
  });

  test("handles a fast-forward, nothing to land, a new branch, a conflict and unrelated histories", async () => {
    const { origin, base, clone } = setting();
    const ahead = push(
      origin,
      { "file.txt": FILE.replace("line 3\n", "a\n") },
      "refs/heads/x",
      base,
    );
    const tip = push(
      origin,
      { "file.txt": FILE.replace("line 3\n", "b\n") },
      "refs/heads/main",
      base,
    );
    const stranger = makeRepo();
    const unrelated = commit(stranger, "unrelated", { "u.txt": "u\n" });
    git(stranger, "push", "-q", origin, "HEAD:refs/heads/u");
    const workspace = await workspaceIn(clone, origin);
    const merge = async (candidate: Oid, onto: Oid | null) =>
      await workspace.merge(ticketFor(candidate), onto, signal);
    assert.equal((await merge(ahead, base) as ReadyMerge).commit, ahead);
    assert.equal((await merge(ahead, null) as ReadyMerge).commit, ahead);
    assert.equal((await merge(base, tip) as Refusal).reason, "nothing to land");
    const conflict = await merge(ahead, tip) as Refusal;
    assert.deepEqual([conflict.reason, conflict.files], ["merge refused", ["file.txt"]]);
    assert.match(conflict.regions[0]!, /^file\.txt:\d+-\d+$/);
    assert.equal((await merge(unrelated, tip) as Refusal).reason, "merge refused");
    assert.equal(await workspace.contains(tip, base, signal), true);
    assert.equal(await workspace.contains(tip, ahead, signal), false);
    assert.deepEqual(await workspace.parents(tip, signal), [base]);
  });

  test("a candidate with an invalid agentq.json is refused", async () => {
    const { origin, base, clone } = setting();
    const bad = push(origin, { "agentq.json": "{oops" }, "refs/heads/x", base);
    const workspace = await workspaceIn(clone, origin);
    const refused = await workspace.merge(ticketFor(bad), base, signal) as Refusal;
    assert.deepEqual([refused.reason, refused.files], ["land failed", ["agentq.json"]]);
  });
});

describe("admission", () => {
  const admit = async (config: string, ticket: Partial<Ticket>, options = {}) => {
    const { origin, base, clone } = setting({ "agentq.json": config });
    const workspace = await workspaceIn(clone, origin, options);
    return await workspace.admit(ticketFor(base, ticket), base, signal);
  };

  test("ticketCommands: refuse rejects a ticket's command unless it is a required check", async () => {
    const config = JSON.stringify({ verify: ["make check"], ticketCommands: "refuse" });
    const refused = await admit(config, { verify_cmd: "rm -rf /" }) as Refusal;
    assert.equal(refused.reason, "ticket command not allowed");
    assert.equal(await admit(config, { verify_cmd: "make check" }), null);
    assert.equal(await admit(config, { verify_cmd: null }), null);
  });

  test("a lander with noTicketCommands leaves tickets with commands to other landers", async () => {
    const left = await admit("{}", { verify_cmd: "true" }, { noTicketCommands: true });
    assert.equal(left?.verdict, "left");
    assert.equal(await admit("{}", { verify_cmd: null }, { noTicketCommands: true }), null);
  });

  test("a machine without the sandbox leaves tickets with checks to other landers", async () => {
    const config = JSON.stringify({ sandbox: ["no-such-sandbox", "--flag"] });
    const left = await admit(config, { verify_cmd: "true" });
    assert.equal(left?.verdict, "left");
    assert.match((left as Left).why, /there is no program no-such-sandbox here/);
    assert.equal(await admit(config, { verify_cmd: null }), null);
    const here = JSON.stringify({ sandbox: ["env"] });
    assert.equal(await admit(here, { verify_cmd: "true" }), null);
  });

  test("a ticket that asks for an unavailable checker is refused", async () => {
    assert.equal((await admit("{}", { check: "sem" }) as Refusal).reason, "sem not installed");
    assert.equal((await admit("{}", { check: "other" }) as Refusal).reason, "land failed");
  });

  test("an invalid agentq.json gives pins-invalid and names the setting", async () => {
    for (
      const config of ["[]", "{oops", '{"verify":[1]}', '{"sandbox":[]}', '{"verifyTimeout":0}']
    ) {
      await assert.rejects(admit(config, {}), (error) => isAgentqError(error, "pins-invalid"));
    }
    for (
      const [config, said] of [
        ['{"verify":3}', '"verify" is 3, which is not a command or a list of commands'],
        ['{"verifyTimeout":"5m"}', '"verifyTimeout" is "5m", which is not a number of seconds'],
        ['{"ticketCommands":"no"}', 'which is not "run" or "refuse"'],
        ['{"sandbox":"bwrap"}', '"sandbox" is "bwrap", which is not a list of arguments'],
        ['{"verfy":["false"]}', 'has no setting "verfy"; did you mean "verify"?'],
        ['{"verify_timeout":5}', 'has no setting "verify_timeout"; did you mean "verifyTimeout"?'],
      ] as const
    ) {
      await assert.rejects(admit(config, {}), (error: Error) => error.message.includes(said));
    }
  });

  test("a directory named agentq.json gives pins-invalid", () => {
    const dir = makeRepo();
    commit(dir, "directory", { "agentq.json/x": "{}" });
    const { objects } = openRepository(dir);
    assert.throws(
      () => readBranchConfig(objects, git(dir, "rev-parse", "HEAD^{tree}")),
      (error) => isAgentqError(error, "pins-invalid"),
    );
  });
});

describe("a report for the submitter", () => {
  async function reportOf(branch: Record<string, string>, work: Record<string, string>) {
    const { origin, base, clone } = setting({ "gone.txt": FILE, "blob.bin": "\0base" });
    const tip = push(origin, branch, "refs/heads/main");
    git(clone, "rm", "-q", "gone.txt");
    const candidate = commit(clone, "mine", work);
    git(clone, "push", "-q", "origin", `${candidate}:refs/heads/x`);
    const workspace = await workspaceIn(clone, origin);
    const made = await workspace.merge(ticketFor(candidate), tip, signal);
    return { base, tip, candidate, refusal: made as Refusal };
  }

  test("says branch and candidate, not ours and theirs, for every kind of conflict", async () => {
    const { tip, candidate, refusal } = await reportOf({
      "file.txt": FILE.replace("line 3", "branch"),
      "gone.txt": FILE.replace("line 3", "still wanted"),
      "blob.bin": "\0branch",
      "place": "a file\n",
    }, {
      "file.txt": FILE.replace("line 3", "mine"),
      "blob.bin": "\0mine",
      "place/file": "in a directory\n",
    });
    assert.equal(refusal.reason, "merge refused");
    assert.deepEqual(refusal.files, ["blob.bin", "file.txt", "gone.txt", "place~branch"]);
    const { report } = refusal;
    assert.doesNotMatch(report, /\b(ours|theirs)\b/i);
    assert.match(report, /branch changed gone\.txt, but candidate deleted it/);
    assert.match(report, /blob\.bin \(binary\)/);
    assert.match(
      report,
      new RegExp(
        `candidate ${candidate.slice(0, 12)} conflicts with the branch at ${tip.slice(0, 12)}`,
      ),
    );
  });

  test("names the branch and the candidate when their histories are unrelated", async () => {
    const { origin, base, clone } = setting();
    git(clone, "checkout", "-q", "--orphan", "alone");
    const candidate = commit(clone, "alone", { "file.txt": "alone\n" });
    git(clone, "push", "-q", "origin", `${candidate}:refs/heads/x`);
    const workspace = await workspaceIn(clone, origin);
    const made = await workspace.merge(ticketFor(candidate), base, signal) as Refusal;
    assert.equal(made.reason, "merge refused");
    assert.match(
      made.report,
      new RegExp(`^The branch, at ${base}, and the candidate ${candidate}`),
    );
  });
});

describe("verifying", () => {
  async function verify(config: string, command: string | null, change: Partial<Ticket> = {}) {
    const { origin, base, clone } = setting({ "agentq.json": config });
    const candidate = push(origin, { "c.txt": "c\n" }, "refs/heads/x", base);
    const workspace = await workspaceIn(clone, origin);
    const ticket = ticketFor(candidate, { verify_cmd: command, ...change });
    const merge = await workspace.merge(ticket, base, signal) as ReadyMerge;
    let begun = 0;
    const result = await workspace.verify(ticket, base, merge, signal, () => begun++);
    return { clone, base, candidate, result, begun };
  }

  test("runs in a clean worktree of the commit, with the ticket's environment variables", async () => {
    const command = "cat c.txt; pwd; echo $AGENTQ_TICKET $AGENTQ_CANDIDATE $AGENTQ_TIP; " +
      "echo $WEAVE_QUEUE_TICKET $WEAVE_QUEUE_CANDIDATE $AGENTQ_REPO ${GIT_PREFIX-unset}; " +
      "git rev-parse HEAD; git status --porcelain";
    process.env.GIT_PREFIX = "elsewhere/";
    try {
      const { result, base, candidate, clone } = await verify("{}", command);
      assert.equal(result.verdict, "verified");
      const lines = result.report.split("\n");
      assert.deepEqual(lines.filter((_, i) => i !== 1), [
        "c",
        `7 ${candidate} ${base}`,
        `7 ${candidate} ${clone} unset`,
        candidate,
      ]);
      assert.notEqual(lines[1], clone);
    } finally {
      delete process.env.GIT_PREFIX;
    }
  });

  test("required checks come first, in the sandbox, and the ticket's can't replace them", async () => {
    const config = JSON.stringify({
      verify: ["echo pinned-$BOX; test ! -e stop"],
      sandbox: ["env", "BOX=boxed"],
    });
    const log = join(tempDir(), "log");
    const ok = await verify(config, `echo own-$BOX >${log}; echo own`);
    assert.deepEqual([ok.result.verdict, ok.begun], ["verified", 1]);
    assert.equal((ok.result as Verified).report, "pinned-boxed\nown");
    assert.equal(readFileSync(log, "utf8"), "own-boxed\n");
    const failing = JSON.stringify({ verify: "echo pinned; exit 4" });
    const refused = await verify(failing, `touch ${log}.not`);
    assert.equal((refused.result as Refusal).reason, "verify command failed");
    assert.match((refused.result as Refusal).report, /pinned[^]*exited 4/);
    assert.equal((refused.result as Refusal).verify?.exit, 4);
    assert.equal(existsSync(`${log}.not`), false);
  });

  test("a report has the start and the end of the check that failed, and of no other", async () => {
    const lines = (from: number, to: number) =>
      `i=${from}; while [ $i -lt ${to} ]; do echo $i; i=$((i+1)); done`;
    const config = JSON.stringify({ verify: [lines(900, 950), lines(950, 999)] });
    const { result } = await verify(config, `${lines(0, 300)}; exit 3`);
    const report = (result as Refusal).report.split("\n");
    const range = (from: number, to: number) =>
      Array.from({ length: to - from }, (_, i) => `${from + i}`);
    const cut = "[agentq: 112 lines omitted]";
    assert.deepEqual(report.slice(0, -1), [...range(0, 20), cut, ...range(132, 300)]);
    assert.match(report.at(-1)!, /^the verify command exited 3: /);
  });

  test("a timeout is refused as verify timed out, with the output so far", async () => {
    const { result } = await verify("{}", "echo begun; sleep 600", { verify_timeout: 0.2 });
    assert.equal((result as Refusal).reason, "verify timed out");
    assert.match((result as Refusal).report, /begun/);
  });

  test("a missing sandbox leaves the ticket to other landers", async () => {
    const config = JSON.stringify({ verify: "true", sandbox: ["no-such-sandbox"] });
    const { result } = await verify(config, null);
    assert.equal(result.verdict, "left");
    assert.match((result as Left).why, /sandbox .*no-such-sandbox/);
  });

  test("a broken sandbox gives sandbox-failed, unlike a failing check", async () => {
    const broken = join(tempDir(), "broken");
    writeFileSync(broken, "#!/bin/sh\necho no namespaces here >&2; exit 1\n", { mode: 0o755 });
    await assert.rejects(
      verify(JSON.stringify({ sandbox: [broken] }), "true"),
      (e) => isAgentqError(e, "sandbox-failed") && /exits 1 .*no namespaces here/.test(e.message),
    );
    const works = await verify(JSON.stringify({ sandbox: ["env", "A=1"] }), "exit $((A + 2))");
    assert.equal((works.result as Refusal).verify?.exit, 3);
  });

  test("no worktree is created if there are no checks", async () => {
    const { result, begun, clone } = await verify("{}", null);
    assert.deepEqual(result, { verdict: "verified", report: "", verify: null });
    assert.equal(begun, 0);
    assert.equal(existsSync(join(clone, ".git/agentq")), false);
  });
});

describe("landingRepository()", () => {
  test("returns the clone, or a reused private bare repository if the clone is shallow", async () => {
    const { origin, clone } = setting();
    assert.equal(
      landingRepository(openRepository(clone), "/nowhere").commonDir,
      join(clone, ".git"),
    );
    const shallow = join(tempDir(), "shallow");
    push(origin, { "n.txt": "n\n" }, "refs/heads/main");
    git("/", "clone", "-q", "--depth", "1", `file://${origin}`, shallow);
    const own = join(tempDir(), "below", "own.git");
    const first = landingRepository(openRepository(shallow), own);
    assert.equal(first.bare, true);
    assert.equal(tryGit(own, ["fsck"]).status, 0);
    assert.equal(landingRepository(null, own).gitDir, first.gitDir);
  });
});

describe("a tree that is unsafe to check out", () => {
  test("is refused even without checks, unless the branch already has the unsafe entry", async () => {
    const { origin, base, clone } = setting();
    const dir = join(tempDir(), "evil");
    git("/", "clone", "-q", origin, dir);
    const blob = git(dir, "hash-object", "-w", "file.txt");
    const raw = (entries: string[]) => {
      const input = Buffer.concat(
        entries.map((name) =>
          Buffer.concat([Buffer.from(`100644 ${name}\0`), Buffer.from(blob, "hex")])
        ),
      );
      const made = tryGit(dir, ["hash-object", "-t", "tree", "-w", "--stdin", "--literally"], {
        input,
      });
      assert.equal(made.status, 0, made.stderr);
      return made.stdout.trim();
    };
    const commitTree = (tree: string, parent: string) =>
      git(dir, "commit-tree", "-p", parent, "-m", "x", tree);
    const evil = commitTree(raw([".git", "file.txt"]), base);
    git(dir, "push", "-q", "origin", `${evil}:refs/heads/evil`);
    const double = commitTree(raw(["file.txt", "file.txt"]), base);
    git(dir, "push", "-q", "origin", `${double}:refs/heads/double`);
    const after = commitTree(raw([".git", "file.txt", "more.txt"]), evil);
    git(dir, "push", "-q", "origin", `${after}:refs/heads/after`);
    const workspace = await workspaceIn(clone, origin);
    const land = async (candidate: Oid, tip: Oid | null) =>
      await workspace.merge(ticketFor(candidate), tip, signal);
    for (const tip of [base, null]) {
      const refused = await land(evil, tip) as Refusal;
      assert.deepEqual([refused.reason, refused.files], ["land failed", [".git"]]);
    }
    assert.deepEqual((await land(double, base) as Refusal).files, ["file.txt"]);
    assert.equal((await land(after, evil)).verdict, "ready");
  });
});
