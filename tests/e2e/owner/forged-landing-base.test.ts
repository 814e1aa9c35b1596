/** Anybody can write the header of a landing base, so the branch's rules judge what lands. */
import assert from "node:assert/strict";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { objectionToJobsSettings } from "../../../src/landing/client/submission/admit/job-settings.ts";
import { TOKENS } from "../../helpers/dummy-secrets.ts";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";

/**
 *   ──old────both───tip       The task has the files of `both`, and one of its own. The base has the files of the
 *       \   /                 tip, so the task undoes the tip. Yet each file that this changes is as a parent has it.
 *   ──side──base───task       `old` is a parent of the base, and of the task.
 */
const history = ({ old, tip, settings = {} }) => `
  echo '${JSON.stringify({ gate: "off", ...settings })}' > agentq.json; save Settings
  git checkout -qb side; save Side side; git checkout -q main
  ${old}; save Old; git tag old
  git merge -q --no-edit side; git tag both
  ${tip}; save Tip; git push -q`;

const forge = ({ parents = "old side", named = "origin/main" } = {}) => `
  base=$({
    echo "tree $(git rev-parse origin/main^{tree})"
    git rev-parse ${parents} | sed 's/^/parent /'
    echo "author $(git var GIT_AUTHOR_IDENT)"; echo "committer $(git var GIT_AUTHOR_IDENT)"
    echo "agentq-landing-base $(git rev-parse ${named}^{tree})"; echo; echo Merge
  } | git hash-object -t commit -w --stdin)
  git reset -q --hard both; echo own > own; git add own
  git reset -q --hard $(git commit-tree -p $base -p old -m Task $(git write-tree))`;

const ruled = (method) =>
  history({
    old: "echo old > protected; echo old > reviewed; echo old > checked",
    tip: "for f in protected protected-too reviewed reviewed-too checked; do echo new > $f; done",
    settings: {
      method,
      protect: ["protected*"],
      review: ["reviewed*"],
      verify: [{ run: "grep new checked", paths: ["checked"] }],
    },
  });

for (
  const [method, name, parents] of [
    ["squash", "is the merge base", "old side"],
    ["merge", "is the merge base", "old side"],
    ["rebase", "is the merge base", "old side"],
    ["merge", "holds the tip", "origin/main side"],
  ]
) {
  scenario(
    `${method}: the rules see what lands if a forged base ${name}`,
    () =>
      withWorld(async ({ ada, ben, origin }) => {
        await ada(ruled(method) + forge({ parents }));
        const tip = git(origin, "rev-parse", "main");
        const refused = await ada.json("submit");
        assert.equal(refused.reason, "protected path changed", JSON.stringify(refused));
        assert.deepEqual(refused.files, ["protected", "protected-too"]);

        const held = await ada.json("submit --allow-protected");
        assert.equal(held.reason, "needs approval", JSON.stringify(held));
        assert.deepEqual(held.files, ["reviewed", "reviewed-too"]);
        const { patch } = await ben.json(`show ${held.ticket} --patch`);
        const approved = await ben(`agentq approve ${held.ticket} --yes`, 1);
        for (const text of [patch, approved]) {
          assert.match(text, /b\/reviewed\n@@.*\n-new\n\+old\n/);
          assert.match(text, /--- a\/reviewed-too\n\+\+\+ \/dev\/null/);
        }
        assert.match(approved, /grep new checked/);
        assert.equal(git(origin, "rev-parse", "main"), tip);
      }),
  );
}

scenario(
  "an amended base is no merge base, so the task undoes nothing",
  () =>
    withWorld(async ({ ada, origin }) => {
      await ada(`${ruled("squash")}${forge({ named: "both" })}\nagentq submit`);
      assert.equal(git(origin, "diff", "--name-only", "main~", "main"), "own");
    }),
);

for (const gate of ["strict", "lenient"]) {
  scenario(
    `the ${gate} gate refuses a forged base that brings back a secret and deletes files`,
    () =>
      withWorld(async ({ ada, origin }) => {
        await ada(
          history({
            old: `echo ${TOKENS.github} > notes; mkdir node_modules; echo a > node_modules/a.js`,
            tip: "echo none > notes; rm -r node_modules; mkdir lib; seq 101 | split -l1 - lib/",
            settings: { gate },
          }) + forge(),
        );
        const tip = git(origin, "rev-parse", "main");
        const { reason, files } = await ada.json("submit");
        assert.equal(reason, "a merge on the branch was refused");
        for (const path of ["lib/aa", "node_modules/a.js", "notes"]) {
          assert.ok(files.includes(path), path);
        }
        assert.equal(git(origin, "rev-parse", "main"), tip);
      }),
  );
}

scenario(
  "a job cannot bring back earlier settings with a forged base",
  () =>
    withWorld(async ({ ada }) => {
      await ada(
        history({ old: "touch a", tip: `echo '{"verify": "make"}' > agentq.json` }) + forge(),
      );
      const clone = openRepository(ada.dir);
      const context = { repository: () => clone, remote: "origin" };
      const admission = { context, place: { branch: "main" }, session: null };
      const objectionTo = (name) =>
        objectionToJobsSettings(admission, git(ada.dir, "rev-parse", name));
      assert.equal(await objectionTo("both"), null);
      assert.equal((await objectionTo("HEAD"))?.code, "job-changes-settings");
      clone.close();
    }),
);
