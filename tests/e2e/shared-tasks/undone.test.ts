/** Every kind of clone gives the same answer about a landing that was undone. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { container, FIX, hintAfter, withFixedDate } from "./steps.ts";
import { inTurn } from "../../helpers/size.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const JOB = `${FIX}; agentq submit -m One --key job`;
const GIT_REVERT = "git pull -q; git revert --no-edit HEAD; git push -q";
const BY_HAND = "git rm -q one.c; save Tidy tidy; git push -q";
const LATER = "git pull -q; save Later later; git push -q";

const UNDOS = [
  ["git revert", GIT_REVERT, "landed", "reverted"],
  ["an edit", BY_HAND, "landed", "reverted"],
  ["a force-push", "git reset -q --hard HEAD^; git push -qf", "landed", "removed"],
  ["a revert of the revert", `agentq revert 0; ${GIT_REVERT}`, "reverted", "landed"],
];

for (const [row, [name, undo, state, reason]] of UNDOS.entries()) {
  story(`after ${name}, a landing counts as ${reason}`, async ({ ada, ben, server, files }) => {
    await ada(`${JOB}; ${undo}; ${LATER}`);
    const stands = reason === "landed";
    const url = `${server.url}/origin.git`;
    const places = {
      none: `mkdir -p ~/none; cd ~/none; export AGENTQ_STATE=~/none.state AGENTQ_REMOTE=${url}`,
      full: container("full", url, ""),
      shallow: container("shallow", url),
    };
    let stop;
    for (const kind of [...inTurn(row, ["none", "full"]), "shallow"]) {
      const enter = places[kind];
      const json = async (words, status) =>
        JSON.parse(await ben(`${enter}; agentq ${words} --json 2>/dev/null`, status));
      const document = await json("status --key job", 0);
      assert.deepEqual([kind, document.state, document.onBranch], [kind, state, stands]);
      assert.match(
        await ben(`${enter}; agentq status 0`),
        stands ? /is on the branch/ : /no longer on the branch/,
      );
      for (const task of inTurn(row, ["0", "--key job"])) {
        assert.equal((await json(`wait ${task}`, stands ? 0 : 1)).reason, reason, kind);
      }
      if (kind !== "none") stop = await ben(`${enter}; ${JOB}`, stands ? 0 : 1);
    }
    assert.equal(files().includes("one.c"), stands);
    if (stands) return;

    if (reason === "removed") await ada("agentq resume --accept-tip $(git rev-parse HEAD)");
    await ben(`${places.shallow}; ${hintAfter("Only if the user asks", stop)}`);
    assert.ok(files().includes("one.c"));
    await ben(`${container("next", url)}; ${JOB}; agentq wait --key job`);
  });
}

story(
  "a repeat in the job's own clone can go on without the change, or land it",
  async ({ ada, files }) => {
    await ada(`${JOB}; ${GIT_REVERT}`);
    const stop = await ada(JOB, 1);
    await ada("agentq submit", 1);
    await ada(`${hintAfter("To go on without it", stop)}; save Two two; agentq submit`);
    // The stop has not said who reverted the task, or why.
    assert.match(await ada("agentq wait", 1), /Task 0 landed, but commit \w+ reverted it/);
    await ada("agentq wait");
    assert.deepEqual(files(), ["two"]);
    await ada(hintAfter("Only if the user asks", await ada(JOB, 1)));
    assert.deepEqual(files(), ["one.c", "two"]);
  },
);

story("a change that is made again with its first date lands after a revert", async (world) => {
  const { ada, files } = world;
  const at = withFixedDate();
  await ada(at(`${JOB}; ${GIT_REVERT}`));
  await ada(at(hintAfter("Only if the user asks", await ada(at(JOB), 1))));
  assert.deepEqual(files(), ["one.c"]);

  await ada(at(`${GIT_REVERT}; ${FIX}; save One; agentq sync; agentq submit`));
  assert.deepEqual(files(), ["one.c"]);
});

story("a repeat stops if one of its files was undone", async ({ ada, ben, server }) => {
  await ada(`echo entry > list; ${JOB}; ${BY_HAND}`);
  assert.equal((await ben.json("status 0")).onBranch, null);
  const enter = container("job", `${server.url}/origin.git`);
  assert.match(await ben(`${enter}; ${JOB}`, 1), /its change to one.c is no longer/);
});

story(
  "a neighbouring entry of a list hides neither a landing nor its undo",
  async ({ ada, ben, server }) => {
    const job = (name) => `echo ${name} >> list; echo ${name} > ${name}; agentq submit -m ${name}`;
    await ada(
      `save List list; git push -q; ${job("one")}; ${job("two")}; ${GIT_REVERT}; ${job("three")}`,
    );
    const enter = container("job", `${server.url}/origin.git`);
    assert.match(await ben(`${enter}; agentq wait 0; agentq status 0`), /is on the branch/);
    assert.match(
      await ben(`${enter}; agentq status 1; agentq wait 1`, 1),
      /no longer on the branch/,
    );
  },
);

story("a bare wait and the lists do not examine the tip", async ({ ada, ben }) => {
  await ada(`${JOB} --no-wait; rm one.c; agentq submit -m Undo --no-wait`);
  await ben("agentq land");
  await ada("agentq wait");
  assert.match(await ada("agentq log --tasks --json"), /"onBranch":null[^]*"onBranch":null/);
  assert.match(
    await ada(hintAfter("To read that change", await ada("agentq wait 0", 1))),
    /\+int one/,
  );
});

story("every clone finds a git revert that the files hide", async ({ ada, ben, server }) => {
  const job = "sed -i s/^5$/five/ list; agentq submit -m Five --key job";
  await ada(`seq 9 > list; save List; git push -q; ${job}; ${GIT_REVERT}
    sed -i s/^6$/six/ list; save Six; for n in $(seq 40); do save $n later; done; git push -q`);
  const url = `${server.url}/origin.git`;
  const none = `mkdir -p ~/none; cd ~/none; export AGENTQ_STATE=~/none.state AGENTQ_REMOTE=${url}`;
  const [full, shallow] = [container("full", url, ""), container("shallow", url)];
  for (const enter of [none, full, shallow]) {
    assert.match(await ben(`${enter}; agentq wait --key job`, 1), /commit \w+ reverted it/);
    assert.match(await ben(`${enter}; agentq status 0`), /no longer on the branch/);
    if (enter !== none) await ben(`${enter}; ${job}`, 1);
  }
  assert.equal(await ben(`${shallow}; git rev-list --count origin/main`), "1\n");
});

story("code that has moved is not called reverted", async ({ ada }) => {
  await ada(`${JOB}; git rm -q one.c; echo 'long one = 0;' > all.c; save Move; git push -q`);
  const text = await ada("agentq wait --key job", 1);
  assert.match(text, /undone or moved/);
  assert.doesNotMatch(text, /reverted/);
});

for (const [variable, flag] of [["", "--key job"], ["job", ""]]) {
  story(`the steps after a hidden revert land it, with ${flag || "AGENTQ_KEY"}`, async (world) => {
    const { ada, ben, server } = world;
    const job = `sed -i s/^5$/five/ list; agentq submit -m Five ${flag}`;
    const keyed = `export AGENTQ_KEY=${variable}`;
    await ada(`${keyed}; seq 9 > list; save List; git push -q; ${job}; ${GIT_REVERT}
      sed -i s/^6$/six/ list; save Six; git push -q`);
    const enter = `${container("job", `${server.url}/origin.git`)}; ${keyed}`;
    const [, steps, submit] = /land it again, run\s+(.* && (.*))/.exec(
      await ben(`${enter}; ${job}`, 1),
    );
    assert.match(await ben(`${enter}; ${steps}`, 1), /Merge conflict in list/);
    await ben(`${enter}; git checkout -q --ours list; sed -i s/^5$/five/ list
      git commit -qa --no-edit; ${submit}; agentq wait --key job`);
    assert.match(await ada("git pull -q; cat list"), /five\nsix/);
  });
}
