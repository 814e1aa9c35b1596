/** What a job's record says about its changes, and the approval of its revert. */
import assert from "node:assert/strict";
import { run } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const TOKEN = `ghp_${"a1B2c3D4e5F6".repeat(3)}`;

scenario("a rename is no deletion, and a token in a name is redacted", async () => {
  const world = await night(`case $id in
      a-move) mv list moved; cp moved twin; : > empty ;;
      b-merge) mv moved one; rm twin empty; : > blank ;;
      c-leak) echo x > ${TOKEN}.txt; echo 'Which port?' > .agentq-blocked ;;
    esac`);
  await world.enqueue("a-move");
  assert.deepEqual((await world.run())["a-move"].marks, []);
  await world.enqueue("b-merge");
  await world.enqueue("c-leak");
  const jobs = await world.run(1);
  assert.deepEqual(jobs["b-merge"].marks, [{ kind: "deleted", items: ["empty", "twin"] }]);
  assert.deepEqual(jobs["c-leak"].newFiles, ["….txt"]);
});

scenario("a file that was left out gets a mark, and bytecode gets none", async () => {
  const world = await night("mkdir __pycache__ é; touch app __pycache__/a.pyc; echo A=1 > é/.env");
  await world.enqueue("a");
  assert.deepEqual((await world.run()).a.marks, [{ kind: "left-out", items: ["é/.env"] }]);
  assert.deepEqual(world.files(), ["agentq.json", "app", "list"]);
});

scenario("approve --key finds the waiting revert, whose command revert prints", async () => {
  const world = await night("echo x > schema", { settings: { review: ["/schema"] } });
  await world.enqueue("job");
  await world.startRun().done;
  const approve = () => run(world.ada, ["approve", "--key", "job", "--yes"]);
  assert.equal((await approve()).status, 0);
  const { stderr } = await run(world.ada, ["revert", "--key", "job"]);
  const [command] = /agentq approve .*/.exec(stderr);
  assert.match((await world.follow(command)).stdout, /needs approval: schema/);
  assert.ok(world.files().includes("schema"));
  assert.equal((await approve()).status, 0);
  assert.ok(!world.files().includes("schema"));
});
