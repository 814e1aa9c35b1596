/** Doctor warns of a noexec mount only where checks run. */
import assert from "node:assert/strict";
import { git, tempDir } from "../../helpers/git.ts";
import { makeAgent, run } from "../harness/agent.ts";
import type { Check } from "../harness/doctor.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("doctor warns where checks run on a noexec mount", async () => {
  const a = makeAgent(makeOrigin());
  const dir = tempDir();
  const warned = async (option: string, temporary = dir) => {
    a.env.TMPDIR = temporary;
    const script = `/bin/mount -t tmpfs -o ${option} none "$0" && exec "$@"`;
    const wrapper = ["/usr/bin/unshare", "-Urm", "/bin/sh", "-c", script, dir];
    const { json } = await run(a, ["doctor", "--json", "--state", `${dir}/state`], { wrapper });
    return (json.checks as Check[]).map(({ name }) => name).filter((name) =>
      name.endsWith("-exec")
    );
  };
  assert.deepEqual(await warned("exec"), []);
  assert.deepEqual(await warned("noexec"), ["clone-exec"]);
  assert.deepEqual(await warned("noexec", tempDir()), []);
  git(a.dir, "fetch", "--depth=1");
  assert.deepEqual(await warned("noexec"), ["state-exec"]);
});
