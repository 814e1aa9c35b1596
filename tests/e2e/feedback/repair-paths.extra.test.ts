/** Each way to repair a stacked task merges it with its landing base, and nothing of the task below lands with it. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { releasedBinary } from "../../helpers/released.ts";
import { scenario } from "../harness/scenario.ts";
import { hintAfter } from "../shared-tasks/steps.ts";
import {
  add,
  assertOnlyMessageConflicts,
  offerIn,
  resolveAs,
  reword,
  say,
  SUBMIT,
  withLibrary,
} from "./library-steps.ts";

const EDIT = resolveAs("limit advice");
const RESOLVE = `${EDIT}; ${SUBMIT}`;
const ABANDON_BELOW = "agentq abandon 2 --keep-above";
const BOTH = ["full limit advice", "apple", "zebra"];
const WITHOUT_BELOW = ["full limit advice", "apple"];

/** Tasks 0 and 1 are Ben's. Ada's task 2 merges with task 0 by name, and her task 3 will conflict with task 1. */
const LANDED = `${add("apple")}; ${say("limit")}; agentq land`;
const WAITING = `${add("apple")}; agentq land; ${say("limit")}`;

function assertBlamesTheMessage({ conflicts }) {
  const found = conflicts.map(({ path, lines, changedBy }) => [
    path,
    lines,
    changedBy.map(({ task }) => task),
  ]);
  assert.deepEqual(found, [["lib.js", ["2-6"], [1]]]);
}

async function assertAborts(ada, command) {
  await ada(`agentq ${command} --abort; test ! -e .git/MERGE_HEAD`);
  assert.equal(await ada("git status --short; git log -1 --format=%s"), "advice\n");
}

async function refuse({ ada, ben }) {
  await ben(LANDED);
  const told = await ada(`${add("zebra")}; ${say("advice")}`, 1);
  assert.match(told, /conflicts with task 1 "limit", which has landed:\n +lib\.js:2-6:/);
}

/** Each leaves the merge of task 3 in progress in Ada's clone. If `submit` does not commit it, it returns the command that does. */
const PATHS = {
  async "a refused submit"({ ada, ben }) {
    await refuse({ ada, ben });
    assertOnlyMessageConflicts(await ada("cat lib.js"));
    await ada("agentq reopen 3");
  },
  async "reopen"({ ada, ben }) {
    await refuse({ ada, ben });
    await assertAborts(ada, "sync");
    await ada("agentq reopen 3");
    await assertAborts(ada, "reopen");
    assertBlamesTheMessage(await ada.json("reopen 3"));
  },
  async "reopen --with"({ ada, ben }) {
    await ben(WAITING);
    await ada(offerIn(await ada(`${add("zebra")}; ${say("advice")}`)));
    await assertAborts(ada, "reopen");
    assertBlamesTheMessage(await ada.json("reopen 3 --with 1"));
  },
  async "the sync that a waiting submit advises"({ ada, ben }) {
    await ben(`${LANDED}; agentq pause`);
    const submit = `${reword("advice")}; agentq submit -m advice --wait-timeout 0.1`;
    assert.match(await ada(`${add("zebra")}; ${submit}`, 3), /run agentq sync, resolve/);
    await ada("agentq sync", 1);
    await ben("agentq resume");
    return "agentq commit";
  },
};

for (const [name, start] of Object.entries(PATHS)) {
  scenario(
    `${name} shows only the task's own conflict, and both tasks land`,
    () =>
      withLibrary(async ({ ada, ben, landed, titles }) => {
        const conclude = await start({ ada, ben }) ?? "true";
        assertOnlyMessageConflicts(await ada("cat lib.js"));
        await ada(`${EDIT}; ${conclude}; ${SUBMIT}; agentq wait`);
        assert.deepEqual(landed(), BOTH);
        assert.deepEqual(titles(), ["Library", "apple", "limit", "zebra", "advice"]);
      }),
  );
}

for (const name of ["a refused submit", "reopen --with"]) {
  scenario(
    `after ${name}, an abandoned task below stays out`,
    () =>
      withLibrary(async ({ ada, ben, landed }) => {
        await PATHS[name]({ ada, ben });
        await ada(`${RESOLVE}; ${ABANDON_BELOW}; agentq wait`);
        assert.deepEqual(landed(), WITHOUT_BELOW);
      }),
  );

  scenario(
    `after ${name}, a failing task below stays out`,
    () =>
      withLibrary(async ({ ada, ben, landed, files }) => {
        await ada("echo broken > broken.c");
        await PATHS[name]({ ada, ben });
        await ada(`${RESOLVE}; agentq wait`, 1);
        assert.deepEqual(landed(), ["full limit", "apple"]);
        await ada(`${ABANDON_BELOW}; agentq wait`);
        assert.deepEqual([landed(), files()], [WITHOUT_BELOW, ["lib.js"]]);
      }),
  );
}

