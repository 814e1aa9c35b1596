/** A job's task starts from the branch, and its agent resolves its conflicts with the branch. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as steps from "../feedback/library-steps.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

scenario("a job's repair shows only its own conflict in a file that merges by name", async () => {
  const world = await night(
    `case $round in
      job)
        touch $MARKS/$id; until test -e $MARKS/a -a -e $MARKS/b; do sleep 0.05; done
        ${steps.reword("'$id'")} ;;
      repair) cp lib.js $MARKS/shown; ${steps.resolveAs("a b")} ;;
    esac`,
    { settings: { mergeByName: true } },
  );
  pushOutside(world.origin, { "lib.js": steps.LIBRARY });
  for (const id of ["a", "b"]) await world.enqueue(id);
  await world.run(0, "--concurrency", "2");
  steps.assertOnlyMessageConflicts(readFileSync(join(world.marks, "shown"), "utf8"));
  assert.deepEqual(steps.outline(world.show("lib.js")), ["full a b"]);
});
