/** Checks that fail through no fault of the ticket, with the settings that `init` writes, over HTTP. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { runJson } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { tempDir, write } from "../helpers/git.ts";
import { http } from "./origins.ts";
import { make } from "./projects.ts";
import { withTeam } from "./team.ts";

/** A test that fails once after `flake` was created, and for as long as `expired` exists. */
const unreliableTest = (marks: string) =>
  `#include <assert.h>
#include <unistd.h>
__attribute__((constructor)) static void test_unreliable(void) {
  assert(unlink("${join(marks, "flake")}") != 0);
  assert(access("${join(marks, "expired")}", F_OK) != 0);
}
`;

scenario(
  "a flaky failure lands, and a branch that breaks by itself is reported and repaired",
  () =>
    withTeam({ project: make, origin: http, layout: "clones" }, async (team) => {
      const [ada, ben, cy] = team.agents;
      const marks = tempDir();
      write(ada.dir, "test_unreliable.c", unreliableTest(marks));
      await ada.land("Add an unreliable test");

      write(marks, "flake", "");
      ben.addTest("good");
      assert.match((await ben.land("Add a good test")).text, /flaky check/);
      assert.deepEqual((await runJson(cy, ["stats"])).flaky.map(({ count }) => count), [1]);

      write(marks, "expired", "");
      ben.addTest("first_victim");
      await ben.fail("Add a test to a broken branch");
      cy.addTest("second_victim");
      const { ticket } = await cy.fail("Add another test to a broken branch");
      assert.equal((await runJson(ada, ["status"])).branchFailure.ticket, ticket);

      write(ada.dir, "test_unreliable.c", "typedef int repaired;\n");
      await ada.land("Repair the test");
      assert.ok(!(await runJson(ada, ["status"])).branchFailure);
      await team.testFreshClone();
    }),
);
