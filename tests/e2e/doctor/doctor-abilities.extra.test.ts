/** What `doctor` says of file systems, servers and clones that lack an ability. */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { doctor, named } from "../harness/doctor.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { webServer } from "../harness/transports.ts";
import { makeHttpsOrigin } from "../harness/webserver.ts";

for (
  const [name, fault, fails] of [
    ["hardlinks", "?link,linkat:error=EPERM", false],
    ["file-modes", "?chmod,fchmod,fchmodat:error=EPERM", false],
    ["directory-fsync", "fsync:error=EINVAL", true],
  ] as const
) {
  scenario(`without ${name}, doctor and submit agree`, async () => {
    const a = makeAgent(makeOrigin());
    agentCommit(a, { "a.txt": "a\n" });
    const wrapper = ["/usr/bin/strace", "-f", "-qq", "-o", "/dev/null", `-einject=${fault}`];
    const { checks } = await runJson(a, ["doctor"], fails ? 1 : 0, { wrapper });
    assert.equal(named(checks, name).status, fails ? "fail" : "warn");
    await runJson(a, ["submit"], fails ? 2 : 0, { wrapper });
  });
}

scenario("doctor reports no atomic push, and missing or wrong credentials", async () => {
  const origin = makeHttpsOrigin(await webServer(), {
    config: { "receive.advertiseAtomic": "false" },
  });
  const a = makeAgent(origin);
  assert.match((await doctor(a)).of("push").message, /does not offer "atomic"/);
  for (const login of ["//", "//me:wrong@"]) {
    const { ok, of } = await doctor(a, ["--remote", origin.url.replace(/\/\/.*@/, login)]);
    assert.equal(ok, false);
    assert.match(of("origin").message, /credential/);
  }
});

scenario("doctor checks the runtime, shallowness, submodules and core.autocrlf", async () => {
  const origin = makeOrigin({ files: { ".gitmodules": "" } });
  const a = makeAgent(origin, { clone: ["--depth=1"] });
  const { of } = await doctor(a);
  assert.deepEqual(["runtime", "shallow", "submodules"].map((name) => of(name).status), [
    "ok",
    "warn",
    "warn",
  ]);
  git(a.dir, "config", "core.autocrlf", "maybe");
  assert.match((await doctor(a)).of("settings").message, /core.autocrlf/);
});

for (const what of ["HEAD^{tree}", "HEAD:a.txt"]) {
  scenario(`doctor fails the clone check when the object file of ${what} is empty`, async () => {
    const a = makeAgent(makeOrigin());
    agentCommit(a, { "a.txt": "a\n" });
    const oid = git(a.dir, "rev-parse", what);
    const path = join(a.dir, ".git/objects", oid.slice(0, 2), oid.slice(2));
    rmSync(path);
    writeFileSync(path, "");
    const { status, message } = (await doctor(a)).of("clone");
    assert.deepEqual([status, message.includes(oid)], ["fail", true]);
  });
}
