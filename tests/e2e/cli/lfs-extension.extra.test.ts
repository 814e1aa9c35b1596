/** With `lfs.extension.*` a pointer names other bytes than the work tree has. */
import assert from "node:assert/strict";
import { utimesSync } from "node:fs";
import { join } from "node:path";
import { git, write } from "../../helpers/git.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { holds, lfsAgent, lfsOrigin } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";

scenario(
  "a file that an LFS extension transforms is uncommitted only when it was changed",
  async () => {
    const origin = lfsOrigin();
    const agent = lfsAgent(origin);
    for (
      const [key, value] of Object.entries({ clean: "tr a b", smudge: "tr b a", priority: "0" })
    ) {
      git(agent.dir, "config", `lfs.extension.x.${key}`, value);
    }
    agentCommit(agent, { "x.bin": "aaaa\n" });
    write(agent.dir, "x.bin", "bbbb\n");
    assert.equal((await runJson(agent, ["submit"], 2)).error.code, "work-tree-dirty");
    write(agent.dir, "x.bin", "aaaa\n");
    utimesSync(join(agent.dir, "x.bin"), 1, 1);
    await runJson(agent, ["submit"]);
    assert.ok(holds(origin, "bbbb\n"));
  },
);
