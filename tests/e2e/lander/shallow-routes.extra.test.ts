/** No command of a shallow clone downloads old history from a server with git's default settings. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { git, gitEnv, write } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { serveCounted } from "../harness/counted.ts";
import { makeOrigin, pushOutside, SHARED_FILE } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const env = { AGENTQ_LEASE_TTL: "60", PATH: "/usr/bin:/bin" };
const SHALLOW = { env, clone: ["--depth=1"] };
const BIG = 300_000;
const big = () => randomBytes(BIG).toString("base64");
const edited = (text) => SHARED_FILE.replace("line 5\n", `${text}\n`);

/** One big file is at the tip, and another only in the first of 100 commits. */
async function withOrigin(wire, settings, work) {
  const origin = makeOrigin({
    files: {
      "shared.txt": SHARED_FILE,
      "agentq.json": JSON.stringify(settings),
      asset: big(),
      old: big(),
    },
    config: { "http.receivepack": "true", "uploadpack.allowFilter": "false" },
  });
  git(origin.dir, "tag", "-am", "Release", "v1", "main");
  addCommits(origin, 100);
  const server = await serveCounted(origin, wire);
  origin.url = server.url;
  const bigFilesIn = async (step) => Math.floor((await server.during(step)).received / BIG);
  await work(origin, bigFilesIn).finally(server.stop);
}

function addCommits(origin, count) {
  const time = Math.floor(Date.now() / 1000) - 3600;
  const input = Array.from(
    { length: count },
    (_, i) =>
      `commit refs/heads/main\ncommitter A <a@b> ${time + i} +0000\ndata 1\nx\n` +
      (i === 0 ? "from refs/heads/main^0\nD old\n" : ""),
  ).join("");
  execFileSync("git", ["fast-import", "--quiet"], { cwd: origin.dir, env: gitEnv(), input });
}

const SETUPS = [["git://", "merge"], ["http", "squash"], ["http, protocol 0", "rebase"]];

for (const [wire, method] of size([SETUPS[1]], SETUPS)) {
  const settings = {
    requires: "0.9",
    method,
    review: ["reviewed"],
    verify: "git log -p $AGENTQ_TIP.. && git fsck",
  };
  scenario(
    `no route downloads a big file [${wire}, ${method}]`,
    () =>
      withOrigin(wire, settings, async (origin, bigFilesIn) => {
        async function call(agent, words, exit = 0) {
          let done;
          const count = await bigFilesIn(async () => done = await run(agent, words.split(" ")));
          const text = done.stderr + done.stdout;
          assert.deepEqual(
            [words, done.status, count],
            [words, exit, 0],
            `${words}: ${count}\n${text}`,
          );
          return text;
        }
        // Ada's work forks below the boundary of the other clones.
        const ada = makeAgent(origin, SHALLOW);
        pushOutside(origin, { outside: "1\n" });
        const [ben, cy, dee] = [1, 2, 3].map(() => makeAgent(origin, SHALLOW));
        write(ada.dir, "shared.txt", `${SHARED_FILE}ada\n`);
        await call(ada, "submit -m Ada --no-wait");
        write(ben.dir, "shared.txt", edited("ben"));
        await call(ben, "submit -m Ben --no-wait");
        write(cy.dir, "shared.txt", edited("cy"));
        assert.match(await call(cy, "submit -m Cy --no-wait"), /conflicts in shared.txt .*"Ben"/);
        assert.match(await call(ada, "show 1 --patch"), /^\+ben$/m);
        await call(ben, "wait");
        await call(cy, "wait", 1);
        pushOutside(origin, { outside: "2\n" });
        assert.match(await call(dee, "status --json"), /"bypassed":\{"count":1/);
        await call(dee, `show ${git(origin.dir, "rev-parse", "--short=12", "main")}`);
        await call(dee, "sync");
        await call(ada, "start");
        const eve = makeAgent(origin, SHALLOW);
        await call(eve, "reopen 2");
        write(eve.dir, "shared.txt", `${edited("ben\ncy")}ada\n`);
        await call(eve, "submit -m Cy");
        write(dee.dir, "dee", "1\n");
        await call(dee, "commit -m Dee");
        await call(dee, "try");
        await call(dee, "submit --background");
        await call(dee, "wait");
        for (const outside of ["3\n", "4\n", "5\n"]) pushOutside(origin, { outside });
        await call(makeAgent(origin, SHALLOW), "revert 4");
        await call(ben, "sync");
        write(ben.dir, "reviewed", "1\n");
        await call(ben, "submit -m Reviewed", 1);
        await call(makeAgent(origin, SHALLOW), "approve 6 --yes");
        for (const { dir } of [ada, ben, cy, dee, eve]) git(dir, "fsck", "--full");
      }),
  );
}

scenario(
  "clones that share a state directory download recent history once",
  () =>
    withOrigin("http", { requires: "0.9", verify: "true" }, async (origin, bigFilesIn) => {
      pushOutside(origin, { recent: big() });
      pushOutside(origin, { recent: "small\n" });
      const agents = [1, 2, 3].map(() => makeAgent(origin, SHALLOW));
      const submit = (agent, i) => {
        write(agent.dir, `file${i}`, "1\n");
        return runJson(agent, ["submit", "-m", `Task ${i}`, "--state", agents[0].state]);
      };
      assert.equal(await bigFilesIn(() => Promise.all(agents.map(submit))), 1);
    }),
);
