/** `submit`, `wait`, `status --worktrees` and `start` agree on whether HEAD has work that is not submitted. */
import assert from "node:assert/strict";
import fs from "node:fs";
import process from "node:process";
import { binary } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { commit, git, makeRepo, tempDir, write } from "../helpers/git.ts";
import { LONG } from "../helpers/size.ts";
import { ANSWERS, assertAgreement } from "./model/agreement.ts";
import { Clone, IN_PROCESS, World } from "./model/world.ts";

const PROGRAM = LONG || process.env.AGENTQ_BIN ? binary() : IN_PROCESS;

async function gits(clone, ...lines) {
  for (const line of lines) await clone.must("git", ...line.split(" "));
}

async function save(clone, name, ...flags) {
  write(clone.dir, name, `${name}\n`);
  await gits(clone, "add -A");
  await clone.must("git", "commit", "-qm", `Add ${name}`, ...flags);
}

async function land(clone, name, ...flags) {
  write(clone.dir, name, `${name}\n`);
  await clone.must("agentq", "submit", "-m", `Add ${name}`, ...flags);
}

async function pushFeature(ben) {
  await gits(ben, "checkout -qb feat");
  await save(ben, "feature", "--author", "Ben <ben@example.com>");
  await gits(ben, "push -q origin feat");
}

const cutRelease = (ben) => gits(ben, "pull -q", "push -q origin main:release");

const checkOutRelease = (clone) => gits(clone, "fetch -q", "checkout -qb release origin/release");

async function landHotfix(clone) {
  await checkOutRelease(clone);
  await land(clone, "hotfix", "--branch", "release");
}

/** The settings of `init` squash, so `submit` asks before it flattens the commits of another branch. */
const FOREIGN = { without: "queues", with: "asks" };

/** Each leaves Ada's clone in the situation. Both commit in one name, so the identity does not tell whose a commit is. */
const SITUATIONS = {
  "a fresh clone": {
    right: { submit: "nothing-to-commit", state: "idle", start: "branch" },
    async build() {},
  },
  "an own commit": {
    right: { submit: "queues", state: "unsubmitted", start: "draft" },
    build: (ada) => save(ada, "own"),
  },
  "a landed commit": {
    right: { submit: "landed", state: "finished", start: "branch" },
    build: (ada) => land(ada, "own"),
  },
  "a commit that was amended after it landed": {
    right: { submit: "asks", state: "unsubmitted", start: "draft" },
    async build(ada) {
      await land(ada, "own");
      write(ada.dir, "own", "amended\n");
      await gits(ada, "commit -qa --amend --no-edit");
    },
  },
  "an own feature branch that was pushed": {
    right: { submit: "queues", state: "unsubmitted", start: "branch" },
    async build(ada) {
      await gits(ada, "checkout -qb feat");
      await save(ada, "own");
      await gits(ada, "push -qu origin feat");
    },
  },
  "a checkout of a colleague's branch": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "branch" },
    isOnlyRead: true,
    async build(ada, ben) {
      await pushFeature(ben);
      await gits(ada, "fetch -q", "checkout -q --detach origin/feat");
    },
  },
  "a fast-forward to a colleague's branch": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await pushFeature(ben);
      await gits(ada, "fetch -q", "merge -q origin/feat");
    },
  },
  "a pull of a colleague's branch": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await pushFeature(ben);
      await gits(ada, "pull -q --no-rebase origin feat");
    },
  },
  "a reset to a colleague's branch": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "branch" },
    async build(ada, ben) {
      await pushFeature(ben);
      await gits(ada, "fetch -q", "reset -q --hard origin/feat");
    },
  },
  "a checkout of a release with a colleague's hotfix": {
    right: { submit: "asks", state: "unsubmitted", start: "branch" },
    isOnlyRead: true,
    async build(ada, ben) {
      await cutRelease(ben);
      await landHotfix(ben);
      await checkOutRelease(ada);
    },
  },
  "a fast-forward of main to a colleague's hotfix": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await landHotfix(ben);
      await gits(ada, "fetch -q", "merge -q origin/release");
    },
  },
  "a merge of a colleague's hotfix into main": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await land(ada, "own");
      await landHotfix(ben);
      await gits(ada, "fetch -q", "merge -q --no-edit origin/release");
    },
  },
  "a fast-forward of main to an own hotfix": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await landHotfix(ada);
      await gits(ada, "fetch -q", "checkout -q main", "merge -q origin/release");
    },
  },
  "a merge of an own hotfix into main": {
    right: { submit: FOREIGN, state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await land(ada, "own");
      await landHotfix(ada);
      await gits(ada, "fetch -q", "checkout -q main", "merge -q --no-edit origin/release");
    },
  },
  "a cherry-pick of an own hotfix onto main": {
    right: { submit: "queues", state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await land(ada, "own");
      await landHotfix(ada);
      await gits(ada, "fetch -q", "checkout -q main", "cherry-pick release");
    },
  },
  "a rebase of an own hotfix onto main": {
    right: { submit: "queues", state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await land(ada, "own");
      await landHotfix(ada);
      await gits(ada, "fetch -q", "checkout -qb forward", "rebase -q origin/main");
    },
  },
  "a fast-forward of a release to an own fix on main": {
    right: { submit: "asks", state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await cutRelease(ben);
      await land(ada, "fix");
      await checkOutRelease(ada);
      await gits(ada, "merge -q origin/main");
    },
  },
  "a cherry-pick of an own fix onto a release": {
    right: { submit: "asks", state: "unsubmitted", start: "draft" },
    async build(ada, ben) {
      await land(ada, "released");
      await cutRelease(ben);
      await land(ada, "unreleased");
      await land(ada, "fix");
      await checkOutRelease(ada);
      await gits(ada, "cherry-pick main");
    },
  },
};

