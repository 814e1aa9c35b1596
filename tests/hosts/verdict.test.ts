import assert from "node:assert/strict";
import { test } from "node:test";
import type { JobReport } from "../../src/landing/lander/hosts/host.ts";
import { verdictOf } from "../../src/landing/lander/hosts/verdict.ts";
import { withoutSkipMarkers } from "../../src/landing/integrate/skip-ci.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { openBench, signal } from "./bench.ts";
import { github } from "./fake-github.ts";
import { startFake } from "./fake-host.ts";

test("every named check must report and pass", () => {
  const cases: [checks: string[], jobs: Record<string, JobReport["state"]>, verdict: string][] = [
    [[], {}, "pending:any CI"],
    [["a", "b"], { a: "passed" }, "pending:b"],
    [["a", "b"], { a: "failed" }, "failed:a"],
    [["a"], { a: "cancelled" }, "pending:a"],
    [["a"], { a: "passed", other: "failed" }, "passed:"],
    [["a"], { a: "skipped", build: "passed" }, "passed:"],
    [["a"], { a: "skipped", build: "failed" }, "failed:build"],
    [["a"], { a: "skipped", build: "cancelled" }, "pending:build"],
    [["*"], {}, "pending:*"],
    [["CI*{test,lint}"], { "CI / test": "passed", "CI / lint": "failed" }, "failed:CI / lint"],
    [["test [x]"], { "test [x]": "passed" }, "passed:"],
  ];
  for (const [named, jobs, verdict] of cases) {
    const reports = Object.entries(jobs).map(([name, state]) => ({
      name,
      state,
      url: null,
      at: 0,
    }));
    const { state, checks } = verdictOf("gitea", named, reports);
    assert.equal(`${state}:${checks}`, verdict, JSON.stringify([named, jobs]));
  }
});

scenario("a commit that is staged again gets time to replace its old failure", async () => {
  const bench = await openBench(await startFake(github), { method: "squash" });
  try {
    bench.change("Outside", "main");
    const [hosted, staging] = [await bench.holder(), await bench.staging("Work", "topic")];
    await bench.repository.report(staging.commit, "failure");
    bench.skip(5000);
    await hosted.checks.start(staging, signal);
    bench.skip(5000);
    assert.equal((await hosted.checks.poll(signal))[0].state, "pending");
    assert.equal((await bench.poll(hosted))[0].state, "failed");
  } finally {
    await bench.close();
  }
});

test("skip markers stay readable", () => {
  assert.equal(
    withoutSkipMarkers("[CI SKIP] [no ci] [skip_ci] [skip actions] [skip it]\n\nskip-checks: true"),
    "(CI SKIP) (no ci) (skip_ci) (skip actions) [skip it]\n\nskip-checks: (true)",
  );
});

for (const method of ["merge", "squash", "rebase"]) {
  scenario(`a commit for hosted CI has no skip marker with the method ${method}`, async () => {
    const bench = await openBench(await startFake(github), { method });
    try {
      // The first candidate is a fast-forward.
      for (const name of ["First", "Second"]) {
        const { objects, commit, tip } = await bench.staging(`${name} [skip ci]`);
        const text = new TextDecoder().decode(objects.read(commit).data);
        assert.match(
          text,
          new RegExp(`parent ${tip}.*${name} \\(skip ci\\)\n\nAgentq-Ticket`, "s"),
        );
        assert.equal(text.match(/^parent /gm)!.length, method === "merge" ? 2 : 1);
        bench.change(`After ${name}`, "main", tip);
      }
    } finally {
      await bench.close();
    }
  });
}
