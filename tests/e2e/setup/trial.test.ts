import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { initDocument } from "../../../src/landing/setup/init/schemas.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { addSettings, C_PROJECT, served } from "./project.ts";

const trial = async (agent, code) =>
  initDocument.parse(await runJson(agent, ["init", "--try"], code)).trial;

scenario(
  "init leads through --try to the first landing, and the trial changes nothing",
  async () => {
    const { agent, origin } = await served(C_PROJECT);
    assert.match((await run(agent, ["init"])).stdout, /test the checks: agentq init --try\n/);
    const state = () => [
      git(agent.dir, "status", "-s", "--ignored"),
      git(agent.dir, "show-ref"),
      git(origin.dir, "show-ref"),
    ];
    const before = state();
    const { status, stdout } = await run(agent, ["init", "--try"]);
    // The offer depends on the file system. See unread-documents.test.ts.
    const shown = stdout.replace(/^No check read.*\n.*\n/m, "").replace(/ +[\d.]+s /, " TIME ");
    assert.deepEqual([status, shown], [
      0,
      `Checks that every change must pass:
  tests   make test
  lint    none found
  types   none found
  build   none found
passed TIME  make test
    (no output)
The checks pass in a clean checkout.
If the files are not on the branch yet, land them: agentq submit -m "Set up agentq"
`,
    ]);
    assert.deepEqual(state(), before);
    await runJson(agent, ["submit", "-m", "Set up agentq"]);
    assert.equal((await trial(agent, 0)).outcome, "passed");
  },
);

scenario("a trial keeps its installation, and can be narrowed", async () => {
  const { agent } = await served({
    ".gitignore": "deps\n",
    lock: "1",
    "a.test.sh": "",
    "b.test.sh": "",
  });
  await runJson(agent, ["init", "--verify-cmd", "true"]);
  const [install, suite] = ["mkdir -p deps; touch deps/x", "echo ran ${AGENTQ_FAILED:-all}"];
  addSettings(agent, {
    setup: { run: install, inputs: ["lock"] },
    cache: ["deps"],
    verify: [{ run: "test -e deps/x" }, { run: suite }],
  });
  async function tried(flags = [], env = {}) {
    const { trial } = await runJson(agent, ["init", "--try", ...flags], 0, { env });
    const steps = trial.steps.map(({ command, output }) => output || command);
    return [...steps, ...["usedCache", "isPartial"].filter((field) => trial[field])];
  }
  const whole = ["test -e deps/x", "ran all"];
  assert.deepEqual(await tried(), [install, ...whole]);
  write(agent.dir, "new.test.sh", "");
  assert.deepEqual(await tried(), [...whole, "usedCache"]);
  assert.deepEqual(await tried(["--clean"]), [install, ...whole]);
  write(agent.dir, ".nvmrc", "22");
  assert.deepEqual(await tried(), [install, ...whole, "usedCache"]);
  write(agent.dir, "lock", "2");
  assert.deepEqual(await tried(["--only", "echo"], { AGENTQ_FAILED: "./a.test.sh new.test.sh" }), [
    install,
    "ran a.test.sh new.test.sh",
    "usedCache",
    "isPartial",
  ]);
  const { stdout } = await run(agent, ["init", "--try", "--only", "deps"]);
  assert.match(stdout, /^The selected checks pass[^]*in full.* run agentq init --try\n$/m);

  const typo = await runJson(agent, ["init", "--try"], 64, { env: { AGENTQ_FAILED: "c.test.sh" } });
  assert.match(typo.error.message, /"c\.test\.sh"/);
  assert.match(
    (await runJson(agent, ["init", "--try", "--only", "x y"], 64)).error.hint,
    /deps\/x/,
  );
  for (const flags of [["--clean"], ["--only", "x"]]) await runJson(agent, ["init", ...flags], 64);

  addSettings(agent, { verify: ["false", { run: "false", rerun: "echo only $AGENTQ_FAILED" }] });
  const probing = { AGENTQ_FAILED: "a.test.sh" };
  assert.deepEqual(await tried([], probing), ["only a.test.sh", "usedCache", "isPartial"]);

  addSettings(agent, { verify: [{ run: "touch built" }, { run: "test -e built" }] });
  assert.match(
    (await runJson(agent, ["init", "--try"], 64, { env: probing })).error.hint,
    /"rerun"/,
  );
  assert.match(
    (await run(agent, ["init", "--try", "--only", "test -e"])).stdout,
    /skipped the earlier checks.*\nThen run agentq init --try --only 'test -e' again/,
  );
});

