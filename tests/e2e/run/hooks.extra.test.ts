/** Which hooks run in a job's clone, and what lies around it. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const WITH_GIT = "PATH=$PATH:/usr/bin";

function setHook({ ada }, name: string, script: string): void {
  write(ada.dir, `.git/hooks/${name}`, `#!/bin/sh\n${script}\n`);
  fs.chmodSync(join(ada.dir, ".git/hooks", name), 0o755);
}

scenario("the hooks that a clone installs run beside the caller's", async () => {
  const world = await night(`${WITH_GIT}; git config core.hooksPath .git/installed
    mkdir .git/installed; echo 'test ! -e own' > .git/installed/pre-commit
    echo 'exit 0' > .git/installed/pre-push; chmod +x .git/installed/*; touch $id
    test $id = good || exit 0
    git add -A; git commit -qm Good; git push -q || git push -q origin HEAD || touch stopped`);
  setHook(world, "pre-commit", "test ! -e callers");
  for (const id of ["own", "callers", "good"]) await world.enqueue(id);
  const { own, callers } = await world.run(1, "--repairs", "0");
  for (const { reason } of [own, callers]) assert.match(reason, /pre-commit/);
  assert.deepEqual(world.files(), ["agentq.json", "good", "list", "stopped"]);
});

scenario("a push fails without any hook, and git's error says why", async () => {
  const world = await night(`${WITH_GIT}; touch work; git add -A; git commit -qm Work
    git fetch -q && ! git -c core.hooksPath= push origin HEAD:main 2> $MARKS/push || exit 65
    agentq submit || exit 65`);
  await world.enqueue("a");
  await world.run();
  assert.match(fs.readFileSync(join(world.marks, "push"), "utf8"), /Do not push\. When you exit/);
  assert.deepEqual(world.files(), ["agentq.json", "list", "work"]);
});

scenario("a tool that replaces a hook does not turn off the caller's", async () => {
  const world = await night(`echo 'test ! -e own' > .git/hooks/pre-commit; touch $id`);
  setHook(world, "pre-commit", "test ! -e callers");
  for (const id of ["own", "callers", "good"]) await world.enqueue(id);
  const { own, callers } = await world.run(1, "--repairs", "0");
  for (const { reason } of [own, callers]) assert.match(reason, /pre-commit/);
  assert.deepEqual(world.files(), ["agentq.json", "good", "list"]);
});

scenario("the caller's hook runs once for a commit, also behind a tool that calls it", async () => {
  const world = await night(`${WITH_GIT}; touch $id; case $id in *chained)
      mv .git/hooks/pre-commit .git/hooks/old
      echo 'PRE_COMMIT_RUNNING_LEGACY=1 .git/hooks/old' > .git/hooks/pre-commit
      chmod +x .git/hooks/pre-commit ;;
    esac
    case $id in own*) git add -A; git commit -qm $id || exit 65 ;; esac`);
  setHook(world, "pre-commit", `echo >> $MARKS/calls; test -z "$PRE_COMMIT_RUNNING_LEGACY"`);
  for (const id of ["plain", "chained", "own", "own-chained"]) await world.enqueue(id);
  await world.run(0, "--repairs", "0");
  assert.equal(fs.readFileSync(join(world.marks, "calls"), "utf8"), "\n".repeat(4));
});

scenario("neither the agent, the setup nor a check sees a core.hooksPath", async () => {
  const isUnset = `${WITH_GIT}; git config core.hooksPath; test $? = 1 || exit 65`;
  const settings = { setup: { run: isUnset, inputs: ["list"] } };
  const world = await night(`${isUnset}; touch work`, { check: isUnset, settings });
  await world.enqueue("a");
  await world.run(0, "--repairs", "0");
});

scenario("the hooks of a global core.hooksPath apply, whoever commits", async () => {
  const home = tempDir();
  write(home, "config", `[core]\nhooksPath = ${home}/hooks\n`);
  write(home, "hooks/pre-commit", "#!/bin/sh\ntest ! -e bad\n");
  fs.chmodSync(join(home, "hooks/pre-commit"), 0o755);
  const world = await night(
    `${WITH_GIT}; touch $id; test $id = good || exit 0
    touch bad; git add -A; git commit -qm Bad && exit 65; rm bad`,
    { env: { GIT_CONFIG_GLOBAL: join(home, "config") } },
  );
  for (const id of ["bad", "good"]) await world.enqueue(id);
  assert.match((await world.run(1, "--repairs", "0")).bad.reason, /pre-commit/);
  assert.deepEqual(world.files(), ["agentq.json", "good", "list"]);
});

scenario("a hook that lacks its program is skipped, until the agent installs it", async () => {
  const world = await night(`touch $id; test $id = installs || exit 0
    echo 'exit 1' > .git/lint; /bin/chmod +x .git/lint`);
  setHook(world, "pre-commit", ".git/lint");
  for (const id of ["a", "b", "installs"]) await world.enqueue(id);
  const { stderr } = await world.startRun("--repairs", "0").done;
  assert.equal(stderr.match(/: Do [ab]: the pre-commit hook is not applied/g)?.length, 1, stderr);
  assert.deepEqual(world.files(), ["a", "agentq.json", "b", "list"]);
});

scenario("hooks that object to the branch or the title leave a way to land", async () => {
  const world = await night(`${WITH_GIT}; touch work
    case $text in *"use feat"*) git add -A; git commit -qm "feat: work" ;; esac`);
  setHook(world, "pre-commit", "! grep -q heads/main .git/HEAD");
  setHook(world, "commit-msg", `grep -q '^feat: ' "$1" || { echo use feat; exit 1; }`);
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(world.runs(), ["a job", "a repair"]);
  const { stdout } = await world.follow("agentq log --tasks");
  assert.match(stdout, /feat: work/);
});

scenario("a refusal of its content leaves a job on the queue's branch", async () => {
  const world = await night("if [ -e bad ]; then /bin/rm bad; else touch bad work; fi");
  setHook(world, "pre-commit", "test ! -e bad && grep -q heads/main .git/HEAD");
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(world.runs(), ["a job", "a repair"]);
  assert.deepEqual(world.files(), ["agentq.json", "list", "work"]);
});

scenario("the job's stamp joins the message's trailers, with and without git", async () => {
  const world = await night(`touch $id; case $id in
    git) ${WITH_GIT}; git add -A; git commit -qm One -m "Refs: #4" ;;
    ours) agentq commit -m "$(printf 'Two\\n\\nNotes:\\nsome\\n\\nRefs: #5')" ;;
    plain) agentq commit -m "fix: three" ;;
  esac`);
  for (const id of ["git", "ours", "plain"]) await world.enqueue(id);
  await world.run();
  const parsed = git(world.origin.dir, "log", "--format=%s|%(trailers:only)", "main");
  assert.match(parsed, /^One\|Refs: #4\nJob-Stamp: /m);
  assert.match(parsed, /^Two\|Refs: #5\nJob-Stamp: /m);
  assert.match(parsed, /^fix: three\|Job-Stamp: /m);
});

scenario("a worktree beside the clone is the job's own, and goes with it", async () => {
  const world = await night(`${WITH_GIT}; git worktree add -q --detach ../feature || exit 65
    echo $PWD > $MARKS/$id; test $id = lands || { touch ../feature/work; exit 65; }; touch $id`);
  for (const id of ["fails", "lands"]) await world.enqueue(id);
  const { fails } = await world.run(1);
  assert.ok(fs.existsSync(join(fails.clone, "../feature/work")));
  assert.ok(!fs.existsSync(dirname(fs.readFileSync(join(world.marks, "lands"), "utf8"))));

  const clones = dirname(dirname(fails.clone));
  write(clones, "other/work", "");
  await world.run();
  assert.ok(fs.existsSync(join(clones, "other/work")));
});
