/** Servers that offer filtering and reject some filters, or all. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { startSshd } from "../../helpers/git-servers.ts";
import { tempDir } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { serveCounted } from "../harness/counted.ts";
import { makeOrigin, pushOutside, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const POLICIES = {
  "no tree": { "uploadpackfilter.tree.allow": "false" },
  "only tree:0": { "uploadpackfilter.allow": "false", "uploadpackfilter.tree.maxDepth": "0" },
  "only blob:limit": {
    "uploadpackfilter.allow": "false",
    "uploadpackfilter.blob:limit.allow": "true",
  },
  "none": { "uploadpackfilter.allow": "false" },
};

function originWith(policy: keyof typeof POLICIES): TestOrigin {
  return makeOrigin({
    files: { asset: randomBytes(200_000).toString("hex") },
    config: { "uploadpack.allowFilter": "true", "http.receivepack": "true", ...POLICIES[policy] },
  });
}

async function landAndRead(origin: TestOrigin, env = {}): Promise<void> {
  const options = { env: { ...env, AGENTQ_LEASE_TTL: "60" }, clone: ["--depth=1"] };
  const [a, b] = [makeAgent(origin, options), makeAgent(origin, options)];
  pushOutside(origin, { theirs: "1\n" });
  agentCommit(a, { mine: "mine\n" });
  assert.equal((await runJson(a, ["submit"])).reason, "landed");
  pushOutside(origin, { theirs: "2\n" });
  await runJson(b, ["status"]);
}

for (
  const [wire, policy, isCheap] of [
    ["http", "no tree", true],
    ["http", "only tree:0", false],
    ["http, protocol 0", "none", false],
    ["git://", "only blob:limit", true],
    ...size([], [["git://", "none", false] as const]),
  ] as const
) {
  scenario(`submit works with allowed filters: ${policy} [${wire}]`, async () => {
    const origin = originWith(policy);
    const server = await serveCounted(origin, wire);
    origin.url = server.url;
    const { received } = await server.during(() => landAndRead(origin)).finally(server.stop);
    if (isCheap) assert.ok(received < 100_000, `${received} bytes`);
  });
}

for (const acceptProtocol of size([true], [true, false])) {
  scenario(
    `submit works with allowed filters: none [ssh, protocol ${acceptProtocol ? 2 : 0}]`,
    async () => {
      const origin = originWith("none");
      const sshd = await startSshd({ acceptProtocol, restricted: true });
      origin.url = `ssh://${sshd.user}@127.0.0.1:${sshd.port}${origin.dir}`;
      const control = `ControlPath=${tempDir("aq-")}/c`;
      const GIT_SSH_COMMAND =
        `/usr/bin/${sshd.ssh} -o ControlMaster=auto -o ${control} -o ControlPersist=30`;
      await landAndRead(origin, { GIT_SSH_COMMAND }).finally(() => {
        spawnSync("ssh", ["-o", control, "-O", "exit", "h"]);
        return sshd.stop();
      });
    },
  );
}
