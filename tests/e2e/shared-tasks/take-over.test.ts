/** Any clone can finish a task, and only one repair of it is queued. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { isPush, withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, hintAfter, needsIn, SUBMIT } from "./steps.ts";

scenario(
  "a shallow clone without git finishes a stack by the printed commands",
  () =>
    withWorld(async ({ ada, ben, origin, server }) => {
      const history = (count) =>
        `for i in $(seq ${count}); do git commit -q --allow-empty -m Old; done; git push -q`;
      await ada(`${history(80)}; ${BROKEN_STACK}`);
      await ben(
        `git pull -q; ${history(12)}; agentq clone ${server.url}/origin.git ~/box --depth 1`,
      );
      await ben("ln -s /bin/false ~/git");
      const box = (script, status?) => ben(`cd ~/box; ${script}`, status);
      const stopped = await box("agentq wait --all", 1);
      assert.match(
        stopped,
        /^ +0 +failed +ada +One .* agentq reopen 0\n +1 +blocked +ada +Two .* waits for task 0$/m,
      );
      const reopened = await box(hintAfter("To take the next", stopped));
      assert.match(reopened, /reopened task 0 "One"[^]*one\.c:1.*error/);
      assert.match(await ada("agentq reopen 0", 1), /ben .* is repairing task 0/);
      assert.match(
        await ada("agentq wait --wait-timeout 0", 3),
        /task 0 waits for a repair by ben/,
      );

      await box(`test ! -e two; ${FIX}; ${hintAfter("Then run", reopened)}; agentq wait --all`);
      await box("agentq reopen --next", 1);
      await box("test -s .git/shallow; /usr/bin/git fsck");
      const credits = "--format=%s by %an%(trailers:key=Co-authored-by,separator=%x20)";
      assert.equal(
        git(origin, "log", "-2", credits, "main"),
        "Two by ada\nOne by adaCo-authored-by: ben <ben@example.com>",
      );
      assert.match(await ada("agentq wait"), /ben .* has repaired this task/);
      const { outcome, number, ticket } = await ben.json("wait 1");
      assert.deepEqual([outcome, number, ticket], ["landed", 1, 3]);
      await ada("save Three three; agentq submit --background; agentq wait");
      assert.equal(git(origin, "show", "--format=%s", "--name-only", "main"), "Three\n\nthree");
    }),
);

scenario(
  "of two repairs that cross, one is queued and the other is kept",
  () =>
    withWorld(async ({ ada, ben, server, files }) => {
      await ada("save One one.c; agentq submit", 1);
      server.intercept = async (exchange) => {
        if (!isPush(exchange)) return false;
        server.intercept = null;
        await ben(`${FIX}; touch bens; ${SUBMIT} -m Fix --replace 0`);
        return false;
      };
      const lost = await ada(`${FIX}; touch adas; ${SUBMIT} -m Fix --replace 0`, 1);
      assert.match(lost, /ben .* has queued another version of task 0 "One", as ticket 1/);
      await ada(
        `${
          hintAfter("hint:", lost)
        }; agentq wait --leave-unsubmitted; agentq reopen d1; test -e adas`,
      );
      assert.deepEqual(files(), ["bens", "one.c"]);
    }),
);

scenario(
  "a cancel holds against a repair that is under way, until the task is revived",
  () =>
    withWorld(async ({ ada, ben, titles }) => {
      await ada(`save One one.c; ${SUBMIT}; agentq reopen 0; ${FIX}`);
      assert.deepEqual(await needsIn(ben), ["0 repair"]);
      await ben("agentq cancel 0 --reason 'Not needed'; agentq wait --all");
      const stopped = await ada(SUBMIT, 1);
      assert.match(stopped, /ben .* gave up ticket 0: Not needed/);
      await ada(`${hintAfter("hint:", stopped)}; test ! -e one.c; agentq wait`);
      for (const agent of [ada, ben]) assert.match(await agent("agentq reopen 0", 1), /Not needed/);
      await ada(`${hintAfter("Only if", stopped)}; ${FIX}; agentq submit`);
      assert.deepEqual(titles(), ["One"]);
    }),
);

for (const first of ["reopen", "wait"]) {
  scenario(
    `after abandon, ${first} leads to the repair of a task that a stranger has queued again`,
    () =>
      withWorld(async ({ ada, ben, titles, origin }) => {
        const append = (name) => `echo ${name} >> list; save ${name}; ${SUBMIT}`;
        await ada(`save One one.c; ${SUBMIT}; ${append("Two")}; ${append("Three")}`);
        await ben(`agentq land; agentq reopen 0; ${FIX}; ${SUBMIT}`);
        let hint = hintAfter("To repair that task", await ada("agentq abandon 1 --keep-above"));
        if (first === "wait") {
          hint = hintAfter("To go on without that work", await ada("agentq wait 2", 1));
        }
        const submit = hintAfter("Then run", await ada(hint));
        await ada(`echo Three > list; ${submit}; agentq wait`);
        assert.deepEqual(titles(), ["One", "Three"]);
        assert.equal(git(origin, "show", "main:list"), "Three");
      }),
  );
}

scenario(
  "a stranger's repair keeps the title of a task on one that has landed as a resolution",
  () =>
    withWorld(async ({ ada, ben, titles }) => {
      await ben(`save Ahead list; ${SUBMIT}`);
      await ada(`save Resolved list; ${SUBMIT}; agentq reopen 1 --with 0`);
      await ada(`printf 'Ahead\\nResolved\\n' > list; ${SUBMIT}`);
      await ben("agentq land");
      await ada(`save One one.c; ${SUBMIT}`);
      assert.match(await ben("agentq land; agentq reopen 3"), /It will land as "One"/);
      await ben(`${FIX}; agentq submit`);
      await ada("agentq wait");
      assert.deepEqual(titles(), ["Ahead", "Resolved", "One"]);
    }),
);

scenario(
  "a take-over that is killed while it records the task is still a take-over",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ada("save One one.c; agentq submit", 1);
      const kill = "strace -qqo /dev/null -etrace=/^rename -einject=/^rename:signal=SIGKILL";
      for (let nth = 1;; nth++) {
        const copy = `cp -a ${ben.dir} ~/${nth}; cd ~/${nth}; export AGENTQ_STATE=~/state${nth}`;
        const files = await ben(
          `${copy}; ${kill}:when=${nth} agentq reopen 0 2>/dev/null || :; find .git -name 't1*' ! -name '*.lock'`,
        );
        if (!files.includes("agentq-tasks/t1")) continue;
        assert.match(await ben(`cd ~/${nth}; agentq reopen 0`), /It is the work of ada/);
        break;
      }
    }),
);

scenario(
  "an aborted take-over rests for ten minutes, and then for two hours",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ada(`save One one.c; ${SUBMIT}; agentq land`);
      for (const [task, minutes] of [["--next", 10], ["0", 120]]) {
        const before = Date.now();
        await ben(`agentq reopen ${task}; agentq reopen --abort`);
        const { outcome, retryAfterMs } = await ben.json("reopen --next");
        const passed = minutes * 60_000 - retryAfterMs;
        assert.ok(outcome === "later" && passed >= 0 && passed <= Date.now() - before);
        assert.match(await ben("agentq wait --all", 1), /was aborted.* run agentq reopen 0$/m);
      }
    }),
);
