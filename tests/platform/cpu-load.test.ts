import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCpuTimes } from "../../src/platform/process/cpu-load.ts";

test("the load is that of the CPUs which the process may use", () => {
  const stat =
    "cpu  30 0 0 10 0\ncpu0 10 0 0 0 0\ncpu1 0 0 0 9 1\ncpu2 10 0 0 0 0\ncpu35 10 0 0 0 0\n";
  const whole = { idle: 10, total: 40, cpus: 4 };
  for (
    const [mask, times] of [
      ["2", { idle: 10, total: 10, cpus: 1 }],
      ["00000008,00000001", { idle: 0, total: 20, cpus: 2 }],
      ["ff,ffffffff", whole],
      // lxcfs has renumbered the four CPUs of the container.
      ["3c", whole],
      ["", whole],
    ]
  ) {
    assert.deepEqual(parseCpuTimes(stat, `Name:\tagentq\nCpus_allowed:\t${mask}\n`), times, mask);
  }
  assert.equal(parseCpuTimes("cpu  0 0 0 0\n", ""), null);
});
