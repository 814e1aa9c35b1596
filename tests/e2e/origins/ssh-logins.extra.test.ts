/** Configuration, agent and known hosts hold for the system's ssh and for the embedded client. */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { startSshd } from "../../helpers/git-servers.ts";
import { tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson, toolPath } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

for (const client of ["ssh on PATH", "embedded"]) {
  scenario(
    `ssh uses aliases and ssh-agent, and rejects a changed host key [${client}]`,
    async () => {
      const origin = makeOrigin();
      const sshd = await startSshd();
      const dir = tempDir("aq-");
      const SSH_AUTH_SOCK = join(dir, "s");
      const keys = spawn("ssh-agent", ["-D", "-a", SSH_AUTH_SOCK], { stdio: "ignore" });
      try {
        const config = join(sshd.home, ".ssh", "config");
        writeFileSync(
          config,
          `Host alias\nHostName 127.0.0.1\nPort ${sshd.port}\nUser ${sshd.user}\n` +
            `IdentityFile ${dir}/none\nUserKnownHostsFile ${sshd.knownHosts}\n`,
        );
        if (client !== "embedded") {
          // OpenSSH takes the home directory from the account, not from HOME.
          writeFileSync(join(dir, "ssh"), `#!/bin/sh\nexec /usr/bin/ssh -F ${config} "$@"\n`, {
            mode: 0o755,
          });
        }
        const agent = makeAgent({ ...origin, url: `alias:${origin.dir}` }, {
          env: { HOME: sshd.home, PATH: `${dir}:${toolPath()}`, SSH_AUTH_SOCK },
        });
        const env = { PATH: process.env.PATH, SSH_AUTH_SOCK };
        await until("an empty agent", () => spawnSync("ssh-add", ["-l"], { env }).status === 1);
        assert.equal((await runJson(agent, ["status"], 2)).error.code, "auth-required");
        execFileSync("ssh-add", ["-q", sshd.key], { env });
        rmSync(sshd.key);
        agentCommit(agent, { a: "a\n" });
        assert.equal((await runJson(agent, ["submit", "--no-wait"])).ticket, 0);
        writeFileSync(
          sshd.knownHosts,
          `[127.0.0.1]:${sshd.port} ${readFileSync(`${sshd.key}.pub`)}`,
        );
        assert.equal((await runJson(agent, ["status"], 2)).error.code, "host-key-changed");
      } finally {
        keys.kill();
        await sshd.stop();
      }
    },
  );
}
