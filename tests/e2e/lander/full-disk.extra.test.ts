/** Origin, clone and state may be on three disks: the error says which one is full. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../../helpers/containers.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { installingProject } from "../checks/installing.ts";
import { lfsOrigin, WITH_GIT, withServer } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";

/** Runs a command with `pages` of free space in `directory`. */
const withRoom = (directory: string, pages: number) =>
  contained(
    "sh",
    "-c",
    `mount -t tmpfs -o nr_blocks=${pages + 1} none "$0" && echo > "$0/filler" && exec "$@"`,
    directory,
  ).filter((word) => word !== "--net");

scenario("every ENOSPC error of a landing names the path", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const agent = makeAgent(origin, { env: WITH_GIT });
    agentCommit(agent, { x: randomBytes(9000) });
    await runJson(agent, ["submit", "--no-wait", "--verify-cmd", "true"]);
    const disk = join(agent.state, "disk");
    mkdirSync(disk);
    for (let pages = 0;; pages += size(4, 1)) {
      const { status, stdout, stderr } = await run(agent, [
        "land",
        "--remote",
        url,
        "--state",
        join(disk, "state"),
      ], { cwd: "/", wrapper: withRoom(disk, pages) });
      if (status === 0) return assert.ok(pages > 0);
      const lines = (stdout + stderr).split("\n").filter((line) => line.includes("ENOSPC"));
      assert.ok(lines.length > 0 && lines.every((line) => line.includes(disk)), stdout + stderr);
    }
  });
});

scenario("a first submit on a full disk only advises freeing space", async () => {
  const agent = makeAgent(lfsOrigin(), { env: WITH_GIT });
  agentCommit(agent, { x: "x\n" });
  const disk = join(agent.dir, "../disk");
  mkdirSync(disk);
  const args = ["submit", "--no-wait", "--state", join(disk, "state")];
  const { error } = await runJson(agent, args, 2, { wrapper: withRoom(disk, 0) });
  assert.equal(error.hint, "The disk is full. Free some space, then run the command again.");
});

scenario("a full temporary directory does not count against a ticket", async () => {
  const agent = makeAgent(lfsOrigin(), { env: WITH_GIT });
  agentCommit(agent, { x: "x\n" });
  const disk = join(agent.dir, "../disk");
  mkdirSync(disk);
  const check = `/bin/cat x > ${disk}/copy`;
  await runJson(agent, ["submit", "--no-wait", "--verify-cmd", check]);
  const full = { wrapper: withRoom(disk, 0), env: { TMPDIR: disk } };
  const { error } = await runJson(agent, ["wait", "0"], 2, full);
  assert.deepEqual([error.code, error.message.includes(disk)], ["io-error", true]);
  await runJson(agent, ["wait", "0"]);
});

const BUILD = "/usr/bin/head -c 6000000 /dev/zero >out";

for (
  const [how, check] of [
    ["leaves its files", `${BUILD} 2>/dev/null`],
    ["cleans up and goes on printing", `${BUILD} || { rm out; /usr/bin/seq 200000 >&2; false; }`],
  ]
) {
  scenario(`a nearly full disk does not end a ticket whose build ${how}`, async () => {
    const agent = makeAgent(lfsOrigin(), { env: WITH_GIT });
    agentCommit(agent, { x: "x\n" });
    await runJson(agent, ["submit", "--no-wait", "--verify-cmd", check]);
    const disk = join(agent.state, "checkouts");
    mkdirSync(disk, { recursive: true });
    const script =
      'mount -t tmpfs -o size=16m,mode=700 none "$0" && /usr/bin/head -c 13000000 /dev/zero >"$0/other" && exec "$@"';
    const { error } = await runJson(agent, ["wait", "0"], 2, {
      wrapper: contained("sh", "-c", script, disk),
    });
    assert.deepEqual([error.code, error.message.includes(disk)], ["io-error", true]);
    assert.equal((await runJson(agent, ["wait", "0"])).outcome, "landed");
  });
}

const INSTALL = "head -c 6000000 /dev/zero >node_modules/packages";

for (
  const [what, parts] of [
    ["build", { install: INSTALL, check: BUILD }],
    ["build that cleans up", { install: INSTALL, check: `{ ${BUILD} || { rm out; false; }; }` }],
    ["install", { install: `${INSTALL} && ${BUILD} && rm out` }],
  ]
) {
  scenario(`a spare installation gives its room to the ${what}`, async () => {
    const project = installingProject(parts);
    const agent = project.clone({ env: { PATH: "/usr/bin:/bin" } });
    agentCommit(agent, { "package-lock.json": "2" });
    const disk = join(project.state, "checkouts");
    mkdirSync(disk, { recursive: true });
    const script = 'mount -t tmpfs -o size=16m,mode=700 none "$0" && "$1" warm && exec "$@"';
    const { status, stdout, stderr } = await run(agent, ["try"], {
      wrapper: contained("sh", "-c", script, disk),
    });
    assert.equal(status, 0, stdout + stderr);
    assert.equal(project.installs(), 3, "the run starts over once");
  });
}
