/**
 * Plays seeded weeks. Between two nights, an owner edits the list, gives jobs up, reopens and answers them, and changes the machine,
 * the branch or the project. Only the origins and the exit status are used to judge.
 */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { readList } from "../../../mod.ts";
import { seededRandom } from "../../crash/simulated-files.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { makeAgent, run } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

/** Each landing adds one line to its item's file: the project, and the version of the text. */
const AGENT = `set -- \${text##*Spec: }
case $4-$text in
  asks-*"Note added"*) ;;
  asks-*) echo Why? > .agentq-blocked; exit ;;
  needless-*) touch .agentq-not-needed; exit ;;
  fails-*) if once $1$2; then touch broken; else rm -f broken; fi ;;
esac
case $round-$prompt in
  repair-*) ;;
  *"before it was reopened"*) echo "$1 again $$" >> $2 ;;
  *"same title has landed"*) grep -qx "$1 $3" $2 && touch .agentq-not-needed || echo "$1 $3" >> $2 ;;
  *) echo "$1 $3" >> $2 ;;
esac`;
const HABITS = ["works", "works", "works", "asks", "fails", "needless"];

async function play(seed: number, story: string[]): Promise<void> {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)];
  const states = [join(tempDir(), "state"), join(tempDir(), "state")];
  const projects = [];
  for (const name of ["shop", "blog"]) {
    const world = await night(AGENT);
    // It admits no other branch than main.
    rmSync(join(world.origin.dir, "hooks", "pre-receive"));
    const machines = states.map((state) =>
      makeAgent(world.origin, { env: { MARKS: world.marks, AGENTQ_STATE: state } })
    );
    const list = join(tempDir(), "list");
    projects.push({
      name,
      world,
      machines,
      list,
      items: [],
      branch: "main",
      jobs: [],
      week: 1,
      usedOn: new Set(),
      byHand: [],
    });
  }
  let [project, machine] = [projects[0], 0];

  async function command(line: string, ...allowed: number[]) {
    const done = await run(project.machines[machine], ["-c", line], { binary: "/bin/sh" });
    story.push(`${project.name} on ${machine}: ${line}: ${done.status}\n${done.stderr}`);
    assert.ok([0, ...allowed].includes(done.status), line);
    return done;
  }

  function textOf(items): string {
    const spec = ({ name, version, habit }) => `Spec: ${project.name} ${name} ${version} ${habit}`;
    if (seed % 2 === 0) {
      const boxOf = (one) => `- [${one.isTicked ? "x" : " "}] Do ${one.name}\n  ${spec(one)}\n`;
      return `# Week ${project.week}\n${items.map(boxOf).join("")}`;
    }
    const issueOf = (one) => ({ id: one.name, title: `Do ${one.name}`, body: spec(one) });
    return JSON.stringify(items.filter(({ isTicked }) => !isTicked).map(issueOf));
  }

  const linesOf = ({ world, branch }, { name }) =>
    git(world.origin.dir, "ls-tree", branch, name) === ""
      ? []
      : git(world.origin.dir, "show", `${branch}:${name}`).split("\n");
  const jobOf = (item) => project.jobs.find(({ id }) => id === item.id);
  const some = (test) => pick(project.items.filter(test));

  const idOf = (item) => readList(textOf([{ ...item, isTicked: false }]), "list")[0].id;

  function forget(why: string) {
    for (const { out } of project.items) {
      for (const [where, reason] of out) if (reason === why) out.delete(where);
    }
  }

  function add() {
    const item = { name: `item${project.items.length}`, version: 0, habit: pick(HABITS) };
    project.items.push({ ...item, id: idOf(item), out: new Map() });
  }

  /** Runs git in a new clone of the branch, and pushes. */
  function byGit(change) {
    const dir = tempDir();
    git(dir, "clone", "-qb", project.branch, project.world.origin.dir, ".");
    git(dir, "push", "-q", "origin", `HEAD:refs/heads/${change(dir) ?? project.branch}`);
  }

  /** An item that is `out` on a machine may gain no line there. */
  const days = {
    add,
    tick: (item = pick(project.items)) => void (item.isTicked = !item.isTicked),
    reword: () => void pick(project.items).version++,
    move: () => void project.items.reverse(),
    machine: () => void (machine = 1 - machine, project.jobs = []),
    project() {
      project = pick(projects);
      project.jobs = [];
      while (project.items.length < 3) add();
    },
    branch() {
      const next = project.branch === "main" ? `review-${story.length}` : "main";
      byGit(() => next);
      Object.assign(project, { branch: next, jobs: [] });
    },
    /** A new heading makes new jobs, but a reverted one stays out. */
    rename() {
      project.week++;
      for (const item of project.items) item.id = idOf(item);
      if (seed % 2 === 0) ["cancelled", "reopened"].forEach(forget);
      project.jobs = [];
    },
    discard() {
      if (project.branch === "main") return days.branch();
      git(project.world.origin.dir, "branch", "-D", project.branch);
      Object.assign(project, { branch: "main", jobs: [] });
      for (const why of ["reverted", "reopened"]) forget(why);
    },
    async reopen(item = some((one) => jobOf(one)?.outcome === "landed" && !one.isTicked)) {
      if (!item) return;
      item.isTicked = true;
      await runList();
      item.isTicked = false;
      item.out.set(machine, "reopened");
    },
    /** Outside a clone, a queue's name must be that of one project. */
    async outside() {
      if (!project.usedOn.has(machine)) return;
      const name = `extra${story.length}`;
      const isAmbiguous = projects.every(({ usedOn }) => usedOn.has(machine));
      const text = `Spec: ${project.name} ${name} 0 works`;
      const line = `cd ${tempDir()} && agentq queue enqueue week "${text}" --id ${name}`;
      const { status } = await command(line, 64);
      assert.equal(status !== 0, isAmbiguous, line);
      if (!isAmbiguous) project.byHand.push({ name, machine });
    },
    async cancel(item = some((one) => ["waiting", "failed"].includes(jobOf(one)?.state))) {
      if (!item) return;
      await command(`agentq queue cancel week ${item.id}`);
      item.out.set(machine, "cancelled");
      project.jobs = project.jobs.filter(({ id }) => id !== item.id);
    },
    async revert(item = some((one) => jobOf(one)?.outcome === "landed")) {
      if (!item || linesOf(project, item).length !== 1) return;
      if (random() < 0.5) {
        await command(`agentq revert --key ${item.id} --branch ${project.branch}`);
      } else {
        const last = ["log", "-1", "--no-merges", "--format=%H", "--", item.name];
        byGit((dir) => void git(dir, "revert", "--no-edit", git(dir, ...last)));
      }
      item.out.set(0, "reverted").set(1, "reverted");
      project.jobs = project.jobs.filter(({ id }) => id !== item.id);
    },
    async prune() {
      if (project.jobs.length > 0) await command("agentq queue failed prune week");
      project.jobs = project.jobs.filter(({ failed }) => failed === null);
    },
    async obey() {
      for (const job of project.jobs.filter(({ command }) => command !== null && random() < 0.7)) {
        await command(job.command);
        const item = project.items.find(({ id }) => id === job.id);
        if (job.command.includes(" retry ")) item?.out.clear();
      }
      project.jobs = [];
    },
  };

  async function runList() {
    project.usedOn.add(machine);
    write(join(project.list, ".."), "list", textOf(project.items));
    story.push(textOf(project.items));
    const before = project.items.map((item) => linesOf(project, item));
    const flags = `--branch ${project.branch} --repairs 0 --max-runs ${pick([1, 9, 9])} --json`;
    const line = `agentq run week --from ${project.list} ${flags} -- ${project.world.program}`;
    const { status, stdout } = await command(line, 1);
    const { jobs } = JSON.parse(stdout);
    project.jobs = jobs.filter(({ id, isSetAside }) => !isSetAside && !id.startsWith("extra"));
    project.byHand = project.byHand.filter((one) => {
      if (linesOf(project, one).length > 0) return false;
      assert.ok(one.machine !== machine || status === 1, `exit 0 without ${one.name}`);
      return true;
    });
    story.push(project.jobs.map(({ id, state, reason }) => `${id} ${state} ${reason}`).join("\n"));
    for (const [index, item] of project.items.entries()) {
      const lines = linesOf(project, item);
      assert.deepEqual(lines, [...new Set(lines)], `${item.name} has landed twice`);
      assert.ok(lines.every((one) => one.startsWith(project.name)), "it is another project's");
      if (item.isTicked || item.out.has(machine)) assert.deepEqual(lines, before[index], item.name);
      const isDone = item.habit === "needless" ||
        lines.includes(`${project.name} ${item.version}`) && item.out.get(machine) !== "reopened";
      assert.ok(status === 1 || item.isTicked || isDone, `exit 0 without ${item.name}`);
    }
    const ids = project.items.filter(({ isTicked }) => !isTicked).map(({ id }) => id);
    assert.deepEqual(project.jobs.map(({ id }) => id).sort(), ids.sort());
  }

  for (let evening = 0; evening < 7; evening++) {
    while (project.items.length < 3) add();
    await runList();
    for (
      const name of [
        pick(["cancel", "revert", "reopen", "obey", "obey"]),
        ...[1, 2].map(() => pick(Object.keys(days))),
      ]
    ) {
      story.push(name);
      await days[name]();
    }
  }
}

for (let count = 0; count < size(2, 60); count++) {
  const seed = (Number(process.env.AGENTQ_TEST_SEED) || 1) + count;
  scenario(`a list is edited and run for a week (${count})`, async () => {
    const story: string[] = [];
    await play(seed, story).catch((error) => {
      throw new Error(`seed ${seed}: ${error.message}\n${story.join("\n")}`, { cause: error });
    });
  });
}
