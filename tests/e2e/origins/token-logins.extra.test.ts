/** Tokens configured the way CI services do it work for agentq and for git in its checks. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { type Agent, agentCommit, makeAgent, run } from "../harness/agent.ts";
import { chainRef, makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const TOKEN = "t0ken-of-the-job";

function includeIn(config: string, agent: Agent): void {
  const file = join(tempDir(), "credentials");
  git("/", "config", "-f", file, "http.extraHeader", `Authorization: Basic ${btoa(`${TOKEN}:`)}`);
  git("/", "config", "-f", config, `includeIf.gitdir:${agent.dir}/.path`, file);
}

const WAYS: Record<string, (agent: Agent, url: string) => void> = {
  "as the url's user": (agent, url) =>
    git(agent.dir, "remote", "set-url", "origin", url.replace("//", `//${TOKEN}@`)),
  "in an insteadOf url": (agent, url) => {
    git(agent.dir, "remote", "set-url", "origin", "git@forge:origin.git");
    const key = `url.${dirname(url).replace("//", `//${TOKEN}@`)}/.insteadOf`;
    git("/", "config", "-f", join(agent.env.HOME!, ".gitconfig"), key, "git@forge:");
  },
  "included by the clone": (agent) => includeIn(join(agent.dir, ".git/config"), agent),
  "included by the user": (agent) => includeIn(join(agent.env.HOME!, ".gitconfig"), agent),
};

for (const [n, [way, give]] of Object.entries(WAYS).entries()) {
  // A shallow clone lands in a private repository, which every kind of token has to reach.
  const clones = n % 2 === 0 ? [[], ["--depth=1"]] : size([["--depth=1"]], [[], ["--depth=1"]]);
  scenario(`a token ${way} works for submit and its check, and is not published`, async () => {
    const origin = makeOrigin({ config: { "http.receivepack": "true" } });
    const server = await serveGit(dirname(origin.dir), { basic: `${TOKEN}:` });
    origin.url = `${server.url}/origin.git`;
    try {
      for (const clone of clones) {
        const agent = makeAgent(origin, { clone, env: { PATH: "/usr/bin:/bin" } });
        give(agent, origin.url);
        agentCommit(agent, { [agent.name]: "work\n" });
        const landed = await run(agent, [
          "submit",
          "--verify-cmd",
          "git ls-remote origin && git config -l",
        ]);
        assert.equal(landed.status, 0, landed.stderr);
      }
      const published = git(origin.dir, "log", chainRef(origin, "done"));
      assert.match(published, /remote.origin.url/);
      assert.ok(!published.includes(TOKEN) && !published.includes(btoa(`${TOKEN}:`)));
    } finally {
      await server.close();
    }
  });
}

scenario("AGENTQ_TOKEN may end in a newline, and is sent with credential.username", async () => {
  const origin = makeOrigin({ config: { "http.receivepack": "false" } });
  const server = await serveGit(dirname(origin.dir), { basic: `deploy:${TOKEN}` });
  origin.url = `${server.url}/origin.git`;
  try {
    const agent = makeAgent(origin, { env: { AGENTQ_TOKEN: `${TOKEN}\r\n` } });
    git(agent.dir, "config", `credential.${server.url}.username`, "deploy");
    git(agent.dir, "config", "credential.https://elsewhere.example.username", "other");
    assert.equal((await run(agent, ["status"])).status, 0);
    agentCommit(agent, { x: "x" });
    assert.match((await run(agent, ["submit"])).stderr, /forbids the push \(HTTP 403\)/);
  } finally {
    await server.close();
  }
});
