/** Which `AGENTQ_SLOT` checks, installs and agents get. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { takeSlotNumber } from "../../../src/landing/checks/runs/slot-numbers.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { scenario, until } from "../harness/scenario.ts";
import { makeProject } from "../recipes/project.ts";

function projectWith(settingsFor) {
  const marks = tempDir();
  const note = (name) => `echo ${name}=\${AGENTQ_SLOT-none} >> ${marks}/seen`;
  const { ada, bot } = makeProject({ settings: settingsFor(note, marks) });
  const state = ada.env.AGENTQ_STATE = bot.env.AGENTQ_STATE = tempDir();
  const seen = () => readFileSync(join(marks, "seen"), "utf8").trim().split("\n");
  return { ada, bot, state, marks, note, seen };
}

scenario(
  "checks in a row share a number, those side by side differ, and a setup has none",
  async () => {
    const { ada, seen } = projectWith((note) => ({
      setup: { run: note("setup"), inputs: ["agentq.json"] },
      verify: [
        note("first"),
        { run: note("left"), together: true },
        { run: note("right"), together: true },
        note("last"),
      ],
    }));
    await ada("echo a > a; AGENTQ_SLOT=9 agentq submit -m A");
    assert.deepEqual(seen().sort(), ["first=1", "last=1", "left=1", "right=2", "setup=none"]);
    assert.doesNotMatch(await ada("AGENTQ_SLOT=9 agentq doctor || :"), /AGENTQ_SLOT/);
  },
);

scenario(
  "the number reaches a sandbox that clears the environment, in every kind of run",
  async () => {
    const { ada, state, seen } = projectWith((note) => ({
      sandbox: ["env", "-i", "PATH=/usr/bin:/bin"],
      verify: note("check"),
    }));
    const other = takeSlotNumber(state);
    await ada("agentq warm --checks; agentq init --try").finally(other.release);
    assert.deepEqual(seen().slice(0, 2), ["check=2", "check=2"]);
  },
);

scenario(
  "an agent's try has another number, and its pass and setup are reused under a third",
  async () => {
    const { ada, note, seen } = projectWith((note) => ({
      setup: { run: note("setup"), inputs: ["agentq.json"] },
      verify: note("check"),
    }));
    const edit = "echo a > a; agentq commit -m A; agentq try";
    ada.install("agent", `set -e; ${note("agent")}; ${edit}; AGENTQ_SLOT=7 agentq submit`);
    await ada("agentq queue create night; agentq queue enqueue night A");
    await ada("agentq run night --until-empty -- agent");
    // The job's clone has a setup too.
    assert.deepEqual(seen(), ["setup=none", "agent=1", "setup=none", "check=2"]);
    await ada("agentq sync; test -e a; echo b > b; agentq submit -m B");
    assert.deepEqual(seen().slice(4), ["check=1"]);
  },
);

scenario("a killed process frees its number once its check has ended", async () => {
  const { ada, state, marks } = projectWith((_, marks) => ({
    // Without this descriptor, the check does not end with agentq.
    sandbox: ["sh", "-c", 'exec "$@" 3<&-', "sh"],
    verify: `echo $$ > ${marks}/pid; until [ -e ${marks}/go ]; do sleep 0.05; done`,
  }));
  function lowestFree() {
    const slot = takeSlotNumber(state);
    slot.release();
    return slot.env.AGENTQ_SLOT;
  }
  const { child, done } = ada.start("echo a > a; exec agentq submit -m A --no-detach");
  try {
    await until("the check runs", () => existsSync(join(marks, "pid")));
    assert.equal(lowestFree(), "2");
    process.kill(child.pid, "SIGKILL");
    await done;
    assert.equal(lowestFree(), "2");
  } finally {
    write(marks, "go", "");
  }
  await until("the number is free", () => lowestFree() === "1");
});
