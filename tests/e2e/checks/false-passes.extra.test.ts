/** A pass must come from the ticket's own build, from a check that ran to its end, and from all of the settings. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { listProcesses } from "../../../src/platform/process/process-table.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { checkoutOf } from "../harness/checkout.ts";
import { logLines, makeOrigin, tipOf } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

scenario("shared build folders move into the checkout, and others stay", async () => {
  const log = join(tempDir(), "log");
  const agent = makeAgent(makeOrigin({ files: { "Cargo.toml": "" } }));
  agentCommit(agent, { a: "a\n" });
  async function seenWith(env) {
    const check = `echo $CARGO_TARGET_DIR,$CARGO_BUILD_TARGET_DIR,$UV_PROJECT_ENVIRONMENT >${log}`;
    assert.equal((await run(agent, ["try", "--verify-cmd", check], { env })).status, 0);
    return logLines(log)[0].replace(checkoutOf(agent), "TOP");
  }
  assert.equal(await seenWith({ CARGO_TARGET_DIR: "out" }), "out,,");
  assert.equal(
    await seenWith({ CARGO_TARGET_DIR: "../out", UV_PROJECT_ENVIRONMENT: tempDir() }),
    "TOP/target,,.venv",
  );
  write(agent.env.HOME, ".cargo/config.toml", '[build]\ntarget-dir = "shared"\n');
  assert.equal(await seenWith({}), ",TOP/target,");
});

const descendantsOf = (root, all = listProcesses()) =>
  all.filter(({ parent }) => parent === root).flatMap((
    { pid },
  ) => [...descendantsOf(pid, all), pid]);

/** Submits a task whose check fails once `go` exists, but exits 0 on SIGTERM. */
async function submitBroken(...flags) {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const at = (name) => join(origin.dir, name);
  const check = `trap 'exit 0' TERM; echo $$ >>${at("checks")}; ` +
    `while [ ! -e ${at("go")} ] && [ -e ${at("HEAD")} ]; do sleep 0.1; done; false`;
  await runJson(agent, ["init", "--verify-cmd", check]);
  const call = start(agent, ["submit", "-m", "Break it", ...flags]);
  const pid = Number(await until("the check", () => logLines(at("checks"))[0]));
  return { agent, call, pid, at };
}

scenario("a tool that stops a call's descendants cannot reach the check", async () => {
  const { agent, call, pid, at } = await submitBroken();
  assert.ok(!descendantsOf(call.pid).includes(pid));
  call.kill("SIGTERM");
  await call.done;
  fs.writeFileSync(at("go"), "");
  assert.equal((await runJson(agent, ["wait", "0"], 1)).outcome, "refused");
});

scenario("a tied check that is stopped just before its caller leaves no verdict", async () => {
  const { agent, call, pid, at } = await submitBroken("--no-detach");
  // The caller learns of the check's exit and of its own signal at once.
  call.kill("SIGSTOP");
  process.kill(pid, "SIGTERM");
  await until(
    "the check's exit",
    () => listProcesses().some((one) => one.pid === pid && one.isZombie),
  );
  call.kill("SIGTERM");
  call.kill("SIGCONT");
  await call.done;
  fs.writeFileSync(at("go"), "");
  assert.equal((await runJson(agent, ["wait", "0"], 1)).outcome, "refused");
});

const twoReviews = (requires) => ({
  "agentq.json":
    `{"requires":"${requires}","verify":[{"run":"true"}],"review":["/risky"],"review":["/other"]}`,
});
const REPEATED = /"review" more than once/;

scenario("a repeated key on the branch stops landings", async () => {
  const origin = makeOrigin({ files: twoReviews("0.7") });
  const agent = makeAgent(origin);
  agentCommit(agent, { risky: "1\n" });
  assert.match((await runJson(agent, ["submit"], 2)).error.message, REPEATED);
  assert.equal(tipOf(origin), origin.initial);
});

scenario("with older settings it is a warning, and stops only the upgrade", async () => {
  const agent = makeAgent(makeOrigin({ files: twoReviews("0.6") }));
  agentCommit(agent, { risky: "1\n" });
  for (const command of ["submit", "init"]) {
    const { status, stderr } = await run(agent, [command]);
    assert.equal(status, 0);
    assert.match(stderr, REPEATED);
  }
  assert.match((await runJson(agent, ["init", "--upgrade", "--apply"], 2)).error.message, REPEATED);
  agentCommit(agent, twoReviews("0.7"));
  assert.match((await runJson(agent, ["submit"], 1)).report, REPEATED);
});
