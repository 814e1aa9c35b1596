/** A removal that fails is never reported as EFAULT, which is how Bun's rm reports EIO. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { messageLocked } from "../../../src/store/v1/lock.ts";
import { tempDir } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const failing = (path: string) => ({
  wrapper: [
    "/usr/bin/strace",
    "-f",
    "-o/dev/null",
    "-einject=unlink,unlinkat:error=EIO",
    "-P",
    path,
  ],
});

scenario("removeFile() reports EIO as EIO under Bun", async () => {
  const inProject = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
  const file = join(tempDir(), "file");
  writeFileSync(file, "");
  const module = JSON.stringify(inProject("src/platform/fs/remove-file.ts"));
  const code = `try { require(${module}).removeFile(${
    JSON.stringify(file)
  }) } catch (e) { console.log(e.code) }`;
  const [strace, ...flags] = failing(file).wrapper;
  const said = execFileSync(strace!, [...flags, inProject("node_modules/.bin/bun"), "-e", code]);
  assert.equal(String(said), "EIO\n");
});

scenario("EIO at the removal of fs-safe's lock isn't reported as EFAULT", async () => {
  const agent = makeAgent(makeOrigin());
  const root = join(tempDir(), "v1");
  const backend = ["--backend", `v1:${root}`];
  await runJson(agent, ["queue", "create", "q", ...backend]);
  const { id } = await runJson(agent, ["queue", "enqueue", "q", "1", ...backend]);
  const lock = messageLocked(join(root, "q", `${id}.json`)).details!.path as string;
  await runJson(agent, ["queue", "dequeue", "q", ...backend]);
  const { stderr } = await run(agent, ["queue", "ack", "q", id, ...backend], failing(lock));
  assert.match(stderr, /a file can't be removed|EIO/);
});
