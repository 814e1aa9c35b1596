import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DOCUMENTS } from "../../../cli/schemas.ts";
import { newLockText, readLock } from "../../../src/git/transport/file/ref-lock.ts";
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

test("a lock that changes hands on FUSE never looks free", SLOW, () =>
  withMacDisk(async (disk) => {
    const path = join(disk, "run.lock");
    fs.writeFileSync(path, newLockText().text);
    for (let round = 0; round < 30; round++) {
      const { text, nonce } = newLockText();
      fs.writeFileSync(`${path}.new`, text);
      const exited = once(spawn("mv", [`${path}.new`, path], { stdio: "ignore" }), "exit");
      for (let owner = readLock(path); owner.nonce !== nonce; owner = readLock(path)) {
        assert.equal(typeof owner, "object", `the lock is ${owner}`);
      }
      await exited;
    }
  }));

test("self-test refuses a missing directory", async () => {
  assert.equal((await runJson(place, ["self-test", "missing"], 2)).error.code, "io-error");
});
