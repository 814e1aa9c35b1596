/** The manual's commands for Deno work outside the checkout. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { write } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";

const root = resolve(import.meta.dirname, "../../..");

scenario(
  "Deno lands through the command and through the library",
  () =>
    withWorld(async ({ ada, titles }) => {
      const page = readFileSync(join(root, "docs/guides/other-installations.md"), "utf8");
      const [cli, library] = page.match(/^deno run .*/gm);
      const shell = `CHECKOUT='${root}'; PATH=$CHECKOUT/node_modules/deno:$PATH
      export DENO_NO_UPDATE_CHECK=1 AGENTQ_LEASE_TTL=60`;
      await ada(`${shell}; save Command a; ${cli}`);
      write(
        ada.home,
        "program.ts",
        `import { openClient } from "${root}/mod.ts";
      const client = await openClient({ repo: "${ada.dir}" });
      await client.submit({ message: "Library" });
      await client.close();`,
      );
      await ada(`${shell}; echo b > b; cd; ${library}`);
      assert.deepEqual(titles(), ["Command", "Library"]);
    }),
);
