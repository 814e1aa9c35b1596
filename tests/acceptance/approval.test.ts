/** Approval from another machine, with the settings that `init` writes, over HTTP. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { run, runJson } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git, write } from "../helpers/git.ts";
import { http } from "./origins.ts";
import { make } from "./projects.ts";
import { withTeam } from "./team.ts";

scenario(
  "the owner approves one change and declines another, and each agent's wait sees it",
  () =>
    withTeam({ project: make, origin: http, layout: "clones" }, async (team) => {
      const [owner, ben, cy] = team.agents;
      const settings = readFileSync(join(owner.dir, "agentq.json"), "utf8");
      write(owner.dir, "agentq.json", settings.replace("{", '{\n  "review": ["/db"],'));
      await owner.land("Review migrations");

      write(ben.dir, "db/add.sql", "add column\n");
      write(cy.dir, "db/drop.sql", "drop table\n");
      const held = await runJson(ben, ["submit", "-m", "Add a column"], 1);
      assert.deepEqual(
        [held.ticket, held.reason, held.files, held.command, held.machine],
        [2, "needs approval", ["db/add.sql"], "agentq start", undefined],
      );
      const { text } = await cy.fail("Drop a table");
      assert.deepEqual(text.match(/agentq [a-z].*/g), ["agentq start"]);
      const pending = await runJson(ben, ["wait", "2", "--wait-timeout", "0"], 3);
      assert.equal(pending.report, "waiting for a person's approval");
      const waits = Promise.all([runJson(ben, ["wait", "2"]), runJson(cy, ["wait", "3"], 1)]);

      owner.addTest("unrelated");
      await owner.land("Go on meanwhile");
      const asked = await run(owner, ["approve", "2"]);
      assert.equal(asked.status, 2);
      assert.deepEqual(asked.stdout.match(/^\+.*/gm), ["+++ b/db/add.sql", "+add column"]);
      const env = { GIT_COMMITTER_NAME: "Olga", GIT_COMMITTER_EMAIL: "olga@example.com" };
      await runJson(owner, ["approve", "2", "--yes", "--no-wait"], 0, { env });
      await runJson(owner, ["cancel", "3", "--reason", "We still need it"], 0, { env });

      const [landed, declined] = await waits;
      const olga = "Olga <olga@example.com>";
      assert.deepEqual([landed.ticket, landed.candidate, landed.approvedBy], [
        5,
        held.candidate,
        olga,
      ]);
      assert.equal(landed.verified, landed.landed);
      assert.equal(declined.report.split("\n")[0], `${olga} declined ticket 3: We still need it`);
      assert.equal((await run(owner, ["log", "--open"])).stdout, "");
      const clone = await team.testFreshClone();
      assert.deepEqual(readdirSync(join(clone, "db")), ["add.sql"]);
      const format = "--format=%s: %(trailers:key=Agentq-Approved-By,valueonly)";
      assert.equal(git(clone, "log", "-1", format).trim(), `Add a column: ${olga}`);

      write(ben.dir, "db/add.sql", "add column\nadd index\n");
      assert.equal(
        (await runJson(ben, ["submit", "-m", "Add an index"], 1)).reason,
        "needs approval",
      );
      const { stdout } = await run(owner, ["approve", "6"]);
      assert.deepEqual(stdout.match(/^\+.*/gm), ["+++ b/db/add.sql", "+add index"]);
    }),
);
