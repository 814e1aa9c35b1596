/** Nights that each have a review branch of their own. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { runJson } from "../harness/agent.ts";
import { withServer } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const DAY_MS = 24 * 3600_000;

/** Runs the queue on a new branch, which begins at main. */
function runOn(world, day: string, status = 0, ...flags: string[]) {
  const branch = `feat/${day}`;
  git(world.origin.dir, "branch", branch, "main");
  return world.run(status, "--branch", branch, ...flags);
}

/** The paths two folders below `STATE/jobs`, such as `BRANCH/logs/NAME`, or else one below. */
function stored({ ada }, pattern: RegExp): string[] {
  const root = join(ada.state, "jobs");
  const below = (folder) =>
    fs.statSync(folder).isDirectory() ? fs.readdirSync(folder).map((one) => join(folder, one)) : [];
  const folders = below(root).flatMap(below);
  return [...folders, ...folders.flatMap(below)].filter((path) => pattern.test(path));
}

function age(world, days: number): void {
  const then = new Date(Date.now() - days * DAY_MS);
  for (const path of stored(world, /\/records\/.*\.json$/)) {
    const record = JSON.parse(fs.readFileSync(path, "utf8"));
    for (const event of record.events) event.at -= days * DAY_MS;
    fs.writeFileSync(path, JSON.stringify(record));
  }
  for (const path of stored(world, /\/logs\/|packed-refs$/)) fs.utimesSync(path, then, then);
}

const ASKING = "echo half > server; echo 'Which port?' > .agentq-blocked";

scenario("all branches share one cache, and a branch's own goes once it is idle", async () => {
  const world = await night("touch $id");
  await withServer(world.origin, async (url) => {
    git(world.ada.dir, "remote", "set-url", "origin", url);
    await world.follow("agentq queue create night");
    await world.enqueue("a");
    await runOn(world, "monday");
    const monday = join(dirname(stored(world, /\/records$/)[0]), "cache");
    const caches = () => stored(world, /\/cache$/).map((path) => fs.realpathSync(path));
    const [shared] = caches();
    await world.enqueue("b");
    await runOn(world, "tuesday");
    assert.deepEqual(caches(), [shared]);

    fs.cpSync(shared, monday, { recursive: true });
    await world.run();
    assert.equal(new Set(caches()).size, 2);
    age(world, 2);
    await world.run();
    assert.deepEqual(caches(), [shared]);
    assert.deepEqual(stored(world, /cache-/), []);
  });
});

scenario("another branch's clone goes after a week, and its patch with the question", async () => {
  const world = await night(ASKING);
  await world.enqueue("a");
  await runOn(world, "monday", 1);
  await world.run();
  assert.equal(world.clones().length, 1);
  for (let week = 0; week < 2; week++) {
    age(world, 8);
    await world.run();
  }
  assert.deepEqual([world.clones(), stored(world, /\.log$/)], [[], []]);
  assert.match(fs.readFileSync(stored(world, /\.patch$/)[0], "utf8"), /^\+half$/m);
  await runJson(world.ada, ["queue", "failed", "prune", "night", "a"]);
  await world.run();
  assert.deepEqual(stored(world, /\/(logs|records)\/./), []);
});

scenario("a paused job of another branch keeps its clone until it is cancelled", async () => {
  const world = await night("echo half > server; exit 75");
  await world.enqueue("a");
  await runOn(world, "monday", 1, "--max-runs", "1");
  age(world, 8);
  await runJson(world.ada, ["queue", "create", "day"]);
  assert.equal((await world.follow("agentq run day --until-empty -- /bin/true")).status, 0);
  assert.equal(world.clones().length, 1);
  await runJson(world.ada, ["queue", "cancel", "night", "a"]);
  await world.run();
  age(world, 8);
  await world.run();
  assert.deepEqual(world.clones(), []);
});

const retry = ({ ada }, id: string) =>
  runJson(ada, ["queue", "failed", "retry", "night", id, "--note", "The second"]);

/** After an answer, the agent applies its patch and finishes. */
const answering = (first: string) =>
  `PATH=$PATH:/usr/bin; case $id:$prompt in
    other*) touch $id ;;
    *"The second"*) echo "$prompt" > $MARKS/prompt; reuse; rm -f broken; touch answered ;;
    *) ${first} ;;
  esac`;

const filesOn = ({ origin }, day: string): string[] =>
  git(origin.dir, "ls-tree", "-r", "--name-only", `feat/${day}`).split("\n");

const WITH_OWN_WORK = ["agentq.json", "answered", "list", "server"];

for (const days of [0, 8]) {
  scenario(`an answer after ${days} days finds the job's edits and its question`, async () => {
    // It pulls a commit that has reached the branch meanwhile.
    const world = await night(answering(`touch pulled; git add pulled; git commit -qm Pulled
      git push -q $(git config remote.origin.url) HEAD; git fetch -q; ${ASKING}`));
    for (const id of ["other", "serve"]) await world.enqueue(id);
    await runOn(world, "monday", 1);
    assert.deepEqual(filesOn(world, "monday"), ["agentq.json", "list", "other", "pulled"]);
    age(world, days);
    await world.run();
    await retry(world, "serve");
    const { serve } = await runOn(world, "tuesday");
    assert.deepEqual(filesOn(world, "tuesday"), WITH_OWN_WORK);
    assert.match(fs.readFileSync(join(world.marks, "prompt"), "utf8"), /Which port\?/);
    assert.deepEqual([serve.runs, serve.branch, world.clones()], [2, "feat/tuesday", []]);
  });

  scenario(`a job that was refused ${days} days ago leaves its task behind`, async () => {
    const world = await night(answering("touch server broken"));
    for (const id of ["other", "serve"]) await world.enqueue(id);
    const { serve: { task } } = await runOn(world, "monday", 1, "--repairs", "0");
    age(world, days);
    // On the new branch, another task gets the old task's number.
    for (const id of ["other-1", "other-2"]) await world.enqueue(id);
    const jobs = await runOn(world, "tuesday");
    assert.equal(jobs["other-2"].task, task);
    await retry(world, "serve");
    const { serve } = await world.run(0, "--branch", "feat/tuesday");
    assert.notEqual(serve.task, task);
    const files = filesOn(world, "tuesday").filter((path) => !path.startsWith("other-"));
    assert.deepEqual(files, WITH_OWN_WORK);
  });
}

scenario("a job keeps its edits and its task when the origin's URL is respelled", async () => {
  const world = await night(
    `case $id:$prompt in
      *"The second"*) test -e $id || reuse; rm -f broken ;;
      refused:*) touch $id broken ;;
      *) touch $id; echo 'Which port?' > .agentq-blocked ;;
    esac`,
    { env: { AGENTQ_BACKEND: `sqlite:${join(tempDir(), "jobs.db")}` } },
  );
  await withServer(world.origin, async (url) => {
    git(world.ada.dir, "remote", "set-url", "origin", url);
    for (const id of ["asking", "refused"]) await world.enqueue(id);
    const before = await world.run(1, "--repairs", "0");
    git(world.ada.dir, "remote", "set-url", "origin", `${url}/`);
    for (const id of ["asking", "refused"]) await retry(world, id);
    const { asking, refused } = await world.run();
    assert.deepEqual([asking.runs, refused.runs, refused.task], [2, 2, before.refused.task]);
    assert.deepEqual(world.files(), ["agentq.json", "asking", "list", "refused"]);
  });
});
