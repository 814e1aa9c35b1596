/** The queue on a real hosting service. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after } from "node:test";
import { agentCommit, makeAgent, runJson } from "../e2e/harness/agent.ts";
import { doctor } from "../e2e/harness/doctor.ts";
import { makeOrigin, type TestOrigin, tipOf } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git, tempDir } from "../helpers/git.ts";
import { LONG } from "../helpers/size.ts";
import { limitHooksToBranches } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea({ ownGit: true });
after(() => gitea.stop());

const ssh = `/usr/bin/ssh -F /dev/null -i ${gitea.home}/.ssh/id_ed25519 ` +
  `-o UserKnownHostsFile=${gitea.home}/.ssh/known_hosts`;
const WAYS = {
  http: { base: gitea.http, env: { AGENTQ_TOKEN: gitea.token } },
  ssh: { base: gitea.ssh, env: { GIT_SSH_COMMAND: ssh } },
  "embedded-ssh": { base: gitea.ssh, env: { HOME: gitea.home } },
};

async function repository(name: string, base: string): Promise<TestOrigin> {
  await gitea.api("POST", "/user/repos", {
    name,
    private: true,
    auto_init: true,
    default_branch: "main",
  });
  const dir = join(gitea.repositories, `${name}.git`);
  // At the quick size, only one repository runs Gitea's hooks for the queue's refs too.
  if (!LONG && name !== "protected") limitHooksToBranches(dir);
  return { ...makeOrigin(), dir, url: `${base}/${name}.git` };
}

// Each push starts Gitea several times, for its hooks.
const agentOf = (origin: TestOrigin, env: Record<string, string>) =>
  makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "60", AGENTQ_POLL: "1", ...env } });

for (const [way, { base, env }] of Object.entries(WAYS)) {
  // At the quick size, the test of LFS lands with the ssh program.
  if (!LONG && way === "ssh") continue;
  // Over ssh, each request starts Gitea again.
  const numbers = LONG || way === "http" ? [0, 1, 2] : [0, 1];
  scenario(`${numbers.length} agents at once land once each over ${way}`, async () => {
    const origin = await repository(`race-${way}`, base);
    const agents = numbers.map(() => agentOf(origin, env));
    const { of } = await doctor(agents[0]!);
    assert.deepEqual([of("push").status, of("dry-run").status], ["ok", "ok"]);
    const results = await Promise.all(agents.map((agent, i) => {
      agentCommit(agent, { [`f${i}`]: `${i}\n` });
      return runJson(agent, ["submit", "--verify-cmd", `test -f f${i}`]);
    }));
    assert.deepEqual(results.map(({ ticket }) => ticket).sort(), numbers);
    assert.equal(
      git(origin.dir, "ls-tree", "--name-only", "main"),
      ["README.md", ...numbers.map((i) => `f${i}`)].join("\n"),
    );
    const shown = await gitea.api("GET", `/repos/ada/race-${way}/branches/main`);
    assert.equal((shown as { commit: { id: string } }).commit.id, tipOf(origin));
    git(origin.dir, "fsck", "--strict");
  });
}

scenario("a protected branch refuses the whole publication, and costs no ticket", async () => {
  const origin = await repository("protected", gitea.http);
  const rules = "/repos/ada/protected/branch_protections";
  await gitea.api("POST", rules, { rule_name: "main" });
  const agent = agentOf(origin, WAYS.http.env);
  const candidate = agentCommit(agent, { f: "1\n" });
  assert.match((await doctor(agent)).of("dry-run").message, /protected branch/);
  const { error } = await runJson(agent, ["submit"], 2);
  assert.equal(error.code, "push-refused");
  assert.match(error.message, /protected branch/);
  assert.equal((await runJson(agent, ["status"])).unacked, 1);
  await gitea.api("PATCH", `${rules}/main`, { enable_push: true });
  assert.equal((await doctor(agent)).of("dry-run").status, "ok");
  assert.equal((await runJson(agent, ["submit"])).ticket, 0);
  assert.equal(tipOf(origin), candidate);
});

for (const way of ["http", "ssh"] as const) {
  scenario(`LFS content submitted over ${way} is there for a fresh clone`, async () => {
    const origin = await repository(`lfs-${way}`, WAYS[way].base);
    const agent = agentOf(origin, { ...WAYS[way].env, PATH: "/usr/bin:/bin" });
    git(agent.dir, "lfs", "install", "--local");
    git(agent.dir, "lfs", "track", "*.bin");
    agentCommit(agent, { "model.bin": `weights by ${way}\n` });
    await runJson(agent, ["submit"]);
    git(agent.dir, "mv", "model.bin", "moved.bin");
    const moved = agentCommit(agent, {});
    const lost = agentCommit(agent, { "lost.bin": `only here ${way}\n` });
    git(agent.dir, "reset", "-q", "--hard", "origin/main");
    git(agent.dir, "lfs", "prune");
    await runJson(agent, ["submit", "--candidate", moved]);
    const { error } = await runJson(agent, ["submit", "--candidate", lost], 2);
    assert.equal(error.code, "lfs-upload-failed");
    const fresh = tempDir();
    git(fresh, "clone", "-q", "-c", `core.sshCommand=${ssh}`, `${gitea.ssh}/lfs-${way}.git`, ".");
    git(fresh, "lfs", "install", "--local");
    git(fresh, "lfs", "pull");
    assert.equal(readFileSync(join(fresh, "moved.bin"), "utf8"), `weights by ${way}\n`);
  });
}
