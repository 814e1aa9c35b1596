import assert from "node:assert/strict";
import { test } from "node:test";
import { stringify } from "yaml";
import { readCi } from "../../../src/landing/setup/init/ci/steps.ts";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { projectOf } from "./project.ts";

test("a runner keeps no option whose folder only the CI makes, and init names it", async () => {
  // deno-fmt-ignore
  for (const [first, options, kept, dropped] of [
    ["mkdir -p /tmp/c", "./... -cover -args -test.gocoverdir=/tmp/c", "./... -cover", "-args -test.gocoverdir=/tmp/c"],
    ["mkdir -p out/unit", "-trace out/trace -race ./...", "-race ./...", "-trace out/trace"],
    ["sh prepare.sh", "-outputdir=./out ./...", "./...", "-outputdir=./out"],
    ["mkdir out", "-outputdir out ./...", "./...", "-outputdir out"],
    ["mkdir -p slow/logs", "-tags slow ./...", "-tags slow ./..."],
    ["mkdir out", "-run TestA/out ./...", "-run TestA/out ./..."],
    ["mkdir -p data", "./... -args -from=data/a", "./... -args -from=data/a"],
  ]) {
    const steps = [{ run: first }, { run: `go test ${options}` }];
    const project = projectOf({
      "go.mod": "module a",
      "a_test.go": "",
      "data/a": "",
      "prepare.sh": "mkdir out",
      ".github/workflows/ci.yml": stringify({ on: "pull_request", jobs: { a: { steps } } }),
    });
    const { settings, leftOut } = planChecks(project, await readCi(project));
    assert.deepEqual(settings.verify, [{ run: `go test ${kept}` }]);
    assert.equal(leftOut([`go test ${kept}`]).find(({ reason }) => /dropped/.test(reason))?.step, dropped);
  }
});
