/** `doctor` on a machine without git-lfs, or without space. */
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../helpers/containers.ts";
import { tempDir } from "../helpers/git.ts";
import { makeAgent, runJson } from "./harness/agent.ts";
import { type Check, doctor, named } from "./harness/doctor.ts";
import { lfsOrigin, WITH_GIT } from "./harness/lfs.ts";
import { makeOrigin } from "./harness/origin.ts";
import { scenario } from "./harness/scenario.ts";

scenario("doctor misses git-lfs in a clone that uses it", async () => {
  const agent = makeAgent(lfsOrigin());
  assert.match((await doctor(agent)).of("lfs").message, /git-lfs is not installed/);
  const { checks } = await runJson(agent, ["doctor"], 0, { env: WITH_GIT });
  assert.ok(!checks.some(({ name }: Check) => name === "lfs"));
});

scenario("doctor warns of little space for the state", async () => {
  const disk = tempDir();
  const wrapper = contained("sh", "-c", 'mount -t tmpfs -o size=2m none "$0" && exec "$@"', disk);
  const agent = makeAgent(makeOrigin(), { env: WITH_GIT });
  const { checks } = await runJson(agent, ["doctor", "--state", `${disk}/state`], 0, { wrapper });
  assert.match(named(checks, "state-space").message, /only 2\.0 MiB/);
});

scenario("doctor warns of few inodes for the state", async () => {
  const disk = tempDir();
  const mount = 'mount -t tmpfs -o size=500m,nr_inodes=40 none "$0" && exec "$@"';
  const wrapper = contained("sh", "-c", mount, disk);
  const agent = makeAgent(makeOrigin(), { env: WITH_GIT });
  const { checks } = await runJson(agent, ["doctor", "--state", `${disk}/state`], 0, { wrapper });
  assert.match(named(checks, "state-space").message, /only \d+ inodes/);
});

scenario("doctor fails where the checks' directory is a link to nowhere", async () => {
  const agent = makeAgent(makeOrigin());
  symlinkSync(join(tempDir(), "gone"), join(agent.dir, ".git/agentq"));
  const { status, message } = (await doctor(agent)).of("clone-disk");
  assert.equal(status, "fail");
  assert.match(message, /leads nowhere/);
});

scenario("doctor fails under a umask that submit refuses", async () => {
  const wrapper = ["/bin/sh", "-c", 'umask 177 && exec "$@"', "sh"];
  const { checks } = await runJson(makeAgent(makeOrigin()), ["doctor", "--read-only"], 1, {
    wrapper,
  });
  assert.match(named(checks, "state").message, /umask 0177/);
});
