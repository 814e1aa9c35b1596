/** A new folder cannot turn a target of make off. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isTurnedOff } from "../../../src/landing/checks/runs/skipped-targets.ts";
import { tempDir, write } from "../../helpers/git.ts";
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
  ["make it", { "it.sh": "", "Makefile": "lint it:\n\tsh ./$@.sh\n" }, "it/data", true],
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

test("$@ counts only where the recipe writes to it", () => {
  const folder = tempDir();
  function isOff(recipe) {
    write(folder, "Makefile", `unit:\n\t${recipe}\n`);
    return isTurnedOff(folder, { folder: "", name: "unit" });
  }
  // deno-fmt-ignore
  const passesOn = [
    "pytest $@", "npm run $@", "$(MAKE) -C $@", "run >$@.log", '@echo "==> $@"; run', "cp -r $@ /tmp",
    "pip install -e $@", "mkdir -p logs && run $@",
  ];
  // deno-fmt-ignore
  const writes = [
    "cc -o $@ a.c", 'echo "a" >> "$@"', "gen --output=$@", "gen >$@.tmp && mv $@.tmp $@", "@cp a $@",
    "mkdir -p $@/html", "python3 -m venv $@", "gen | tee $@", "ln -s a $@; run", "touch ./$(@)",
  ];
  assert.deepEqual([...passesOn, ...writes].filter(isOff), passesOn);
});
