/** What listing the open tasks costs on a queue that is longer than the ledger's window. */
import assert from "node:assert/strict";
import { makeLongQueue } from "../../../bench/fixtures/long-queue.ts";
import { serveDistantly } from "../../../bench/lib/distant-origin.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";

scenario(
  "status reads the window once, in a few requests, and says where it ends",
  () =>
    withWorld(async ({ ada }) => {
      const origin = tempDir();
      makeLongQueue(origin, 1203, 1200);
      git(origin, "config", "uploadpack.allowFilter", "true");
      const { url, counts, close } = await serveDistantly(origin, { readMs: 0, pushMs: 0 });
      try {
        for (const limit of [8, 3]) {
          counts.reads = 0;
          const { open, openFrom } = await ada.json(`status --remote ${url}`);
          assert.deepEqual([open.map(({ number }) => number), openFrom], [[1200, 1201, 1202], 200]);
          assert.ok(counts.reads <= limit, `It made ${counts.reads} requests.`);
        }
      } finally {
        close();
      }
    }),
);
