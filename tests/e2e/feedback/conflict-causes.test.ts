/** A conflict names the task that changed its lines, and `wait` acts on it. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";

const edit = (script, title) => `sed -i '${script}' list; agentq submit --no-wait -m ${title}`;

/** Ada has a shallow clone, and no git. */
const story = (name, body) =>
  scenario(name, () =>
    withWorld(async (world) => {
      const { ada, ben, server } = world;
      await ben("seq 30 > list; seq 3 > other; save List; git push -q");
      await ada(
        `find . -mindepth 1 -delete; ln -s /bin/false ~/git; agentq clone --depth 1 ${server.url}/origin.git .`,
      );
      const boundary = await ada("cat .git/shallow");
      await body(world);
      assert.equal(await ada("cat .git/shallow"), boundary);
    }));

story(
  "a conflict names the middle of a stack that changes one file, waiting or landed",
  async ({ ada, ben }) => {
    await ben(
      [edit("25s/$/ low/", "Low"), edit("10s/$/ ben/", "Middle"), edit("1i top", "Top")].join(";"),
    );
    const offer = /with task 1 "Middle"[^]*run (agentq reopen 3 --with 1)$/m;
    assert.match(await ada(edit("10s/$/ ada/", "Mine")), offer);
    const [, command] = offer.exec(await ada("agentq wait --wait-timeout 600", 3));
    assert.match(
      await ada(`${command}; agentq reopen --abort`),
      /^ {2}list:10-14, changed by task 1 "Middle"$/m,
    );

    const landed = (await ben("agentq land --json --quiet")).trim().split("\n").map((line) =>
      JSON.parse(line)
    );
    assert.equal(landed.find(({ ticket }) => ticket === 3).command, "agentq reopen 3");
    assert.equal((await ben.json("log -n 1")).command, "agentq reopen 3");
    assert.match(
      await ada("agentq wait", 1),
      /conflicts with task 1 "Middle", which has landed:\n {4}list:11-15\n/,
    );
    assert.match(await ada("agentq reopen 3"), /^ {2}list:11-15, changed by task 1 "Middle"$/m);
  },
);

story("a waiting task is not blamed for lines that are on the branch", async ({ ada, ben }) => {
  await ben(
    `sed -i '10s/$/ ben/' list; save Cause; ${edit("1i top", "Innocent")} --title Innocent`,
  );
  await ada(edit("10s/$/ ada/", "Mine"));
  await ben("git push -q origin HEAD~:main");
  const text = await ada("agentq wait --wait-timeout 600", 1);
  assert.match(text, /commit \w+ "Cause"/);
  assert.doesNotMatch(text, /conflicts.*Innocent/);
});

story("a deletion names its task, and a direct push its commit", async ({ ada, ben }) => {
  await ben(`${edit("10d", "Delete")}; agentq wait; sed -i 1s/1/ben/ other; save Direct; git push -q
    echo 4 >> other; ${edit("2d", "Innocent")}; agentq wait`);
  const text = await ada(`sed -i 1s/1/ada/ other; ${edit("10s/$/ ada/", "Mine")}`, 1);
  assert.match(
    text,
    /list:9-12, changed by task 0 "Delete"\n +other:1-5, changed by commit \w+ "Direct"\n/,
  );
});

scenario(
  "wait shows a conflict once, and then tries the merge driver",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ben(
        "echo 'list merge=both' > .gitattributes; save Old list; git push -q; save Ben list; agentq submit --no-wait",
      );
      await ada("git pull -q; save Ada list; agentq submit --no-wait");
      await ada("agentq wait --wait-timeout 600", 3);
      await ada(
        "git config merge.both.driver 'sort -o %A %A %B'; save Next next; agentq submit --no-wait",
      );
      await ada("agentq wait --wait-timeout 600");
      assert.equal(await ada("cat list next"), "Ada\nBen\nNext\n");
    }),
);

scenario(
  "a worktree ends with the task that it repaired for another",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ben("save Two two.c; agentq submit", 1);
      await ada(
        `save One one; agentq submit --no-wait; agentq reopen 0; echo 'int two;' > two.c; agentq submit --no-wait; agentq wait`,
      );
      assert.equal(await ada("cat one two.c"), "One\nint two;\n");
    }),
);

scenario(
  "a patch has no markers if the tasks below it conflict with the branch",
  () =>
    withWorld(async ({ ada, ben }) => {
      const entry = (title) =>
        `echo '- ${title}.' >> CHANGELOG.md; agentq submit --no-wait -m ${title}`;
      await ada("printf '## Unreleased\\n\\n- Old.\\n' > CHANGELOG.md; save Log; git push -q");
      await ben(`git pull -q; echo ben > list; ${entry("Ben")}; agentq wait`);
      await ada(`${entry("One")}; ${entry("Also")}; echo ada > list; ${entry("Two")} || true
      agentq reopen 3; sed -i '/^[<=>]/d' list`);
      await ben("agentq wait 2");
      await ada("agentq submit --no-wait");
      assert.deepEqual((await ben("agentq show 4 --patch")).match(/^[-+](?!--|\+\+).*/gm), [
        "+- Two.",
        "+ada",
      ]);
    }),
);
