/** A security policy may refuse every link, even before the kernel looks at the path. */
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { agentCommit, makeAgent, run } from "../../e2e/harness/agent.ts";
import { makeOrigin } from "../../e2e/harness/origin.ts";
import { scenario } from "../../e2e/harness/scenario.ts";
import { git, tempDir } from "../../helpers/git.ts";

const CALLS = "?link,linkat,?symlink,symlinkat";

for (const errno of ["EACCES", "EPERM"]) {
  scenario(`clone and submit work where links fail with ${errno}`, async () => {
    const origin = makeOrigin();
    const agent = makeAgent(origin, { env: { GIT_AUTHOR_NAME: "Ada", EMAIL: "ada@example.com" } });
    symlinkSync("README", join(agent.dir, "link"));
    agentCommit(agent, {});
    git(agent.dir, "push", "-q");
    const wrapper =
      `/usr/bin/strace -f --seccomp-bpf -o /dev/null -e trace=${CALLS} -e inject=${CALLS}:error=${errno}`
        .split(" ");
    const cwd = tempDir();
    for (
      const args of [["clone", origin.url, "."], ["init", "--verify-cmd", "test ! -L link"], [
        "submit",
        "-m",
        "Set up",
      ]]
    ) {
      const { status, stdout, stderr } = await run(agent, args, { cwd, wrapper });
      assert.equal(status, 0, stdout + stderr);
    }
    assert.match(git(origin.dir, "ls-tree", "main"), /\tagentq.json\n120000 .*\tlink$/m);
  });
}
