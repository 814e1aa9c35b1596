/** A check that rewrites a tracked file has not tested what lands. */
import assert from "node:assert/strict";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const warning = (files) =>
  `the checks changed tracked files, and such changes do not land: ${files}`;

function project(check, files = {}) {
  const settings = JSON.stringify(initialSettings({ verify: [{ run: check }] }, null, false));
  const origin = makeOrigin({
    files: { "agentq.json": settings, schema: "a\n", "client.gen": "a\n", ...files },
  });
  return makeAgent(origin, { env: WITH_GIT });
}

scenario("try, a landing on its pass and a refusal name the rewritten file", async () => {
  const agent = project("cat schema >client.gen && test ! -e bad");
  agentCommit(agent, { schema: "b\n" });
  assert.ok((await run(agent, ["try"])).stderr.includes(warning("client.gen")));
  const landed = await runJson(agent, ["submit"]);
  assert.match(landed.report, /reused the pass/);
  assert.deepEqual(landed.warnings, [warning("client.gen")]);
  agentCommit(agent, { bad: "\n" });
  assert.ok((await runJson(agent, ["submit"], 1)).report.includes(warning("client.gen")));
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
    assert.ok((await run(agent, ["show", "0"])).stdout.includes(`${warning("schema, é")}\n`));
  },
);
