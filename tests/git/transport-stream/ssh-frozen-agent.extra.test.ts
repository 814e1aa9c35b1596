/** An ssh agent that accepts connections and never answers is named by the hint. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, mkdirSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { tempDir } from "../../helpers/git.ts";
import { startSshd } from "../../helpers/git-servers.ts";

for (const client of ["system", "embedded"]) {
  test(`with the ${client} ssh, the hint leads to a frozen agent`, async () => {
    const sshd = await startSshd();
    const HOME = tempDir();
    mkdirSync(join(HOME, ".ssh"));
    copyFileSync(sshd.knownHosts, join(HOME, ".ssh", "known_hosts"));
    const SSH_AUTH_SOCK = join(HOME, "agent");
    const agent = createServer(() => {}).listen(SSH_AUTH_SOCK);
    await once(agent, "listening");
    const GIT_SSH_COMMAND =
      `ssh -F none -o ConnectTimeout=100 -o UserKnownHostsFile=${sshd.knownHosts}`;
    const origin = await openOrigin(
      `ssh://${sshd.user}@127.0.0.1:${sshd.port}/x`,
      client === "system"
        ? {
          env: { PATH: "/usr/bin:/bin", HOME, SSH_AUTH_SOCK, GIT_SSH_COMMAND },
          timeouts: { connect: 1000, idle: 1000 },
        }
        : { env: { PATH: "", HOME, SSH_AUTH_SOCK } },
    );
    try {
      await assert.rejects(origin.refs(["refs/"]), { hint: /ssh-add -l hangs/ });
    } finally {
      origin.close();
      agent.close();
      await sshd.stop();
    }
  });
}