scenario("a detected suite gets the files of AGENTQ_FAILED", async () => {
  const { agent } = await served({
    "package.json": '{"scripts":{"test":"jest"}}',
    "a.test.js": "",
  });
  const bin = tempDir();
  fs.writeFileSync(join(bin, "npm"), '#!/bin/sh\necho "$@"\n', { mode: 0o755 });
  const env = { PATH: `${bin}:${agent.env.PATH}`, AGENTQ_FAILED: "a.test.js" };
  const { trial } = await runJson(agent, ["init", "--try"], 0, { env });
  assert.equal(trial.steps.at(-1).output, "test -- a.test.js");
});

scenario("it works in a shallow clone, and in the call that creates the origin", async () => {
  const { agent, newAgent } = await served(C_PROJECT);
  assert.equal((await trial(newAgent("--depth", "1"), 0)).outcome, "passed");
  git(agent.dir, "remote", "remove", "origin");
  const { hook, trial: tried } = await runJson(agent, ["init", "--try", "--hook"]);
  assert.deepEqual([hook.action, tried.outcome], ["created", "passed"]);
});

scenario("it names the cause of a failure", async () => {
  const { agent } = await served({ Makefile: "a:\n\tnotool x\n" });
  assert.equal((await trial(agent, 3)).outcome, "unchecked");
  for (
    const [check, setup, cause] of [
      [{ run: "make a", paths: ["/elsewhere"] }, undefined, /^Not installed: notool\./],
      [{ run: "sleep 60", timeout: 0.1 }, undefined, /^The command did not end/],
      [{ run: "echo '[warn] AGENTS.md'; false" }, undefined, /^The output names AGENTS.md,/],
      [
        { run: "echo '[warn] AGENTS.md'; echo 'Run Prettier with --write to fix.'; false" },
        undefined,
        /: npx prettier --write AGENTS.md$/,
      ],
      [{ run: "false" }, undefined, /^If the command also fails in your clone/],
      [{ run: "true" }, { run: "false" }, /^The install failed/],
      [{ run: "true" }, { run: "nopm install" }, /^Not installed: nopm\./],
    ]
  ) {
    addSettings(agent, { verify: [check], setup });
    assert.match((await trial(agent, 1)).advice[0], cause);
  }
  const { checks } = await runJson(agent, ["doctor", "--read-only"]);
  assert.equal(
    checks.find(({ name }) => name === "programs").message,
    "agentq.json runs nopm, which is not installed here",
  );
  write(agent.dir, "agentq.json", "{");
  assert.equal((await runJson(agent, ["init", "--try"], 2)).error.code, "pins-invalid");
});

scenario(
  "checks get the ignored files that localFiles names, and their secrets stay hidden",
  async () => {
    const Makefile =
      "include .env\ntest:\n\t@echo using $(API_TOKEN) && cc -o app main.c && ./app\n";
    const { agent, newAgent } = await served({
      ...C_PROJECT,
      Makefile,
      ".worktreeinclude": ".env\n",
    });
    write(agent.dir, ".env", "API_TOKEN=q7Zr41madeUp\n");
    assert.match(
      (await runJson(agent, ["init"])).warnings.join(),
      /\.worktreeinclude.*"localFiles"/,
    );
    const [advice] = (await trial(agent, 1)).advice;
    addSettings(agent, JSON.parse(`{${/"localFiles".*/.exec(advice)}}`));
    const { report } = await runJson(agent, ["submit", "-m", "Set up agentq"]);
    assert.match(report, /^using (?!q7Zr)/m);
    assert.deepEqual(
      fs.readdirSync(agent.state, { recursive: true }).filter((path) => path.endsWith("/.env")),
      [],
    );

    const worktree = { ...agent, dir: join(tempDir(), "task") };
    git(agent.dir, "worktree", "add", "-q", worktree.dir);
    write(worktree.dir, "main.c", "int main(void) { return 1; }\n");
    assert.match(
      (await runJson(worktree, ["submit", "-m", "Break it"], 1)).report,
      /^using (?!q7Zr)/m,
    );
    assert.match((await trial(newAgent(), 1)).report, /checks run without \.env/);
  },
);

scenario("a first set-up that was repaired lands without its refused commit", async () => {
  const { agent, origin } = await served(C_PROJECT);
  await runJson(agent, ["init", "--verify-cmd", "test -f missing"]);
  await runJson(agent, ["submit", "-m", "Set up agentq"], 1);
  await runJson(agent, ["reopen", "0"]);
  const committer = { name: "Bot", email: "bot@example.com" };
  addSettings(agent, { verify: ["test -f main.c"], committer });
  assert.equal((await runJson(agent, ["submit"])).method, "squash");
  const log = git(origin.dir, "log", "--format=%cn: %s", "main", "--", "agentq.json");
  assert.equal(log, "Bot: Set up agentq");
});
