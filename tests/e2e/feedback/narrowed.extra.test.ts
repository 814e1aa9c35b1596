/** A compile error is shown while the checks ahead of it still run. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { tempDir } from "../../helpers/git.ts";
import { recordRecent } from "../harness/recent.ts";
import { until } from "../harness/scenario.ts";
import { container, hintAfter, SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

const WAIT = "agentq wait --wait-timeout 100";
const FAILED_TWICE = /task \d has failed twice.*\n(.*\n)*.*undefined reference to .strip/;

/** The program builds at once, and then runs until `finish`. Three idle machines land. */
function withSlowTests(body) {
  return withWorld(async (world) => {
    const { ada, ben, server, origin } = world;
    const url = `${server.url}/origin.git`;
    const hold = join(tempDir(), "hold");
    await ada(`printf '\\t@while test -e ${hold}; do sleep 0.2; done\\n' >> Makefile
      echo 'int strip(void) { return 0; }' > lib.c; save Library; git push -q`);
    // A failure is quick in relation to the last landing's check. Without one it has 3 s, which a busy machine can exceed.
    await ada(`${container("first", url)}; echo long > long; agentq submit -m Long`);
    recordRecent(origin, { runMs: 60_000 });
    await ada(`git pull -q; touch ${hold}`);
    await ben("git pull -q");
    const landers = [];
    const startLanders = () =>
      landers.push(
        ...["one", "two", "three"].map((name) =>
          ben.start(
            `${container(name, url)}; exec agentq land --watch --poll 1`,
          )
        ),
      );
    const finish = () => ada(`rm -f ${hold}`);
    try {
      await body({ ...world, startLanders, finish, hold });
    } finally {
      await finish();
      for (const { child } of landers) child.kill();
      await Promise.all(landers.map(({ done }) => done));
    }
  });
}

const USE = "echo 'int strip(void); int use(void) { return strip(); }' > use.c";

test("wait shows the failure of a later task, and its one step repairs it", () =>
  withSlowTests(async ({ ada, ben, titles, startLanders, finish }) => {
    await ben(`rm lib.c; save Remove note; git push -q`);
    await ada(`save Good good; ${SUBMIT}`);
    await ben(`save Other other; ${SUBMIT}`);
    await ada(`${USE}; ${SUBMIT} -m Use`);
    startLanders();
    const text = await ada(WAIT, 3);
    assert.match(text, FAILED_TWICE);
    assert.doesNotMatch(text, /keep waiting|act only if/);
    assert.equal(text.match(/has failed twice \(output/g).length, 1, text);
    assert.match(text, /task 3 has failed twice, and will probably be refused/);
    assert.doesNotMatch(text + await ada("agentq status"), /may have broken|may still land/);
    assert.match(await ada("agentq status"), FAILED_TWICE);
    await ada(hintAfter("To repair task 3 now", text));
    await ada(`echo 'int use;' > use.c; ${SUBMIT}`);
    await finish();
    await ada("agentq wait");
    assert.deepEqual(titles().slice(-3), ["Good", "Other", "Use"]);
  }));

test("the next background submit offers the repair, also on top of a waiting task", () =>
  withSlowTests(async ({ ada, ben, titles, startLanders, finish }) => {
    await ben(`sed -i s/strip/trim/ lib.c; ${SUBMIT} -m Rename`);
    await ada(`${USE}; ${SUBMIT} -m Use`);
    startLanders();
    await until("the narrowed failure", async () => FAILED_TWICE.test(await ada("agentq status")));
    const text = await ada("save Notes notes; agentq submit --background --jobs 0");
    assert.match(text, FAILED_TWICE);
    assert.doesNotMatch(text, /Start your next task/);
    const command = hintAfter("\nNEXT: To repair task 2 now", text);
    assert.equal(command, "agentq reopen 2 --with 1");
    await ada(`${command}; grep trim lib.c; sed -i s/strip/trim/g use.c; ${SUBMIT}`);
    await finish();
    await ada("agentq wait");
    assert.deepEqual(titles().slice(-3), ["Rename", "Use", "Notes"]);
  }));
