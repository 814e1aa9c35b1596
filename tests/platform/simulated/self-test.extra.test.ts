import assert from "node:assert/strict";
import { test } from "node:test";
import { DOCUMENTS } from "../../../cli/schemas.ts";
import { runJson, toolPath } from "../../e2e/harness/agent.ts";
import { tempDir } from "../../helpers/git.ts";
import { passSelfTest } from "./scenarios.ts";
import { withMacDisk } from "./systems.ts";

const SLOW = { timeout: 480_000 };
const place = { dir: tempDir(), env: { PATH: toolPath(), HOME: tempDir() } };

test("self-test passes on Linux", SLOW, passSelfTest);

test("self-test reports that FUSE has no reliable locks", SLOW, () =>
  withMacDisk(async (disk) => {
    const document = await runJson(place, ["self-test", disk], 2);
    const { tests } = DOCUMENTS["agentq.self-test/1"].parse(document);
    assert.deepEqual(tests.filter(({ ok }) => !ok), [{
      name: "locks",
      ok: false,
      message: "this file system has no kernel locks that agentq can rely on",
    }]);
  }));

test("self-test refuses a missing directory", async () => {
  assert.equal((await runJson(place, ["self-test", "missing"], 2)).error.code, "io-error");
});
