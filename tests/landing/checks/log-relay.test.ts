import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pause } from "../../../cli/output/outlet.ts";
import { createLogRelay } from "../../../src/landing/checks/runs/log-relay.ts";
import { createLocalRuns } from "../../../src/landing/lander/train/local-runs.ts";
import { systemClock } from "../../../src/platform/clock.ts";
import { tempDir } from "../../helpers/git.ts";
import { project } from "./project.ts";
import { openRunner, signal, until } from "./setting.ts";

/** A reader whose first piece takes longer than the relay may block. A timer is due from then on. */
function slowReader() {
  const pieces = [];
  const reader = {
    piecesBeforeTimer: null,
    pieces,
    text: () => Buffer.concat(pieces).toString(),
    onOutput(piece) {
      if (pieces.push(Buffer.from(piece)) > 1) return;
      setTimeout(() => reader.piecesBeforeTimer = pieces.length, 0);
      pause(60);
    },
  };
  return reader;
}

function logOf(text) {
  const path = join(tempDir(), "log");
  fs.writeFileSync(path, text);
  return { path, label: "ticket 1", offset: 0 };
}

const WAYS = {
  "waiting for its end": (runner, id) => runner.untilEnd([id], signal),
  "polling": (runner) => createLocalRuns(runner, systemClock).poll(signal),
  "forgetting it": (runner, id) => runner.forget(id),
};

for (const [way, notice] of Object.entries(WAYS)) {
  test(`timers run while a finished run's long output is passed on, and ${way} gets all of it`, async () => {
    const { machine, base, candidate, marks } = project();
    const reader = slowReader();
    const lander = await openRunner({ ...machine, detach: true, onOutput: reader.onOutput });
    const command = `until test -e ${marks}/go; do sleep 0.02; done; yes a line | head -n 50000`;
    const id = await lander.start(await lander.request(base, [candidate()], command));
    const { runner: observer } = await openRunner(machine);
    fs.writeFileSync(`${marks}/go`, "");
    await until(() => observer.list()[0].outcome !== null);
    await notice(lander.runner, id);
    assert.ok(reader.text().endsWith("a line\n".repeat(50_000)));
    assert.equal(reader.piecesBeforeTimer, 1);
    assert.ok(reader.pieces.length > 1);
  });
}

test("the output of two runs is not mixed, and output that arrives meanwhile is not lost", async () => {
  const reader = slowReader();
  const relay = createLogRelay(reader.onOutput);
  const [long, short] = ["€".repeat(100_000) + "\n", "b\n"];
  const [first, second] = [logOf(long), logOf(short)];
  relay.pass(first);
  relay.pass(second);
  fs.appendFileSync(first.path, "more\n");
  relay.pass(first);
  await relay.drained();
  assert.ok(reader.text() === `${long}more\n${short}`);
});

test("the relay reports a reader's error once, and then goes on", async () => {
  const texts = [];
  const relay = createLogRelay((piece) => {
    if (texts.push(String(piece)) === 1) throw new Error("the reader failed");
  });
  relay.pass(logOf("a"));
  await assert.rejects(relay.drained(), /the reader failed/);
  await relay.drained();
  relay.pass(logOf("b"));
  await relay.drained();
  assert.deepEqual(texts, ["a", "b"]);
});