/** A repository with one file, and perhaps the output of `init`. */
async function makeProject(hasSettings) {
  const founder = new Clone("founder", new World(tempDir(), PROGRAM));
  fs.mkdirSync(founder.dir, { recursive: true });
  commit(makeRepo(founder.dir), "Start the project", { base: "base\n" });
  if (hasSettings) {
    await founder.must("agentq", "init", "--verify-cmd", "true");
    commit(founder.dir, "Set up agentq");
  }
  return founder.dir;
}

function makeClones(project) {
  const world = new World(tempDir(), PROGRAM);
  git(world.dir, "clone", "-q", "--bare", "--template=", project, world.origin);
  return ["ada", "ben"].map((name) => {
    const clone = new Clone(name, world, "team");
    const flags = ["-q", "--template=", "-c", "maintenance.auto=false"];
    git(world.dir, "clone", ...flags, world.origin, clone.dir);
    return clone;
  });
}

for (const settings of ["without", "with"]) {
  let project;
  for (const [name, { right, isOnlyRead, build }] of Object.entries(SITUATIONS)) {
    scenario(`${name}, ${settings} settings`, async () => {
      const [ada, ben] = makeClones(project ??= await makeProject(settings === "with"));
      await build(ada, ben);
      const submit = await ANSWERS.submit(ada);
      const wait = await ANSWERS.wait(ada);
      const worktree = await ANSWERS.worktree(ada);
      const start = await ANSWERS.start(ada);

      assertAgreement(ada, { submit, wait, worktree, start });
      assert.deepEqual({ submit, wait: wait.status, state: worktree.state, start }, {
        ...right,
        submit: right.submit[settings] ?? right.submit,
        wait: right.state === "unsubmitted" ? 1 : 0,
      });
      // The agent may be resuming its own task, so wait asks. Its first answer must land nothing.
      if (isOnlyRead) {
        assert.match(/agentq .*/.exec(wait.hint)[0], /^agentq wait --leave-unsubmitted/);
      }
    });
  }
}
