/** A check that rewrites a tracked file has not tested what lands. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { git, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const warning = (files) =>
  `the checks changed tracked files, and such changes do not land: ${files}`;

function project(check, files = {}, more = {}) {
  const settings = JSON.stringify(
    initialSettings({ verify: [{ run: check }], ...more }, null, false),
  );
  const origin = makeOrigin({
    files: { "agentq.json": settings, schema: "a\n", "client.gen": "a\n", ...files },
  });
  return makeAgent(origin, { env: WITH_GIT });
}

scenario("try, a landing on its pass and init --try name the rewritten file", async () => {
  const agent = project("cat schema >client.gen && test ! -e bad");
  agentCommit(agent, { schema: "b\n" });
  assert.ok((await run(agent, ["try"])).stderr.includes(warning("client.gen")));
  const landed = await runJson(agent, ["submit"]);
  assert.match(landed.report, /reused the pass/);
  assert.equal(landed.warnings.length, 1);
  assert.ok(landed.warnings[0].startsWith(`${warning("client.gen")}. This task needs no action.`));
  assert.match(landed.warnings[0], /"compare": true.*"regenerate"/);

  const trial = await runJson(agent, ["init", "--try"]);
  assert.match(trial.warnings.join(), /"paths": \["\/client.gen"\], .*"compare": true/);
  assert.doesNotMatch(trial.warnings.join(), /needs no action/);
});

scenario("a refusal names the rewritten file and its generator", async () => {
  const agent = project("cat schema >client.gen && test ! -e bad", {}, {
    regenerate: [{ paths: ["/client.gen"], run: "make client" }],
  });
  agentCommit(agent, { schema: "b\n" });
  agentCommit(agent, { bad: "\n" });
  const { report } = await runJson(agent, ["submit"], 1);
  assert.ok(report.includes(warning("client.gen")) && report.includes("`make client`"), report);
  assert.doesNotMatch(report, /needs no action/);
});

scenario(
  "changes that the check commits count, but equal content and filtered files do not",
  async () => {
    const agent = project(
      "rm schema && echo b >é && echo a >client.gen && touch x.bat new && echo big >model.bin && git commit -qam Check",
      {
        ".gitattributes": "*.bat eol=crlf\n*.bin filter=big\n",
        "x.bat": "a\n",
        "model.bin": "pointer\n",
        "é": "a\n",
      },
    );
    agentCommit(agent, { note: "\n" });
    await runJson(agent, ["submit"]);
    assert.ok((await run(agent, ["show", "0"])).stdout.includes(`${warning("schema, é")}. `));
  },
);

scenario("without git, a stale file is blamed on its task or on the branch", async () => {
  // A second run would find its stamp, and pass.
  const generate = "stamp=target/$AGENTQ_TIP$(cat schema); [ -e $stamp ] && exit; " +
    "mkdir -p target && touch target/CACHEDIR.TAG; cat schema >client.gen; [ $(cat schema) != b ] || touch $stamp";
  const regenerate = [{ paths: ["/client.gen"], run: "make client", compare: true }];
  const settings = initialSettings({ verify: [generate], regenerate }, null, false);
  const origin = makeOrigin({
    files: {
      "agentq.json": JSON.stringify(settings),
      ".gitignore": "target\n",
      schema: "a\n",
      "client.gen": "a\n",
    },
  });
  const agent = makeAgent(origin);
  agentCommit(agent, { schema: "b\n" });
  const refused = await runJson(agent, ["submit"], 1);
  assert.equal(refused.blame, "ticket");
  assert.match(refused.report, /out of date: client.gen. Run `make client`/);
  await runJson(agent, ["reopen", "0"]);
  write(agent.dir, "client.gen", "b\n");
  assert.deepEqual((await runJson(agent, ["submit"])).warnings ?? [], []);

  pushOutside(origin, { schema: "c\n" });
  agentCommit(agent, { note: "\n" });
  assert.equal((await runJson(agent, ["submit"], 1)).blame, "branch");
});

scenario("only the machine of a failed run has its files, and says where", async () => {
  const settings = initialSettings(
    { verify: ["echo shot >$(echo page).png; exit 1"] },
    null,
    false,
  );
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  agentCommit(agent, { "agentq.json": JSON.stringify({ ...settings, retries: 0 }) });
  const { keptFiles: { folder } } = await runJson(agent, ["submit"], 1);
  assert.equal(fs.readFileSync(join(folder, "page.png"), "utf8"), "shot\n");
  assert.ok((await run(agent, ["show", "0"])).stdout.includes(folder));
  assert.equal((await runJson(makeAgent(origin), ["show", "0"])).result.keptFiles, undefined);
  assert.doesNotMatch(git(origin.dir, "log", "--all", "-p"), /page\.png|\.files/);
});
