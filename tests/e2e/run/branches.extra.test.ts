/** Nights that each have a review branch of their own. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { git } from "../../helpers/git.ts";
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
    assert.deepEqual(caches(), [shared, shared]);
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
