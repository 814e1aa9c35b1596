/** A job's clone has its dependencies before the agent starts. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { write } from "../../helpers/git.ts";
import { scenario, until } from "../harness/scenario.ts";
import { night } from "./world.ts";

const withSetup = (run: string) => ({
  settings: { setup: { run, inputs: ["list"] }, cache: ["node_modules"] },
});

scenario("each agent and the caller's hook find whole packages, which do not land", async () => {
  const world = await night(
    "grep -q exit node_modules/lint || exit 65; touch $id; echo 'echo $0 >>$MARKS/linted' >node_modules/lint",
    withSetup("mkdir -p node_modules; echo exit >node_modules/lint"),
  );
  write(world.ada.dir, ".git/hooks/pre-commit", "#!/bin/sh\n. node_modules/lint\n");
  fs.chmodSync(join(world.ada.dir, ".git/hooks/pre-commit"), 0o755);
  for (const id of ["a", "b"]) await world.enqueue(id);
  await world.run();
  assert.deepEqual(world.files(), ["a", "agentq.json", "b", "list"]);
  assert.equal(fs.readFileSync(join(world.marks, "linted"), "utf8").match(/pre-commit/g).length, 2);
});

scenario("an install's unignored files stay out of a job, and its packages stay", async () => {
  const world = await night(
    `test -e node_modules/a || exit 65
    echo own > many/own`,
    withSetup("mkdir -p node_modules many/empty; touch node_modules/a stamp many/1"),
  );
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "list", "many/own"]);
});

scenario("a job's file lands in a cache that is not ignored", async () => {
  const world = await night("mkdir -p vendor; touch vendor/own own", {
    settings: {
      setup: { run: "mkdir -p vendor; touch vendor/installed", inputs: ["list"] },
      cache: ["vendor"],
    },
  });
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "list", "own", "vendor/own"]);
});

scenario("no install runs over the edits of a job that goes on", async () => {
  const world = await night(
    `if once paused; then rm list; echo own > conf; exit 75; fi
    case $text in *"No ignore rule covers conf"*) PATH=/usr/bin git add conf ;; esac`,
    withSetup("test -e list || echo new > list; echo default > conf"),
  );
  await world.enqueue("a");
  await world.run();
  assert.deepEqual([world.files(), world.show("conf")], [["agentq.json", "conf"], "own"]);
});

scenario("a job can repair a broken install, and is told of it", async () => {
  const world = await night(
    `case $prompt in *"could not be installed"*"no such package"*) echo 1 >list ;; esac`,
    withSetup("grep -q 1 list || { echo no such package; touch debris; exit 1; }"),
  );
  await world.enqueue("a");
  await world.run(0, "--max-attempts", "1");
  assert.deepEqual([world.runs(), world.files()], [["a job"], ["agentq.json", "list"]]);
});

scenario("a stop during the install uses no attempt", async () => {
  const world = await night(
    "touch $id",
    withSetup("if mkdir $MARKS/installing; then sleep 60; fi"),
  );
  await world.enqueue("a");
  const first = world.startRun("--max-attempts", "1");
  await until("the install has begun", () => fs.existsSync(join(world.marks, "installing")));
  first.kill("SIGTERM");
  await first.done;
  assert.deepEqual(world.runs(), []);
  await world.run(0, "--max-attempts", "1");
  assert.deepEqual(world.files(), ["a", "agentq.json", "list"]);
});
