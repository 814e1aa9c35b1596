/** A new folder cannot turn a target of make off. */
import assert from "node:assert/strict";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const PLAIN = "test:\n\ttrue\n";

/** The check, the files, the path that the task adds, and whether that turns the check off. */
const ROWS = [
  ["make -s test", { Makefile: PLAIN }, "test/data", true],
  ["make", { Makefile: `.PHONY: all\nall: test\n${PLAIN}` }, "test", true],
  ["sh ci", { "ci": "cd lib; make test", "lib/Makefile": PLAIN }, "lib/test/data", true],
  ["make test", { Makefile: `NAMES = test\n.PHONY: $(NAMES)\n${PLAIN}` }, "test/data", false],
  ["make test", { Makefile: `${PLAIN}docs:\n\ttrue\n` }, "docs/index.md", false],
  ["make table", { Makefile: "table:\n\techo 1 >$@\n" }, "table", false],
  ["make", { Makefile: "all: vendor\nvendor:\n\tmkdir -p vendor\n" }, "vendor/lib", false],
  ["make", { Makefile: "all: | bin\nbin:\n\ttrue\n" }, "bin/tool", false],
];

for (const [check, files, added, isOff] of ROWS) {
  scenario(`${added} beside "${check}" is ${isOff ? "refused" : "fine"}`, async () => {
    const config = JSON.stringify({ verify: [check] });
    const origin = makeOrigin({ files: { ...files, "agentq.json": config } });
    const agent = makeAgent(origin, { env: { PATH: "/usr/bin:/bin", LC_ALL: "C" } });
    agentCommit(agent, { [added]: "1\n" });
    const { report } = await runJson(agent, ["submit"], isOff ? 1 : 0);
    if (!isOff) return;
    assert.match(report, /"\.PHONY: test"/);
    const makefile = Object.keys(files).at(-1);
    agentCommit(agent, { [makefile]: `${files[makefile]}.PHONY: test\n` });
    await runJson(agent, ["submit"]);
  });
}
