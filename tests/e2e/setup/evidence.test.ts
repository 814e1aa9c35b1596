/** What the owner of a project sees of new checks. */
import assert from "node:assert/strict";
import { write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { addSettings, C_PROJECT, read, served } from "./project.ts";

const TRY = ["init", "--try"];
const withoutTimes = (text) => text.replace(/ +[\d.]+s /g, " TIME ");

scenario("a trial shows the end of every check, without secrets or control codes", async () => {
  const { agent } = await served(C_PROJECT);
  await runJson(agent, ["init"]);
  write(agent.dir, "long.sh", "for i in 1 2 3 4 5 6 7 8 9; do echo $i; echo; done");
  write(agent.dir, "odd.sh", String.raw`printf '1%%\r\033[32mok\033[0m \007 %s' "$API_TOKEN"`);
  addSettings(agent, {
    setup: { run: "echo installed" },
    verify: ["echo wrong && false", "sh long.sh", "sh odd.sh"].map((run) => ({ run })),
  });
  const env = { API_TOKEN: "q7Zr41madeUp" };
  const { status, stdout } = await run(agent, TRY, { env });
  assert.equal(status, 1);
  assert.equal(
    withoutTimes(/^passed[^]*checkout\.\n/m.exec(stdout)[0]),
    `passed TIME  setup: echo installed
failed TIME  echo wrong && false
    wrong
passed TIME  sh long.sh
${[2, 3, 4, 5, 6, 7, 8, 9].map((line) => `    ${line}`).join("\n")}
passed TIME  sh odd.sh
    ok \\x07 …
The checks fail in a clean checkout.
`,
  );
  const { trial } = await runJson(agent, TRY, 1, { env });
  assert.doesNotMatch(JSON.stringify(trial), /q7Zr/);
  assert.match(trial.report, /^installed\nwrong\na required check .* exited 1: echo wrong/);
});

scenario("a detected check is tried command by command, and the advice works", async () => {
  const steps = ["sh generate.sh", "make lint", "make test"].map((run) => ({ run }));
  const { agent } = await served({
    ...C_PROJECT,
    Makefile: `${C_PROJECT.Makefile}lint:\n\t@cc -fsyntax-only made.c\n`,
    "generate.sh": "echo 'int made;' > made.c\n",
    ".github/workflows/ci.yml": JSON.stringify({
      on: "pull_request",
      jobs: { all: { "runs-on": "ubuntu-latest", steps } },
    }),
  });
  const outcomes = ({ steps }) => steps.map(({ outcome, command }) => `${outcome} ${command}`);
  write(agent.dir, "main.c", "int main(void) { return 1; }\n");
  const { trial } = await runJson(agent, TRY, 1);
  assert.deepEqual(outcomes(trial), ["failed make lint", "failed make test"]);
  const offers = trial.advice.flatMap((line) => /^If `(.*)`.* remove/.exec(line)?.[1] ?? []);
  assert.deepEqual(offers, ["make lint"]);

  write(agent.dir, "main.c", C_PROJECT["main.c"]);
  const [, command, missing] = /^Before `(.*)`, your CI runs `(.*)`/.exec(trial.advice[0]);
  const settings = read(agent, "agentq.json");
  for (const replacement of ["", `${missing} && ${command} && `]) {
    write(agent.dir, "agentq.json", settings.replace(`${command} && `, replacement));
    const edited = await runJson(agent, TRY);
    assert.deepEqual(outcomes(edited.trial), [`passed ${replacement}make test`]);
  }
});
