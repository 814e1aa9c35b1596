/** An origin that can't be used is explained without --json. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { makeAgent, run } from "../harness/agent.ts";
import { doctor } from "../harness/doctor.ts";
import { makeOrigin } from "../harness/origin.ts";
import { httpAnswer, startProxy } from "../harness/proxy.ts";
import { scenario } from "../harness/scenario.ts";

scenario("a server's explanation is printed, without its control characters", async () => {
  const a = makeAgent(makeOrigin());
  const proxy = await startProxy(1);
  try {
    const remote = ["--remote", `http://127.0.0.1:${proxy.port}/r.git`];
    for (const status of ["403 Forbidden", "404 Not Found", "400 Bad Request"]) {
      proxy.decide = () => ({ answer: httpAnswer(status, "Enable SSO\x1b[2J") });
      for (const command of ["status", "doctor"]) {
        const { stdout, stderr } = await run(a, [command, ...remote]);
        assert.match(stdout + stderr, /Enable SSO/);
        assert.ok(!(stdout + stderr).includes("\x1b"));
      }
    }
  } finally {
    proxy.stop();
  }
});

scenario("errors name an unsupported SOCKS proxy and a malformed http.extraHeader", async () => {
  const a = makeAgent(makeOrigin());
  const args = ["status", "--remote", "http://127.0.0.1:1/r.git"];
  const socks = await run(a, args, { env: { ALL_PROXY: "socks5h://127.0.0.1:2" } });
  assert.match(socks.stderr, /ALL_PROXY.*no_proxy=127.0.0.1/s);
  git(a.dir, "config", "http.extraHeader", "Authorization Bearer SEKRET");
  const { stderr } = await run(a, args);
  assert.match(stderr, /http.extraHeader.*colon/);
  assert.doesNotMatch(stderr, /SEKRET/);
});

scenario("an ssh program that can't start is named, also with a port", async () => {
  const a = makeAgent(makeOrigin());
  for (const variable of ["GIT_SSH", "GIT_SSH_COMMAND"]) {
    for (const program of ["no-wrapper", "/etc/passwd"]) {
      const agent = { ...a, env: { ...a.env, [variable]: program } };
      const { message } = (await doctor(agent, ["--remote", "ssh://host:2222/r"])).of("origin");
      assert.ok(message.startsWith(`${program} could not be started`), message);
    }
  }
});
