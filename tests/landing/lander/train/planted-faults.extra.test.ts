/** Each of these faults, planted in the source, makes one test fail. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const FAULTS = {
  "clears a screening suspect": [
    "train/screening.ts",
    "isCleared ? undefined : failure",
    "failure",
  ],
  "across a suspect": ["train/train.ts", "suspects.push(car.number);", "{}"],
  "no pass covers across a ticket": ["train/train.ts", "suspects.push(car.number);", "{}"],
  "holds runs only once": ["train/plan.ts", "control.machine === machine || ", ""],
  "one sick machine's word": ["train/watch-failure.ts", "|| isOneMachineEnough", "|| true"],
  "only once its failure is repeated": [
    "train/guesses.ts",
    "isRepeated(car, own, all) ?",
    "true ?",
  ],
  "a pass counts only": ["train/coverage.ts", "checks.includes(check.id)", "true"],
  "another base.*sign: false": ["train/train.ts", " || subject.target !== car.target", ""],
  "another base.*sign: true": ["train/cars.ts", "base && await treeOf(base), ", ""],
  "ends the train": ["train/train.ts", "car.endsTrain", "false"],
  "runs no ticket commands": ["train/cars.ts", "admitted?.why ?? null", "null"],
  "refuses ticket commands": ["train/cars.ts", 'admitted?.verdict === "refused"', "false"],
  "cancelled just before": ["loop/publish.ts", "digest(paused, cancelled,", "digest(paused,"],
  "an obstacle in a batch": ["loop/decide.ts", "if (obstacle)", "if (false)"],
  "a fourth urgent ticket": ["train/order.ts", "urgentOnly || ", ""],
  "interruptions are limited": [
    "train/obstacles.ts",
    "INTERRUPTIONS = 3",
    "INTERRUPTIONS = Infinity",
  ],
};
const path = (file) => fileURLToPath(new URL(file, import.meta.url));

for (const [name, fault] of Object.entries(FAULTS)) {
  test(`"${name}" fails with its fault`, () => {
    const args = [
      "test",
      "--timeout=120000",
      "--preload",
      path("mutate.ts"),
      path("rules.test.ts"),
      path("coverage.test.ts"),
      path("quick-failures.test.ts"),
      "-t",
      name,
    ];
    const env = { ...process.env, MUTATION: JSON.stringify(fault) };
    const { status, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    assert.equal(status, 1);
    assert.match(stderr, /AssertionError|AgentqError: .* has not passed its checks/);
  });
}
