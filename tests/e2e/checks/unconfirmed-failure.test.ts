/** What agents see between the first failure of a check and the ticket's result. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { serveCounted } from "../harness/counted.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

const FAILURE = "not ok 7 - totals";

function originWith(check: string) {
  const settings = initialSettings({ verify: [{ run: "sh check.sh" }] }, null, false);
  return makeOrigin({ files: { "agentq.json": JSON.stringify(settings), "check.sh": check } });
}

scenario(
  "wait and status show a first failure on every machine, and a flake still lands",
  async () => {
    const marks = tempDir();
    const origin = originWith(`cd ${marks}
    test -e failed || { touch failed; echo '${FAILURE}'; exit 1; }
    touch confirming; until test -e go; do sleep 0.1; done`);
    const server = await serveCounted(origin, "http");
    const env = { AGENTQ_PROGRESS: "", AGENTQ_LEASE_TTL: "60", AGENTQ_POLL: "1" };
    const [ada, ben] = [0, 1].map(() => makeAgent({ ...origin, url: server.url }, { env }));
    agentCommit(ada, { a: "1\n" });
    const submit = start(ada, ["submit", "--json"]);
    try {
      await until("the second run", () => existsSync(`${marks}/confirming`));
      const [failure] = await until(
        "the posted failure",
        async () => (await runJson(ben, ["status"])).unconfirmedFailures,
      );
      const output = [FAILURE, "a required check in agentq.json exited 1: sh check.sh"];
      assert.deepEqual(failure, {
        first: 0,
        last: 0,
        tasks: [0],
        machine: failure.machine,
        report: output.join("\n"),
      });
      const host = failure.machine.replace(/-\w{8}$/, "");
      const heading =
        `unconfirmed failure of task 0 on ${host} (it may still land; act only if your change is the cause)`;
      assert.ok((await run(ada, ["status"])).stdout.includes([heading, ...output].join("\n  ")));
      await until("the failure in a wait that times out", async () => {
        const { status, stdout } = await run(ben, ["wait", "0", "--wait-timeout", "2"]);
        assert.equal(status, 3);
        return stdout.includes([heading, ...output].join("\n    "));
      });
      await until("the notice", () => submit.stderr().includes(`${heading}: ${FAILURE}\n`));
    } finally {
      write(marks, "go", "");
      await submit.done;
      await server.stop();
    }
    const { outcome, unconfirmedFailure } = JSON.parse((await submit.done).stdout);
    assert.deepEqual([outcome, unconfirmedFailure], ["landed", undefined]);
  },
);

scenario("--progress on a terminal shows the tasks of a run before each line", async () => {
  const origin = originWith(`echo building; test ! -e bad || { echo '${FAILURE}'; exit 1; }`);
  const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
  agentCommit(ada, { bad: "1\n" });
  await runJson(ada, ["submit", "--no-wait"]);
  agentCommit(ben, { good: "1\n" });
  const wrapper = ["sh", "-c", 'exec /usr/bin/script -qec "$*" /dev/null', "sh"];
  const { status, stdout } = await run(ben, ["submit", "--progress"], { wrapper });
  assert.equal(status, 0, stdout);
  const lines = stdout.split("\r\n").map((line) => line.split("\x1b[K").at(-1));
  assert.ok(
    lines.includes(`[task 0] ${FAILURE}`) && lines.includes("[task 1] building"),
    stdout,
  );
  assert.ok(!lines.includes(FAILURE) && !lines.includes("building"), stdout);
});
