/** An approval queues the commit again on the terms of its ticket. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { tempDir, write } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { withReview } from "./helpers.ts";

scenario(
  "an approved ticket must still pass its --verify-cmd",
  () =>
    withReview(async ({ ada, ben, files }) => {
      const marks = tempDir();
      await ada("save Migrate db/migration");
      const held = await ada.json(`submit --verify-cmd '! cat ${join(marks, "broken")}'`);
      assert.equal(held.reason, "needs approval");

      write(marks, "broken", "the migration fails\n");
      const result = await ben.json(`approve ${held.ticket} --yes`);
      assert.equal(result.outcome, "refused", JSON.stringify(result));
      assert.match(result.report, /the migration fails/);
      assert.ok(!files().includes("db/migration"));
    }),
);
