/** GitLab's push rules, which judge only the commits that a push to a branch uploads. */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { gitlab } from "../../hosts/fake-gitlab.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf, mainOf, seed } from "../../hosts/hosted-repository.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";

const RULES = `#!/bin/sh
no() { echo "GitLab: $1" >&2; exit 1; }
while read -r old new ref; do
  case $ref in refs/heads/*) ;; *) continue ;; esac
  [ ! -e names ] || [ $ref = refs/heads/main ] || no "Branch name '$ref' does not follow the pattern 'x'"
  ! git log --format=%s $new --not --all | grep -q WIP || no "Commit message contains the forbidden pattern 'WIP'"
  ! git log -m --format= --name-only $new --not --all | grep -q 'sql$' || no 'File name dump.sql was prohibited by the pattern "sql$".'
done
`;

function withRules(name, method, body) {
  scenario(`${method}: ${name}`, async () => {
    const repository = await startFake(gitlab);
    try {
      seed(repository, { verify: "true", method });
      writeFileSync(join(repository.dir, "hooks/pre-receive"), RULES, { mode: 0o755 });
      await body(repository, agentOf(repository));
      assert.equal(git(repository.dir, "branch", "--format=%(refname:short)"), "main");
    } finally {
      await repository.server.close();
    }
  });
}

for (const method of ["merge", "rebase", "squash"]) {
  withRules("a forbidden file is not uploaded, and the hint lands", method, async (repo, agent) => {
    const tip = mainOf(repo);
    const commit = agentCommit(agent, { "dump.sql": "rows\n", "a.txt": "a\n" }, "Add a");
    const { error } = await runJson(agent, ["submit"], 2);
    assert.equal(error.code, "push-refused");
    assert.match(error.message, /dump\.sql was prohibited/);
    assert.equal(mainOf(repo), tip);
    assert.throws(() => git(repo.dir, "cat-file", "-e", commit));
    rmSync(join(agent.dir, "dump.sql"));
    for (const words of /then run: agentq (.*) && agentq (.*)/.exec(error.hint).slice(1)) {
      await runJson(agent, words.split(" "));
    }
    assert.equal(git(repo.dir, "diff", "--name-only", tip, "main"), "a.txt");
  });
}

withRules("a forbidden message or branch name stops the ticket", "merge", async (repo, agent) => {
  agentCommit(agent, { "a.txt": "a\n" }, "WIP");
  assert.match((await runJson(agent, ["submit"], 2)).error.message, /forbidden pattern/);
  writeFileSync(join(repo.dir, "names"), "");
  assert.match((await runJson(agent, ["submit"], 2)).error.hint, /allow that name.*"squash"/);
});

withRules("rules about what does not land stop nothing", "squash", async (repo, agent) => {
  agentCommit(agent, { "a.txt": "a\n" }, "WIP");
  await runJson(agent, ["submit", "--title", "Add a"]);
  writeFileSync(join(repo.dir, "names"), "");
  agentCommit(agent, { "b.txt": "b\n" }, "Add b");
  await runJson(agent, ["submit"]);
});

withRules("a pull request needs no branch for the rules", "merge", async (repo, agent) => {
  agentCommit(agent, { "a.txt": "a\n" }, "Add a");
  git(agent.dir, "push", "-q", repo.dir, "HEAD:refs/heads/topic");
  const pull = await repo.openPull("topic");
  writeFileSync(join(repo.dir, "names"), "");
  assert.equal((await runJson(agent, ["submit", "--pr", `${pull}`, "--no-wait"])).ticket, 0);
  git(repo.dir, "branch", "-D", "topic");
});
