/** Machines whose PATH has no shell, or that have none at all. */
import assert from "node:assert/strict";
import { contained } from "../../helpers/containers.ts";
import { LONG } from "../../helpers/size.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { doctor, named } from "../harness/doctor.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

// /bin is a symbolic link on most systems.
for (const PATH of ["/nowhere", "/bin"]) {
  scenario(`checks run with PATH=${PATH}`, async () => {
    const a = makeAgent(makeOrigin(), { env: { PATH } });
    assert.match((await doctor(a)).of("shell").message, /with \/bin\/sh/);
    // Many other tests run their checks with /bin on the PATH.
    if (LONG || PATH !== "/bin") assert.equal((await runJson(a, ["demo"])).good, true);
  });
}

scenario("without any shell, doctor and demo say so", async () => {
  const a = makeAgent(makeOrigin(), { env: WITH_GIT });
  const wrapper = contained("sh", "-c", 'mount --bind /dev/null /bin/sh && exec "$@"', "sh");
  const { checks } = await runJson(a, ["doctor"], 1, { wrapper });
  assert.equal(named(checks, "shell").status, "fail");
  const { error } = await runJson(a, ["demo"], 2, { wrapper });
  assert.equal(error.code, "command-not-started");
  assert.match(error.message, /sh could not be started/);
});
