/** Errors name the clone's setting or state that blocks a command. */
import assert from "node:assert/strict";
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../../helpers/containers.ts";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { doctor } from "../harness/doctor.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("the dirty check runs a file's clean filter, and names a filter that fails", async () => {
  const a = makeAgent(makeOrigin(), { env: WITH_GIT });
  const name = "it's $& é.r";
  git(a.dir, "config", "filter.r.clean", "test -f %f && tr a-z A-Z");
  agentCommit(a, { ".gitattributes": "*.r filter=r\n", [name]: "one\n" });
  utimesSync(join(a.dir, name), 1, 1);
  assert.equal((await doctor(a)).of("work-tree").status, "ok");
  await runJson(a, ["submit"]);
  writeFileSync(join(a.dir, name), "two\n");
  assert.match((await run(a, ["submit"])).stderr, /uncommitted changes/);
  for (const key of ["clean", "process"]) {
    git(a.dir, "config", "--remove-section", "filter.r");
    git(a.dir, "config", `filter.r.${key}`, "false");
    assert.match((await run(a, ["submit"])).stderr, /filter "?r\b.*--candidate HEAD/s);
    assert.match((await doctor(a)).of("work-tree").message, /filter "?r\b/);
  }
});

scenario("submit explains that a shallow clone prevents checking out the conflict", async () => {
  const origin = makeOrigin();
  const a = makeAgent(origin);
  agentCommit(a, { "a.txt": "ours\n" });
  git(origin.dir, "fetch", "-q", a.dir, "HEAD:refs/heads/feat");
  git(a.dir, "fetch", "-q", "--depth=1", `file://${origin.dir}`, "feat");
  pushOutside(origin, { "a.txt": "theirs\n" });
  assert.match((await run(a, ["submit"])).stderr, /here: this clone is shallow.*--unshallow/s);
});

for (const name of ["worktrees", "objects"]) {
  scenario(`a read-only .git/${name} is named by doctor and submit`, async () => {
    const origin = makeOrigin();
    const a = makeAgent(origin, { env: WITH_GIT });
    agentCommit(a, { "a.txt": "ours\n" });
    pushOutside(origin, { "b.txt": "theirs\n" });
    const path = join(a.dir, ".git", name);
    mkdirSync(path, { recursive: true });
    const wrapper = contained("sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', path);
    const { checks } = await runJson(a, ["doctor"], 1, { wrapper });
    assert.ok(JSON.stringify(checks).includes(`${path} can't be written`));
    const { stderr } = await run(a, ["submit", "--verify-cmd", "true"], { wrapper });
    assert.ok(stderr.includes(path), stderr);
  });
}
