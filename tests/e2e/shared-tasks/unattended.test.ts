/** Work lands while nobody calls agentq, and a job that runs again lands once. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { whenUnchanged } from "../../../src/landing/client/submission/background/time-limit.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { scenario, until } from "../harness/scenario.ts";
import { processesOf, untilWaitersEnd } from "../harness/waiters.ts";
import { isPush, withWorld } from "../submit/world.ts";
import { FIX, hintAfter, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const BACKGROUND = "agentq submit --background";

story(
  "one waiter lands a clone's tickets, and leaves the results to wait",
  async ({ ada, titles }) => {
    await ada(
      `agentq pause; save One one; ${BACKGROUND}; save Two two.c; TMUX_PANE=%2 ${BACKGROUND}`,
    );
    await until(
      "one waiter",
      async () =>
        processesOf(ada.home).length === 1 && (await ada.json("status")).waiters[0].pid !== null,
    );
    const [pid] = processesOf(ada.home);
    assert.deepEqual((await ada.json("status")).waiters, [{
      pid,
      error: null,
      running: true,
      tickets: [0, 1],
    }]);
    const head = git(ada.dir, "rev-parse", "HEAD");
    await ada("agentq resume");
    await untilWaitersEnd(ada.home);
    assert.deepEqual([titles(), git(ada.dir, "rev-parse", "HEAD")], [["One"], head]);
    assert.match(await ada("agentq sync"), /"Two" .* did not land/);
  },
);

story("each ticket is checked in its submitter's environment", async ({ ada, titles }) => {
  const submit = (name) =>
    `agentq start; save ${name} ${name}; WHO=${name} ${BACKGROUND} --verify-cmd 'test $WHO = ${name}'`;
  await ada(`agentq pause; ${submit("one")}; ${submit("two")}; agentq resume`);
  await untilWaitersEnd(ada.home);
  assert.deepEqual(titles(), ["one", "two"]);
});

story("status says why a waiter has ended, and nothing depends on it", async ({ ada, titles }) => {
  const waiter = async () => (await ada.json("status")).waiters[0];
  await ada(`agentq pause; save One one; ${BACKGROUND}`);
  process.kill(await until("its pid", async () => (await waiter()).pid ?? false), "SIGTERM");
  await untilWaitersEnd(ada.home);
  assert.match(await ada("agentq status"), /No background process.*\n.*stopped by SIGTERM/);

  await ada("agentq resume; agentq wait");
  assert.deepEqual(titles(), ["One"]);
});

story("a waiter outlasts an outage and a sleep", async ({ ada, titles, server }) => {
  const root = join(ada.home, ".local/state/agentq/waiters");
  const paths = () => fs.readdirSync(root).map((name) => join(root, name));
  const note = () => paths().find((path) => path.endsWith(".json"));
  // The waiter writes its note before its first request.
  server.intercept = (_request, response) => {
    if (!fs.existsSync(root) || !note()) return false;
    response.writeHead(404).end();
    return true;
  };
  await ada(`save One one; ${BACKGROUND}`);
  await until("its error", () => !!note() && /"error":"/.test(fs.readFileSync(note(), "utf8")));
  // After a sleep, the wall clock says that the ticket is old.
  for (const path of paths()) fs.utimesSync(path, 1, 1);
  server.intercept = null;
  await untilWaitersEnd(ada.home);
  assert.deepEqual(titles(), ["One"]);
});

scenario("a waiter's time limit passes, and ends early without its directory", async () => {
  const directory = tempDir();
  let ends = 0;
  whenUnchanged(directory, 10, () => ends++);
  whenUnchanged(directory, 3600_000, () => ends++);
  await until("the short limit", () => ends > 0);
  assert.equal(ends, 1);
  fs.rmdirSync(directory);
  await until("the long limit", () => ends === 2);
});

story(
  "a job's repeat waits for its ticket, reports its landing, or fails",
  async ({ ada, ben, origin, server }) => {
    const job = (line) =>
      `cd $(mktemp -d ~/job.XXXX); agentq clone ${server.url}/origin.git . --depth 1; echo ${line} >> list`;
    const submit = "AGENTQ_KEY=3f9a1c77e0b24d5a agentq submit -m 'Job 3f9a1c77e0b24d5a'";
    await ada(`${job("entry")}; ${submit} --no-wait`);
    assert.match(
      await ben(`${job("other")}; ${submit}`, 1),
      /is queued with other changes to list/,
    );
    await ben(`${job("entry")}; ${submit} --no-wait; agentq wait`);
    assert.match(await ben(`${job("other")}; ${submit}`, 1), /has landed with other changes/);
    const text = await ben(
      `${job("entry")}; ${submit} --json; agentq wait; echo 2 > two; agentq submit -m Two`,
    );
    assert.match(text, /"ticket":0,"outcome":"landed".*"key":"3f9a1c77e0b24d5a"/);
    assert.equal(git(origin, "show", "main:list"), "entry");
  },
);

story(
  "a job's repeat repairs its refused task, but not a cancelled one",
  async ({ ada, ben, titles }) => {
    await ada("save One one.c; agentq submit --key one", 1);
    await ben(`${FIX}; agentq submit -m Retry --key one; agentq wait --all`);
    await ben(`save Two two; ${SUBMIT} --key two; agentq cancel 2`);
    assert.match(await ada(`agentq start; save Two two; ${SUBMIT} --key two`, 1), /must not land/);
    assert.deepEqual(titles(), ["One"]);
  },
);

story("two attempts at once get one ticket", async ({ ada, ben, server }) => {
  const job = `save One one; ${SUBMIT} --key one`;
  server.intercept = async (request) => {
    if (!isPush(request)) return false;
    server.intercept = null;
    await ben(job);
    return false;
  };
  assert.match(await ada(job), /ticket 0: /);
  assert.equal((await ada.json("status")).open.length, 1);
  await ada("agentq wait");
});

story("the same lines in another place are another change", async ({ ada, ben }) => {
  await ada(
    "seq 20 > list; save List; git push -q; sed -i 5aentry list; agentq submit -m Job --key job",
  );
  const text = await ben("agentq sync; sed -i 15aentry list; agentq submit -m Job --key job", 1);
  assert.match(await ben(hintAfter("To read that change", text)), /^ 5\n\+entry$/m);
  await ben(
    `${hintAfter("If it does the same job", text)}; agentq wait; test $(grep -c entry list) = 1`,
  );
});

story(
  "a job's second version does not land by the hint of wait, nor with the next job",
  async ({ ada, ben, titles, files }) => {
    await ada("save Job first; agentq submit --key job");
    await ben("save Job second; agentq submit --key job", 1);
    const advice = hintAfter("If it should land", await ben("agentq wait", 1));
    assert.match(await ben(advice, 1), /submitted with the key "job", which belongs to task 0/);
    const text = await ben("save Next next; agentq submit --key next", 1);
    assert.match(await ben(hintAfter("To read that task", text)), /^\+\+\+ b\/first$/m);
    await ben(`${hintAfter("If it does the same job", text)}; agentq submit --key next`);
    await ben("agentq wait");
    assert.deepEqual([titles(), files()], [["Job", "Next"], ["first", "next"]]);
  },
);

story("work that a key has stopped lands when its agent says so", async ({ ada, ben, files }) => {
  await ada(`save Job first; ${SUBMIT} --key job; agentq cancel 0`);
  assert.match(await ben("save Two two; agentq submit --key job", 1), /must not land/);
  await ben(hintAfter("If yours is different work", await ben("agentq submit", 1)));
  await ben("save Three three; agentq submit --key job", 1);
  await ben("agentq submit --key three; save Four four; agentq submit; agentq wait");
  assert.deepEqual(files(), ["four", "three", "two"]);
});
