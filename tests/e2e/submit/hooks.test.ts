/** A submit meets the clone's `pre-push` hook, and its `--title` the `commit-msg` hook. */
import assert from "node:assert/strict";
import { chmodSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { git, write } from "../../helpers/git.ts";
import { toolPath } from "../harness/agent.ts";
import { withWorld } from "./world.ts";

function hook({ dir }, path, script) {
  write(dir, path, `#!/bin/sh\n${script}\n`);
  chmodSync(join(dir, path), 0o755);
}
const RECORD = 'echo "$AGENTQ $1 $2 $(ls Makefile) $(cat)" >> ~/calls';
const calls = ({ home }) => readFileSync(join(home, "calls"), "utf8").trim().split("\n");

test("pre-push gets git's arguments, and a rejection neither publishes nor withdraws anything", () =>
  withWorld(async ({ ada, ben, origin, server, files }) => {
    const base = git(ada.dir, "rev-parse", "HEAD");
    await ben("save Newer theirs; git push");
    hook(ada, ".git/own/pre-push", `${RECORD}\n! grep -q private one`);
    await ada("git config core.hooksPath .git/own; git fetch; save One one; mkdir sub");
    await ada("cd sub; agentq submit --no-wait");
    const head = git(ada.dir, "rev-parse", "HEAD");
    assert.deepEqual(calls(ada), [
      `1 origin ${server.url}/origin.git Makefile HEAD ${head} refs/weave/queue ${base}`,
    ]);
    const refs = git(origin, "for-each-ref");
    await ada("echo private > one; git commit -qa --amend --no-edit");
    const { error } = await ada.json("submit");
    assert.deepEqual([error.code, error.details.hook], ["hook-failed", "pre-push"]);
    assert.doesNotMatch(error.hint, /no-verify/);
    assert.equal(git(origin, "for-each-ref"), refs);
    await ada("agentq submit --no-verify");
    assert.deepEqual([files(), calls(ada).length], [["one", "theirs"], 2]);
  }));

test("a hook that lacks a program gets the advice to install it", () =>
  withWorld(async ({ ada }) => {
    hook(ada, ".git/hooks/pre-push", "absent-tool check");
    await ada("save One one");
    const { error } = await ada.json("submit");
    assert.match(error.details.output, /absent-tool/);
    assert.match(error.hint, /Install what its output names/);
  }));

test("pre-push runs once, also if the origin is away at first", () =>
  withWorld(async ({ ada, offline, files }) => {
    hook(ada, ".git/hooks/pre-push", `${RECORD}\ntest ! -e bad`);
    await offline(async () => {
      await ada("save Bad bad; agentq submit --offline", 1);
      await ada("git reset -q --hard HEAD~; save One one; agentq submit --offline --no-wait");
    });
    await ada("agentq submit");
    await offline(() => ada("save Two two; agentq submit", 2));
    await ada("agentq submit");
    assert.deepEqual([files(), calls(ada).length], [["one", "two"], 3]);
  }));

test("the advice of doctor and of a rejection gets past a hook", () =>
  withWorld(async ({ ada, files }) => {
    hook(ada, ".git/hooks/pre-push", '[ "$(git branch --show-current)" != main ]');
    const rejected = await ada("save One one; agentq submit", 1);
    await ada(`${/git switch.*/.exec(rejected)![0]}; agentq submit`);
    const { message } = (await ada.json("doctor")).checks.find(({ name }) => name === "pre-push");
    hook(ada, ".git/hooks/pre-push", `set -eu\n${message.split("with: ")[1]}\nexit 1`);
    await ada("save Two two; agentq submit");
    await ada("git push origin HEAD:refs/heads/other", 1);
    assert.deepEqual(files(), ["one", "two"]);
  }));

test("pre-push sees a task's branch as git shows it", () =>
  withWorld(async ({ ada }) => {
    const record = 'read -r from new to _; echo "$* $from $new $to $GIT_PREFIX $GIT_EXEC_PATH"';
    hook(ada, ".git/hooks/pre-push", `${record} >> ~/calls`);
    await ada(`git switch -qc feat/one origin/main; mkdir sub; cd sub; save One one
      git push --dry-run origin feat/one; agentq submit --no-wait`);
    const [ofGit, ofSubmit] = calls(ada);
    assert.match(ofGit, / refs\/heads\/feat\/one sub\/ /);
    assert.equal(ofSubmit, ofGit);
  }));

test("pre-push sees no branch on which work lands", () =>
  withWorld(async ({ ada }) => {
    await ada("git push origin main:release; git remote set-head origin main");
    hook(ada, ".git/hooks/pre-push", "! grep -E 'refs/heads/\\S+ \\w+$|weave/main'");
    await ada("save One one; agentq submit --no-wait --branch release");
    await ada(`git config push.default upstream; git switch -qc job origin/main
      save Two two; agentq submit --no-wait`);
    await ada("git switch -q --detach; save Three three; agentq submit --no-wait");
    await ada("git switch -qc own; save Four four; agentq submit --no-wait", 1);
  }));

test("the commit hooks get the variables that git gives them", () =>
  withWorld(async ({ ada }) => {
    const variables = "$GIT_AUTHOR_NAME $GIT_AUTHOR_EMAIL $GIT_AUTHOR_DATE $GIT_PREFIX";
    for (const name of ["pre-commit", "commit-msg", "post-commit"]) {
      hook(ada, `.git/hooks/${name}`, `echo "${variables} $GIT_EXEC_PATH \${PATH%%:*}" >> ~/calls`);
    }
    for (const program of ["git", "agentq"]) {
      await ada(`mkdir -p sub; cd sub; touch ${program}; git add .
        GIT_AUTHOR_NAME=Zoë GIT_AUTHOR_DATE='1700000000 +0100' ${program} commit -m One
        ${program} commit --amend -m Two`);
    }
    await ada("cd sub; agentq submit --no-wait --title Three");
    assert.match(calls(ada)[0], /^Zoë \S+ @1700000000 \+0100 sub\/ /);
    assert.deepEqual(calls(ada), Array(13).fill(calls(ada)[0]));
  }));

test("a hook that fails on the work tree does not hold up a revert", () =>
  withWorld(async ({ ada, files }) => {
    await ada("save Bad bad; agentq submit");
    hook(ada, ".git/hooks/pre-push", "test ! -e bad");
    await ada("agentq revert 0");
    assert.deepEqual(files(), []);
  }));

test("the hooks of agentq, Git LFS and husky need no git", () =>
  withWorld(async ({ ada }) => {
    const submit = (name) =>
      ada(`echo 1 > ${name}; PATH=$HOME:${toolPath()} agentq submit --no-wait -m ${name}`);
    await ada("agentq init --hook");
    await submit("one");
    await ada("git lfs install --local --force");
    await submit("two");
    hook(ada, ".git/husky/_/pre-push", '. "$(dirname "$0")/h"');
    write(ada.dir, ".git/husky/_/h", "sh -e .git/husky/pre-push");
    write(ada.dir, ".git/husky/pre-push", 'git lfs pre-push "$@"\n');
    await ada("git config core.hooksPath .git/husky/_");
    await submit("three");
    await ada("echo false >> .git/husky/pre-push; save Four four; agentq submit", 1);
  }));

test("commit-msg sees a --title above the commit's trailers", () =>
  withWorld(async ({ ada, titles }) => {
    hook(ada, ".git/hooks/commit-msg", 'head -1 "$1" | grep -q ^feat: && grep -q ^Signed "$1"');
    await ada("echo 1 > one; git add one; git commit -qsm 'feat: one'");
    assert.equal((await ada.json("submit --title Added")).error.details.hook, "commit-msg");
    await ada("agentq submit --title 'feat: the first'");
    assert.deepEqual(titles(), ["feat: the first"]);
  }));

test("the body of -m survives a rejection and an amended scratch message", () =>
  withWorld(async ({ ada, origin }) => {
    hook(ada, ".git/hooks/pre-push", "test ! -e bad");
    await ada("save wip bad; agentq submit -m 'Add the export\n\nCloses #12'", 1);
    await ada("git mv bad good; git commit -q --amend -m Export; agentq submit");
    await ada("save Next next; agentq submit");
    assert.match(git(origin, "log", "-1", "--format=%B", "main~"), /Closes #12/);
    assert.doesNotMatch(git(origin, "log", "-1", "--format=%B", "main"), /Closes/);
  }));
