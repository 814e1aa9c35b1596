/** What `wait` and the next task do after git, or another clone, has rewritten a task. */

import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, hintAfter, SUBMIT, withFixedDate } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const RESOLVE = "printf 'Ben\\nOne\\n' > list";

story(
  "a task on the rebased copy of a landed one keeps its title",
  async ({ ada, ben, titles }) => {
    await ben("save Ben ben; git push -q");
    await ada(`save One one; ${SUBMIT}; git pull -q --rebase; agentq wait`);
    const text = await ada("save Two one.c; agentq submit", 1);
    await ada(`${/agentq reopen \d+/.exec(text)[0]}; ${FIX}; agentq submit; agentq wait`);
    assert.deepEqual(titles(), ["Ben", "One", "Two"]);
  },
);

for (
  const [edit, status] of [["true", 0], ["echo more >> list", 1], ["echo One >> list", 1], [
    "echo more >> one",
    1,
  ]]
) {
  story(`wait exits ${status} after "${edit}" in a rebase's conflict`, async ({ ada, ben }) => {
    await ben("save Ben list; git push -q");
    await ada(`save One list one; ${SUBMIT} || agentq reopen 0; ${RESOLVE}; ${SUBMIT}`);
    await ben("save Other other; git push -q");
    await ada(
      `git pull -q --rebase || { ${RESOLVE}; ${edit}; git add -A; git rebase --continue; }`,
    );
    assert.match(
      await ada("agentq wait", status),
      status ? /has not been submitted/ : /is left to land/,
    );
  });
}

for (const [hint, kept] of [["To keep that task", "fixed"], ["To give those changes up", "One"]]) {
  story(`after a rebase has dropped a fix: ${hint}`, async ({ ada, ben, origin }) => {
    await ben("save Ben list; git push -q");
    await ada(
      `save One list one; ${SUBMIT} || agentq reopen 0; ${RESOLVE}; echo fixed > one; git commit -qam Resolve; ${SUBMIT}`,
    );
    await ben("save Other other; git push -q");
    await ada(`git pull -q --rebase || { ${RESOLVE}; git add -A; git rebase --continue; }`);
    await ada(hintAfter(hint, await ada(SUBMIT, 1)));
    await ada("agentq wait");
    assert.equal(git(origin, "show", "main:one"), kept);
  });
}

for (const isDroppedByGit of [false, true]) {
  const also = isDroppedByGit ? ", but not one that the rebase dropped" : "";
  story(`a rebased task may lack a commit that was set aside${also}`, async (world) => {
    const { ada, ben, origin } = world;
    await ada("save Bad bad.c; save Extra extra; save One one; agentq submit", 1);
    await ben("save Ben ben; git push -q");
    const editor = isDroppedByGit ? "sed -i /Extra/d" : "true";
    await ada(`git fetch -q; GIT_SEQUENCE_EDITOR='${editor}' git rebase -qi origin/main`);
    await ada("agentq sync --set-aside $(git log -1 --format=%H -- bad.c)");
    const text = await ada("agentq submit", isDroppedByGit ? 1 : 0);
    if (isDroppedByGit) assert.match(text, /would undo the changes of task 0 .* to extra$/m);
    else assert.equal(git(origin, "diff", "--name-only", "main~", "main"), "extra\none");
  });
}

story("a draft is carried into a repair that has conflicts", async ({ ada, ben, origin }) => {
  await ada(`save One list one; ${SUBMIT}; echo fixed > one`);
  await ben("save Ben list; git push -q; agentq land");
  const text = await ada(hintAfter("Only if those changes", await ada("agentq reopen 0")), 2);
  await ada(`${RESOLVE}; ${hintAfter("Resolve its conflicts", text)}; agentq submit; agentq wait`);
  assert.equal(git(origin, "show", "main:one"), "fixed");
});

story("a draft is carried onto edits of the same lines", async ({ ada, origin, titles }) => {
  const carry = hintAfter(
    "Only if those changes",
    await ada(`save One one; ${SUBMIT}; echo draft > one; agentq reopen 0`),
  );
  assert.match(
    await ada(hintAfter("hint: Run", await ada(`echo edit > one; ${carry}`, 2))),
    /with conflicts/,
  );
  await ada("echo both > one; agentq submit; agentq wait");
  assert.deepEqual([titles(), git(origin, "show", "main:one")], [["One"], "both"]);
});

for (const then of ["true", "agentq land"]) {
  story(
    `a new task moves onto a stranger's repair, after "${then}"`,
    async ({ ada, ben, titles }) => {
      await ada(BROKEN_STACK);
      await ben(`agentq land; agentq reopen 0; ${FIX}; ${SUBMIT}; ${then}`);
      assert.match(await ben(SUBMIT, 64), /the repair of task 0 has its ticket/);
      assert.match(await ada("save Three three; agentq submit; agentq wait"), /moved your change/);
      assert.deepEqual(titles(), ["One", "Two", "Three"]);
    },
  );
}