for (const isAbandoned of [false, true]) {
  const fate = isAbandoned ? "stays out once it is abandoned" : "lands";
  scenario(
    `a shallow clone takes the task over, and the task below ${fate}`,
    () =>
      withLibrary(async ({ ada, ben, server, landed }) => {
        await ben("for i in $(seq 80); do git commit -q --allow-empty -m Old; done; git push -q");
        await ada("git pull -q");
        await refuse({ ada, ben });
        await ben(`agentq clone ${server.url}/origin.git ~/box --depth 1`);
        const box = (script, status?) => ben(`cd ~/box; ${script}`, status);
        await box("agentq reopen 3; agentq reopen --abort; test ! -e .git/MERGE_HEAD");
        assertBlamesTheMessage(JSON.parse(await box("agentq reopen 3 --json 2>/dev/null")));
        assertOnlyMessageConflicts(await box("cat lib.js"));
        await box(`${RESOLVE}; test -s .git/shallow; git fsck`);
        if (isAbandoned) {
          await ada(`agentq sync --abort; ${ABANDON_BELOW}`);
          const stopped = await box("agentq wait", 1);
          assert.match(stopped, /contains a cancelled ticket/);
          assert.deepEqual(landed(), ["full limit", "apple"]);
          const reopened = await box(hintAfter("To land task 3 without that work", stopped));
          await box(`${hintAfter("Then run", reopened)}; agentq wait`);
          assert.deepEqual(landed(), WITHOUT_BELOW);
        } else {
          await box("agentq wait");
          assert.deepEqual(landed(), BOTH);
        }
      }),
  );
}

scenario(
  "a shallow clone resolves with a ticket ahead",
  () =>
    withLibrary(async ({ ada, ben, server, landed }) => {
      await ada(`agentq clone ${server.url}/origin.git ~/box --depth 1`);
      const box = (script) => ada(`cd ~/box; ${script}`);
      await ben(WAITING);
      await box(offerIn(await box(`${add("zebra")}; ${say("advice")}`)));
      assertOnlyMessageConflicts(await box("cat lib.js"));
      await box(`${RESOLVE}; agentq wait; test -s .git/shallow; git fsck`);
      assert.deepEqual(landed(), BOTH);
    }),
);

for (const name of ["reopen", "reopen --with"]) {
  scenario(
    `${name} regenerates a file by a rule that only the branch has`,
    () =>
      withLibrary(async ({ ada, ben, origin, landed }) => {
        const rule = '"regenerate": [{ "paths": ["/copy"], "run": "grep full lib.js > copy" }],';
        await ben(`sed -i '1a ${rule}' agentq.json; save Rule; git push -q`);
        const isAhead = name === "reopen --with";
        const sayInBoth = (word) =>
          `${reword(word)}; grep full lib.js > copy; ${SUBMIT} -m ${word}`;
        await ben(`${add("apple")}; agentq land; ${sayInBoth("limit")}`);
        if (!isAhead) await ben("agentq land");
        await ada(`${add("zebra")}; ${sayInBoth("advice")}`, isAhead ? 0 : 1);
        await ada(isAhead ? "agentq reopen 3 --with 1" : "agentq reopen 3");
        await ada(`${RESOLVE}; agentq wait`);
        assert.deepEqual(landed(), BOTH);
        assert.match(git(origin, "show", "main:copy"), /^\s*return "full limit advice";$/);
      }),
  );
}

scenario(
  "a signed landing base differs each time, and a repeated reopen --with resumes",
  () =>
    withLibrary(async ({ ada, ben, landed }) => {
      await ada(`ssh-keygen -q -t ecdsa -N '' -f ~/key; git config user.signingKey ~/key
      git config gpg.format ssh; git config commit.gpgSign true`);
      await PATHS["reopen --with"]({ ada, ben });
      const base = await ada("git cat-file commit MERGE_HEAD");
      assert.match(base, /^agentq-landing-base [^]*^gpgsig /m);
      await ada(`${EDIT}; agentq reopen 3 --with 1`);
      assert.equal(await ada("git cat-file commit MERGE_HEAD"), base);
      await ada(`${SUBMIT}; agentq wait`);
      assert.deepEqual(landed(), BOTH);
    }),
);

scenario(
  "a resolution of the last release is not moved, and can be made again",
  () =>
    withLibrary(async ({ ada, ben, landed, files }) => {
      const released = (script) => ada(`agentq() { ${releasedBinary()} "$@"; }; ${script}`);
      await ben(WAITING);
      await released(offerIn(await released(`save Lower lower; ${SUBMIT}; ${say("advice")}`)));
      await released(RESOLVE);
      const told = await ada(ABANDON_BELOW);
      assert.match(told, /the resolution of task 3 with task 1 was not kept/);
      await ada(`${offerIn(told)}; ${RESOLVE}; agentq wait`);
      assert.deepEqual([landed(), files()], [WITHOUT_BELOW, ["lib.js"]]);
    }),
);

scenario(
  "a resolution that the last release has begun lands",
  () =>
    withLibrary(async ({ ada, ben, landed, files }) => {
      const released = (script) => ada(`agentq() { ${releasedBinary()} "$@"; }; ${script}`);
      await ben(WAITING);
      await released(offerIn(await released(`save Lower lower; ${SUBMIT}; ${say("advice")}`)));
      await ada(`agentq reopen 3 --with 1; ${RESOLVE}; agentq wait`);
      assert.deepEqual([landed(), files()], [WITHOUT_BELOW, ["lib.js", "lower"]]);
    }),
);
