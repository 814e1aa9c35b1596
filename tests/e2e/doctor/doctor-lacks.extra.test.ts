/** `doctor` on a machine without git-lfs, or without space. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../../helpers/containers.ts";
import { tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { type Check, doctor, named } from "../harness/doctor.ts";
import { lfsOrigin, WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("doctor reports that git-lfs is missing in a clone that uses LFS", async () => {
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

scenario("doctor warns of little space at an origin on disk", async () => {
  const disk = tempDir();
  const origin = makeOrigin();
  const mount = 'mount -t tmpfs -o size=2m none "$0" && cp -r "$1"/. "$0" && shift && exec "$@"';
  const wrapper = contained("sh", "-c", mount, disk, origin.dir);
  const agent = makeAgent(origin, { env: WITH_GIT });
  const { checks } = await runJson(agent, ["doctor", "--remote", disk], 0, { wrapper });
  assert.match(named(checks, "origin-space").message, /only \d\.\d MiB/);
});

scenario("a FIFO at info/attributes blocks neither doctor nor submit", async () => {
  const agent = makeAgent(makeOrigin());
  agentCommit(agent, { "x.txt": "x" });
  execFileSync("mkfifo", [join(agent.dir, ".git/info/attributes")]);
  await doctor(agent);
  await runJson(agent, ["submit"]);
});

scenario("doctor warns of few inodes for the state", async () => {
  const disk = tempDir();
  const mount = 'mount -t tmpfs -o size=500m,nr_inodes=40 none "$0" && exec "$@"';
  const wrapper = contained("sh", "-c", mount, disk);
  const agent = makeAgent(makeOrigin(), { env: WITH_GIT });
  const { checks } = await runJson(agent, ["doctor", "--state", `${disk}/state`], 0, { wrapper });
  assert.match(named(checks, "state-space").message, /only \d+ inodes/);
});

scenario("doctor fails where the checks' directory is a broken symbolic link", async () => {
  const agent = makeAgent(makeOrigin());
  symlinkSync(join(tempDir(), "gone"), join(agent.dir, ".git/agentq"));
  const { status, message } = (await doctor(agent)).of("clone-disk");
  assert.equal(status, "fail");
  assert.match(message, /broken symbolic link/);
});

scenario("doctor fails under a umask that submit refuses", async () => {
  const wrapper = ["/bin/sh", "-c", 'umask 177 && exec "$@"', "sh"];
  const { checks } = await runJson(makeAgent(makeOrigin()), ["doctor", "--read-only"], 1, {
    wrapper,
  });
  assert.match(named(checks, "state").message, /umask 0177/);
});

scenario("without a state directory, doctor doesn't call the branch rewound", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  agentCommit(agent, { a: "a\n" });
  await runJson(agent, ["submit"]);
  pushOutside(origin, { b: "b\n" });
  const homeless = {
    ...agent,
    env: { ...agent.env, HOME: "nowhere", AGENTQ_STATE: "", XDG_STATE_HOME: "" },
  };
  const { of } = await doctor(homeless, ["--remote", origin.url], { cwd: tempDir() });
  assert.deepEqual([of("state").status, of("rewound").status], ["fail", "skip"]);
});

scenario("the hinted chmod repairs a group-writable state directory", async () => {
  const agent = makeAgent(makeOrigin());
  const state = ["--state", join(tempDir(), "state")];
  agentCommit(agent, { a: "a\n" });
  await runJson(agent, ["submit", "--no-wait", ...state]);
  execFileSync("chmod", ["-R", "g+rwX", state[1]!]);
  agentCommit(agent, { b: "b\n" });
  const { error } = await runJson(agent, ["submit", ...state], 2);
  execFileSync("sh", ["-c", /chmod .*/.exec(error.hint)![0]]);
  await runJson(agent, ["submit", ...state]);
});
