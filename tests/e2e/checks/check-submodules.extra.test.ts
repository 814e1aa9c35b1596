/** A check sees the submodules of its commit, whatever earlier checks did. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { type Agent, agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const env = { ...WITH_GIT, GIT_ALLOW_PROTOCOL: "file" };
const UPDATE = "git submodule update --init --recursive && test -f m/README";

function add(agent: Agent, url: string): void {
  git(agent.dir, "-c", "protocol.file.allow=always", "submodule", "add", url, "m");
  agentCommit(agent, {});
}

function submit(agent: Agent, settings: string, exit: number, check = UPDATE) {
  agentCommit(agent, { ".gitmodules": `[submodule "m"]\npath = m\n${settings}\n` });
  return runJson(agent, ["submit", "--verify-cmd", check], exit);
}

for (const [kind, clone] of Object.entries({ full: [], shallow: ["--depth=1"] })) {
  scenario(`a ticket's submodules do not affect the next in a ${kind} clone`, async () => {
    const [origin, lib] = [makeOrigin(), makeOrigin()];
    const a = makeAgent(origin, { clone, env });
    add(a, lib.dir);
    git(a.dir, "config", "--remove-section", "submodule.m");
    const config = () => readFileSync(join(a.dir, ".git/config"), "utf8");
    const before = config();
    await submit(a, "url = /typo.git\nupdate = none", 1);
    const lock = 'touch "$(git -C m rev-parse --absolute-git-dir)/index.lock"';
    await submit(a, `url = ${lib.dir}`, 0, `${UPDATE} && ${lock}`);
    await submit(a, `url = ${relative(origin.dir, lib.dir)}`, 0);
    assert.equal(config(), before);
    git(a.dir, "config", "submodule.m.url", lib.dir);
    const owned = config();
    for (const url of ["url = /typo.git", ""]) {
      await submit(a, url, 1, "git submodule update --init");
    }
    assert.equal(config(), owned);
  });
}

scenario("a nested submodule of the same name keeps its url", async () => {
  const lib = makeOrigin();
  const author = makeAgent(lib);
  add(author, makeOrigin({ files: { deep: "x\n" } }).dir);
  git(author.dir, "push", "-q");
  const a = makeAgent(makeOrigin(), { env });
  add(a, lib.dir);
  await runJson(a, ["submit", "--verify-cmd", `${UPDATE} && test -f m/m/deep`]);
});

scenario("a hostile .gitmodules configures nothing", async () => {
  const origin = makeOrigin();
  git(origin.dir, "config", "receive.fsckObjects", "false");
  const a = makeAgent(origin, { env });
  add(a, makeOrigin().dir);
  const ran = join(tempDir(), "ran");
  for (
    const settings of [
      `url = --upload-pack=touch ${ran}\nupdate = !touch ${ran}`,
      `[submodule "m.update\0"]\nurl = !touch ${ran}`,
      `url = x\\"\\n[submodule.m]\\nupdate = !touch ${ran}`,
    ]
  ) {
    await submit(a, settings, 0, `${UPDATE}; test "$(git config submodule.m.update)" = checkout`);
  }
  assert.ok(!existsSync(ran));
});

scenario("no copy of the url's password remains after a check", async () => {
  const origin = makeOrigin();
  git(origin.dir, "clone", "-q", "--bare", ".", "../lib.git");
  const server = await serveGit(join(origin.dir, ".."), { basic: "bob:s3cr3tpw" });
  try {
    origin.url = server.url.replace("//", "//bob:s3cr3tpw@") + "/origin.git";
    const a = makeAgent(origin, { env: WITH_GIT });
    add(a, join(origin.dir, "../lib.git"));
    await submit(a, "url = ../lib.git", 0);
    assert.equal(spawnSync("grep", ["-ra", "s3cr3tpw", join(a.dir, ".git/worktrees")]).status, 1);
    await submit(a, "url = ../lib.git\nignore = all", 0);
  } finally {
    await server.close();
  }
});

scenario("push.recurseSubmodules ignores the submodule checkout that a check left", async () => {
  const a = makeAgent(makeOrigin(), { env });
  const lib = makeOrigin();
  add(a, lib.dir);
  await runJson(a, [
    "submit",
    "--verify-cmd",
    `${UPDATE} && rm -r "$(git rev-parse --git-dir)/modules"`,
  ]);
  pushOutside(lib, { newer: "x\n" });
  git(join(a.dir, "m"), "pull", "-q");
  agentCommit(a, {});
  git(a.dir, "config", "push.recurseSubmodules", "check");
  await runJson(a, ["submit"]);
});
