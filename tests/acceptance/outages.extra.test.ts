/** A team works on while the host rejects every tenth push, and its token changes twice. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run, runJson, start } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { isPush } from "../e2e/submit/world.ts";
import { rejectPush } from "../git/transport-http/rejection.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { git, tempDir } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";
import { disk } from "./origins.ts";
import { make } from "./projects.ts";
import { withTeam } from "./team.ts";

const [AGENTS, ROUNDS] = size([3, 2], [6, 6]);
const TASKS = AGENTS * ROUNDS;
const PAGE = readFileSync(join(import.meta.dirname, "../../docs/reference/origins.md"), "utf8");
const SET_UP_HELPER = /^git config --global credential[^`]+/m.exec(PAGE)[0];

scenario(`${AGENTS} agents land ${TASKS} tasks on a busy host whose tokens expire`, async () => {
  const { dir } = await disk();
  const access = { basic: "", cachesListings: true };
  const server = await serveGit(dirname(dir), access);
  const origin = () => Promise.resolve({ url: `${server.url}/origin.git`, stop: server.close });
  const bin = tempDir();
  function issueToken(): void {
    const token = crypto.randomUUID();
    writeFileSync(join(bin, "next"), `#!/bin/sh\necho ${token}\n`, { mode: 0o755 });
    renameSync(join(bin, "next"), join(bin, "app-token"));
    access.basic = `x-access-token:${token}`;
  }

  await withTeam({ project: make, origin, layout: "clones", size: AGENTS }, async (team) => {
    const { agents } = team;
    issueToken();
    for (const { dir, env } of agents) {
      delete env.AGENTQ_LEASE_TTL;
      delete env.AGENTQ_POLL;
      env.PATH += `:${bin}`;
      env.GIT_CONFIG_GLOBAL = join(env.HOME, ".gitconfig");
      execFileSync("/bin/sh", ["-c", SET_UP_HELPER.replace("https://github.com", server.url)], {
        env,
      });
      git(
        dir,
        "remote",
        "set-url",
        "origin",
        `${server.url.replace("//", `//${access.basic}@`)}/origin.git`,
      );
    }
    let pushes = 0;
    server.intercept = (exchange, response) =>
      isPush(exchange) && pushes++ % 10 === 0 && rejectPush(exchange, response, "failed");

    const before = git(dir, "rev-parse", "main");
    const lander = start(agents[0], ["land", "--watch"]);
    const titles: string[] = [];
    try {
      await Promise.all(agents.map(async (agent, index) => {
        for (let round = 0; round < ROUNDS; round++) {
          const title = `Add ${agent.addTest(`a${index}r${round}`)}`;
          const { status, stderr } = await run(agent, ["submit", "-m", title], { env: {} });
          assert.equal(status, 0, stderr);
          assert.doesNotMatch(stderr, /refused/);
          titles.push(title);
          if ([TASKS / 3, TASKS * 2 / 3].includes(titles.length)) issueToken();
        }
      }));
      assert.equal(lander.child.exitCode, null, lander.stderr());
      assert.doesNotMatch(lander.stderr(), /refused/);
    } finally {
      lander.kill("SIGTERM");
      await lander.done;
    }
    assert.ok(pushes > 10);
    assert.deepEqual(
      git(dir, "log", "--format=%s", `${before}..main`).split("\n").sort(),
      titles.sort(),
    );
    const { landed, refused } = await runJson(agents[0], ["stats"]);
    assert.deepEqual([landed, refused], [TASKS + 1, 0]);
    access.basic = "";
    await team.testFreshClone();
  });
});
