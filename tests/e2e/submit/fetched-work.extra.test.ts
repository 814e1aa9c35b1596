/** Commits that a clone has fetched land with its own only if the agent says so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "./world.ts";

const PROPOSE =
  "save Proposal proposal; git push origin HEAD:refs/pull/1/head; git reset --hard @~";

test("each way to fetch a pull request gets a question, and nothing is published", () =>
  withWorld(async ({ ada, ben, origin, files, titles }) => {
    await ada(PROPOSE);
    const proposal = git(origin, "rev-parse", "refs/pull/1/head");
    let error;
    for (
      const fetch of [
        "git fetch origin pull/1/head; git checkout FETCH_HEAD; save Own own",
        "git pull origin pull/1/head; save Own own",
        "save Own own; git pull --no-rebase origin pull/1/head",
        "save Own own; git pull --rebase origin pull/1/head",
        "git fetch origin pull/1/head:pr; git switch pr; save Own own",
      ]
    ) {
      await ben("git switch -C main origin/main; git reflog expire --expire=all --all");
      // The last fetch overwrites FETCH_HEAD, so only a reflog knows.
      await ben(`${fetch}; git fetch`);
      ({ error } = await ben.json("submit"));
      assert.deepEqual([error?.code, error?.details.fetched], ["other-branch", [proposal]], fetch);
    }
    assert.equal(git(origin, "for-each-ref", "refs/weave"), "");
    await ben("agentq wait", 1);
    await ben(error.details.setAside);
    assert.deepEqual([files(), titles()], [["own"], ["Own"]]);
  }));

test("a CI job's checkout of a pull request asks, and one of the branch does not", () =>
  withWorld(async ({ ada, ben, files }) => {
    const job = (ref, name) =>
      `url=$(git remote get-url origin); git init -q ~/${name}; cd ~/${name}; git remote add origin $url
      git fetch --depth 1 origin ${ref}; git checkout FETCH_HEAD; echo x > ${name}`;
    await ada(PROPOSE);
    await ben(job("main", "one"));
    await ada("save Later later; git push");
    await ben("cd ~/one; agentq submit -m One");
    const question = await ben(`${job("pull/1/head", "two")}; agentq submit -m Two`, 1);
    assert.deepEqual(files(), ["later", "one"]);
    await ben(`cd ~/two; ${/agentq submit --include .*/.exec(question)[0]}`);
    assert.deepEqual(files(), ["later", "one", "proposal", "two"]);
  }));

test("fetched commits alone, their repair, and those of a queued task need no answer", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("save One one; echo broken >> main.c; save Two two");
    await ben(`git pull ${ada.dir} main; agentq submit`, 1);
    await ben("agentq reopen 0; git checkout origin/main main.c; agentq submit");
    await ada("git fetch; git reset --hard origin/main; save Three three; agentq submit --no-wait");
    await ben(`agentq sync; git pull --no-rebase ${ada.dir} main; save Four four; agentq submit`);
    assert.deepEqual(files(), ["four", "one", "three", "two"]);
  }));

test("merges and rebuilt commits that the clone has pushed stay its own when it fetches them", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ben("git switch -c topic; save One one; save Two two; save Three three");
    await ben("agentq sync --set-aside HEAD~");
    await ada("save Later later; git push");
    await ben("git pull --no-rebase origin main; git push -u origin topic; git fetch");
    await ben("save Four four; agentq submit");
    assert.deepEqual(files(), ["four", "later", "one", "three"]);
  }));

test("--merge answers for what the clone has merged from another remote", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("save Upstream upstream");
    await ben(`git pull --no-ff ${ada.dir} main; save Own own; agentq submit`, 1);
    await ben("agentq submit --merge");
    assert.deepEqual(files(), ["own", "upstream"]);
  }));

test("below level 0.15, fetched commits land as before", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada(
      `sed -i 's/"requires": "[0-9.]*"/"requires": "0.13"/' agentq.json; save Old; git push`,
    );
    await ada(PROPOSE);
    await ben("git pull; git pull origin pull/1/head; save Own own; agentq submit");
    assert.deepEqual(files(), ["agentq.json", "own", "proposal"]);
  }));
