/** What the agent of one item is told of the others. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { write } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

scenario("a prompt marks the items that have landed", async () => {
  const world = await night('echo "$prompt" >> $MARKS/prompts; touch $id');
  write(world.marks, "plan.md", "- [ ] One\n- [ ] Two\n");
  await world.run(0, "--from", join(world.marks, "plan.md"));
  const marks = readFileSync(join(world.marks, "prompts"), "utf8").match(/\[.*\] \w+/g);
  assert.deepEqual(marks, ["[yours] one", "[to come] two", "[landed] one", "[yours] two"]);
});
