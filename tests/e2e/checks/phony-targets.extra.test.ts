/** A new folder cannot turn a target of make off. */
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const PLAIN = "test:\n\ttrue\n";

/** The check, the files, the path that the task adds, and whether that turns the check off. */
const ROWS = [
  ["make test && seq 50000", { Makefile: PLAIN }, "test/data", true],
  ["sh ci", { "ci": "cd lib; make test", "lib/Makefile": PLAIN }, "lib/test/data", true],
  ["make unit", { Makefile: "unit:\n\t@echo Running unit, $@\n" }, "unit/data", true],
  ["make test", { Makefile: ".PHONY: test\ntest: gen\n\ttrue\ngen:\n\tsh a\n" }, "gen/a", false],
  ["make test", { Makefile: ".PHONY: test\ntest:\n\t$(MAKE) -C test\n" }, "test/Makefile", false],
  ["make table", { Makefile: "table:\n\techo 1 >$@\n" }, "table", false],
  ["make vendor", { Makefile: "vendor:\n\tgo mod vendor\n" }, "vendor/lib", false],
];

for (const [check, files, added, isOff] of ROWS) {
  scenario(`${added} beside "${check}" is ${isOff ? "refused" : "fine"}`, async () => {
    const config = JSON.stringify({ verify: [check] });
    const origin = makeOrigin({ files: { ...files, "agentq.json": config } });
    const agent = makeAgent(origin, { env: { PATH: "/usr/bin:/bin", LC_ALL: "C" } });
    agentCommit(agent, { [added]: "all:\n" });
    const { report } = await runJson(agent, ["submit"], isOff ? 1 : 0);
    if (!isOff) return;
    const line = /"(\.PHONY: \w+)"/.exec(report)[1];
    const makefile = Object.keys(files).at(-1);
    agentCommit(agent, { [makefile]: `${files[makefile]}${line}\n` });
    await runJson(agent, ["submit"]);
  });
}