for (const order of ["- Ben\\n- One", "- One\\n- Ben"]) {
  story(
    `entries that a rebase orders as ${order} are no part of the next task`,
    async ({ ada, ben, origin }) => {
      const log = (entries) => `printf '## Unreleased\\n- Start\\n${entries}' > CHANGELOG.md`;
      await ada(`${log("")}; save Log; git push -q`);
      await ben(`git pull -q; ${log("- Ben\\n")}; save Ben; git push -q`);
      await ada(`${log("- One\\n")}; save One; ${SUBMIT}`);
      await ada(
        `git pull -q --rebase || { ${log(`${order}\\n`)}; git add -A; git rebase --continue; }`,
      );
      await ada("agentq wait; save Two two; agentq sync; agentq submit");
      assert.equal(git(origin, "show", "--format=%s", "--name-only", "main"), "Two\n\ntwo");
    },
  );
}

story("a moved task whose push fails stays one task", async ({ ada, ben, server, titles }) => {
  await ada(BROKEN_STACK);
  await ben(`agentq land; agentq reopen 0; ${FIX}; agentq submit`);
  server.intercept = ({ url }, response) =>
    url.includes("receive-pack") && Boolean(response.writeHead(403).end());
  await ada(`save Three three; ${SUBMIT}`, 2);
  server.intercept = null;
  await ada("agentq submit; agentq wait");
  assert.deepEqual(titles(), ["One", "Two", "Three"]);
});

story("lines that were moved beside a rebase's conflict survive sync", async ({ ada, ben }) => {
  const log = (old, added) =>
    `printf '## Unreleased\\n${old}\\n- C\\n- D\\n${added}' > CHANGELOG.md`;
  await ada(`${log("- A\\n- B", "")}; save Log; git push -q`);
  await ben(`git pull -q; ${log("- A\\n- B", "- Ben\\n")}; save Ben; git push -q`);
  await ada(`${log("- A\\n- B", "- One\\n")}; save One; ${SUBMIT}`);
  const resolve = log("- B\\n- A", "- Ben\\n- One\\n");
  await ada(`git pull -q --rebase || { ${resolve}; git add -A; git rebase --continue; }`);
  assert.match(await ada("agentq wait", 1), /has not been submitted/);
  assert.match(await ada("agentq sync; cat CHANGELOG.md"), /- B\n- A\n/);
});

story("other clones know the title of a task that ends in a merge", async ({ ada, ben }) => {
  await ben("save Ben ben; git push -q");
  await ada(`save One one; agentq sync; ${SUBMIT}`);
  assert.equal(JSON.parse(await ben("agentq status --json")).open[0].title, "One");
});

story(
  "the commands of show lead a stranger from a blocked task to the repair",
  async ({ ada, ben, titles }) => {
    await ada(BROKEN_STACK);
    await ben("agentq land");
    const parent = await ben(hintAfter("To see what it needs", await ben("agentq show 1")));
    await ben(`${hintAfter("To repair it", parent)}; ${FIX}; agentq submit; agentq wait`);
    assert.deepEqual(titles(), ["One", "Two"]);
  },
);

story(
  "a blocked task that has merged the landing of a resolution passes the gate",
  async ({ ada, ben, titles }) => {
    await ada("save Start list; git push -q");
    await ben(`git pull -q; echo Ben >> list; save Ben; ${SUBMIT}`);
    await ada(`echo One >> list; save One; ${SUBMIT}; agentq reopen 1 --with 0`);
    await ada(`printf 'Start\\nOne\\nBen\\n' > list; ${SUBMIT}`);
    await ben("agentq land");
    await ada(`save Two one.c; ${SUBMIT}; agentq sync; echo Three >> list; save Three; ${SUBMIT}`);
    await ada(`agentq wait || agentq reopen 3; ${FIX}; ${SUBMIT}; agentq wait`);
    assert.deepEqual(titles(), ["Start", "Ben", "One", "Two", "Three"]);
  },
);

story(
  "a repair that repeats a merge of the task above it is not built on that task",
  async (world) => {
    const { ada, ben, titles } = world;
    const at = withFixedDate();
    await ben("save Ben ben; git push -q");
    await ada(at(`save One one.c; ${SUBMIT}; agentq sync; save Two two; ${SUBMIT}`));
    await ada(at(`agentq wait || agentq reopen 0; ${FIX}; ${SUBMIT}; agentq wait`));
    assert.deepEqual(titles(), ["Ben", "One", "Two"]);
  },
);

story("a cancelled task's edit in a merge does not land with the next task", async (world) => {
  const { ada, ben } = world;
  await ben("save Ben ben; git push -q");
  await ada(`save One one; ${SUBMIT}; agentq sync
    touch extra; git add extra; git commit -q --amend --no-edit
    save Two two; ${SUBMIT}; agentq cancel 1; git reset -q --hard HEAD^`);
  assert.match(await ada("save Three three; agentq submit", 1), /nothing was queued/);
});

story(
  "tasks stay apart on a stack whose repair by a stranger has partly landed",
  async ({ ada, ben, titles }) => {
    await ada(`${BROKEN_STACK}; save Three three; ${SUBMIT}`);
    await ben(`agentq land; agentq reopen 0; ${FIX}; echo Ben > list; ${SUBMIT}`);
    await ada(`save Four list; ${SUBMIT}; save Five five; ${SUBMIT}`);
    await ben("agentq land --max 2");
    await ada(hintAfter("To move it onto", await ada("agentq wait 6", 1)));
    await ada("printf 'Ben\\nFour\\n' > list; agentq submit; agentq wait");
    assert.deepEqual(titles(), ["One", "Two", "Three", "Four", "Five"]);
  },
);
