/** Checks that are marked `together` run side by side, and read like a run in order. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const together = (run, more = {}) => ({ run, together: true, ...more });

/** `settings` gets a shared folder, and a command that passes only while another check runs. */
function team(settings) {
  const shared = tempDir();
  const path = "PATH=$PATH:/usr/bin:/bin";
  const awaits = (name) =>
    `${path}; for i in $(seq 200); do test -e ${shared}/${name} && break; sleep 0.05; done; test -e ${shared}/${name}`;
  const meets = (own, other) => `echo "$TMPDIR" >${shared}/${own}; ${awaits(other)}`;
  const config = JSON.stringify(settings({ shared, meets, awaits, path }));
  const origin = makeOrigin({ files: { "agentq.json": config, ".gitignore": "built\n" } });
  const agent = makeAgent(origin);
  agentCommit(agent, { task: "1\n" });
  return { agent, read: (name) => readFileSync(join(shared, name), "utf8").trim(), shared };
}

scenario("neighbours overlap after the build, each with a folder of its own", async () => {
  const { agent, read } = team(({ meets }) => ({
    verify: [
      ": >built",
      together(`test -e built && ${meets("a", "b")} && test -d "$TMPDIR"`),
      together(`test -e built && ${meets("b", "a")} && test -d "$TMPDIR"`),
    ],
  }));
  await runJson(agent, ["submit"]);
  assert.notEqual(read("a"), read("b"));
  assert.deepEqual([existsSync(read("a")), existsSync(read("b"))], [false, false]);
});

scenario("the log and the verdict keep the order of the checks", async () => {
  const { agent } = team(({ shared, awaits }) => ({
    verify: [
      together(`${awaits("b")}; echo first-$((1+1)); exit 3`),
      together(`echo second-$((1+1)); : >${shared}/b; exit 4`),
    ],
  }));
  const { status, stdout, stderr } = await run(agent, ["try"]);
  assert.equal(status, 1);
  assert.match(stdout + stderr, /first-2/);
  assert.doesNotMatch(stdout + stderr, /second-2/);
});

scenario("a failure stops the later checks before its turn has come", async () => {
  const { agent } = team(({ shared, awaits, path }) => ({
    verify: [
      together(awaits("stopped")),
      together(`${awaits("begun")}; echo broken-$((1+1)); exit 4`),
      together(`${path}; trap ': >${shared}/stopped' TERM; : >${shared}/begun; sleep 600 & wait`),
    ],
  }));
  const refused = JSON.stringify(await runJson(agent, ["submit"], 1));
  assert.match(refused, /broken-2/);
});

scenario("each check has its own time limit", async () => {
  const { agent } = team(({ path }) => ({
    verify: [together(`${path}; sleep 1`), together(`${path}; sleep 600`, { timeout: 0.2 })],
  }));
  const { stdout, stderr } = await run(agent, ["try"]);
  assert.match(stdout + stderr, /timed out.*sleep 600|sleep 600.*timed out/);
});

scenario("a skipped check still divides two groups", async () => {
  const { agent } = team(({ path }) => ({
    verify: [
      together(`${path}; sleep 0.3; : >built`),
      { run: "false", paths: ["docs/**"] },
      together("test -e built"),
    ],
  }));
  await runJson(agent, ["submit"]);
});

scenario("generated files are compared once all neighbours have ended", async () => {
  const { agent } = team(({ path }) => ({
    verify: [together("true"), together(`${path}; : >task; sleep 0.3; echo 1 >task`)],
    regenerate: [{ paths: ["/task"], run: "echo 1 >task", compare: true }],
  }));
  await runJson(agent, ["submit"]);
});

scenario("init --try overlaps them too, and goes on after a failure", async () => {
  const { agent } = team(({ meets }) => ({
    verify: [together(`${meets("a", "b")} && false`), together(meets("b", "a"))],
  }));
  const { trial } = await runJson(agent, ["init", "--try"], 1);
  assert.deepEqual(trial.steps.map(({ outcome }) => outcome), ["failed", "passed"]);
});

scenario("a wrong mark fails the task that adds it", async () => {
  const steps = ["PATH=$PATH:/usr/bin:/bin; sleep 2; : >built", "test -e built"];
  const { agent } = team(() => ({ verify: steps }));
  write(agent.dir, "agentq.json", JSON.stringify({ verify: steps.map((one) => together(one)) }));
  const refused = await runJson(agent, ["submit", "-m", "Overlap the checks"], 1);
  assert.equal(refused.outcome, "refused");
});
