/** git-lfs gets the origin's credentials, wherever agentq found them. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { lfsAgent, lfsOrigin, PASSWORD, UNPROCESSABLE, withServer } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";

for (const file of [".git-credentials", "named-netrc"]) {
  scenario(`a login in ${file} uploads LFS content, and is in no argument`, async () => {
    const origin = lfsOrigin();
    await withServer(origin, async (url, stored) => {
      const agent = lfsAgent(origin);
      const HOME = tempDir();
      const netrc = `machine 127.0.0.1 login u password ${PASSWORD}`;
      writeFileSync(join(HOME, file), `${file === "named-netrc" ? netrc : url}\n`);
      const env = {
        HOME,
        NETRC: join(HOME, "named-netrc"),
        AGENTQ_REMOTE: url.replace(/u:.*@/, ""),
      };
      agentCommit(agent, { "x.bin": "x" });
      const log = join(HOME, "log");
      const wrapper = ["strace", "-f", "-s9999", "-etrace=execve", "-o", log];
      await runJson(agent, ["submit", "--no-wait"], 0, { env, wrapper });
      assert.equal(stored.size, 1);
      assert.ok(!readFileSync(log, "utf8").includes(PASSWORD));
    });
  });
}

scenario("a login that only the LFS server rejects is not retried forever", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const agent = lfsAgent(origin);
    const env = { AGENTQ_REMOTE: url.replace(/u:.*@/, ""), AGENTQ_TOKEN: PASSWORD };
    git(agent.dir, "config", "lfs.url", `${env.AGENTQ_REMOTE}/closed`);
    agentCommit(agent, { "x.bin": "x" });
    const { error } = await runJson(agent, ["submit", "--no-wait"], 2, { env });
    assert.equal(error.code, "lfs-upload-failed");
    assert.match(error.message, /rejected the origin's credentials/);
  });
});

const helper = (password: string) => `!f() { echo username=u; echo password=${password}; }; f`;

scenario("with several helpers, git-lfs gets the login that the origin accepted", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url, stored) => {
    const agent = lfsAgent(origin);
    for (const password of ["stale", PASSWORD]) {
      git(agent.dir, "config", "--add", "credential.helper", helper(password));
    }
    agentCommit(agent, { "x.bin": "x" });
    await runJson(agent, ["submit", "--no-wait", "--remote", url.replace(/u:.*@/, "")]);
    assert.equal(stored.size, 1);
  });
});

scenario("a credential helper that the LFS server rejects is not retried forever", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const agent = lfsAgent(origin);
    const plain = url.replace(/u:.*@/, "");
    git(agent.dir, "config", "credential.helper", helper(PASSWORD));
    git(agent.dir, "config", "lfs.url", `${plain}/closed`);
    agentCommit(agent, { "x.bin": "x" });
    // With a login of the origin's, and without: an origin on disk has none.
    for (const remote of [plain, "origin"]) {
      const { error } = await runJson(agent, ["submit", "--no-wait", "--remote", remote], 2);
      assert.match(error.message, /rejected the credentials from the credential helper/);
    }
  });
});

scenario("the password in an inline helper is in no argument", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const agent = lfsAgent(origin);
    git(agent.dir, "config", "credential.helper", helper(PASSWORD));
    const log = join(tempDir(), "log");
    const wrapper = ["strace", "-f", "-s9999", "-etrace=execve", "-o", log];
    await runJson(agent, ["status", "--remote", url.replace(/u:.*@/, "")], 0, { wrapper });
    assert.ok(!readFileSync(log, "utf8").includes(PASSWORD));
  });
});

scenario("an upload that fails with 422 gets no ticket, though git-lfs exits 0", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const agent = lfsAgent(origin);
    agentCommit(agent, { "x.bin": UNPROCESSABLE });
    const { error } = await runJson(agent, ["submit", "--no-wait"], 2, {
      env: { AGENTQ_REMOTE: url },
    });
    assert.equal(error.code, "lfs-upload-failed");
  });
});

scenario("git-lfs times out when it waits for an object that the server left out", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url) => {
    const agent = lfsAgent(origin);
    git(agent.dir, "config", "lfs.url", `${url}/forgetful`);
    git(agent.dir, "config", "lfs.activitytimeout", "1");
    agentCommit(agent, { "x.bin": "x" });
    const { error } = await runJson(agent, ["submit", "--no-wait", "--remote", url], 2);
    assert.equal(error.code, "lfs-upload-failed");
    assert.match(error.message, /no progress in 20 s/);
  });
});

for (const when of ["before", "during"]) {
  scenario(`AGENTQ_TOKEN replaces a token in the URL that expires ${when} the upload`, async () => {
    const origin = lfsOrigin();
    let hasExpired = when === "before";
    function passwordFor(path: string): string {
      hasExpired ||= path.includes("/lfs/");
      return hasExpired ? "renewed" : PASSWORD;
    }
    await withServer(origin, async (url, stored) => {
      const agent = lfsAgent(origin);
      git(agent.dir, "remote", "set-url", "origin", url);
      agentCommit(agent, { "x.bin": "x" });
      await runJson(agent, ["submit", "--no-wait"], 0, { env: { AGENTQ_TOKEN: "renewed" } });
      assert.equal(stored.size, 1);
    }, passwordFor);
  });
}
