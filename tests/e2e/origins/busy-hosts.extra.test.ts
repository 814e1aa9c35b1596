/** A host with lagging replicas or rules of its own, and the settings that `init` writes. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { after } from "node:test";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { restrictedPath } from "../../helpers/host-wordings.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { allRefs, chainRef, makeOrigin, refOf, setHook, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const stops = [];
after(() => Promise.all(stops.map((stop) => stop())));

async function served() {
  const origin = makeOrigin({ config: { "receive.denyDeletes": "false" } });
  const server = await serveGit(dirname(origin.dir));
  stops.push(server.close);
  origin.url = `${server.url}/origin.git`;
  const newAgent = () => makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "120" } });
  const ada = newAgent();
  await runJson(ada, ["init", "--verify-cmd", "true"]);
  await runJson(ada, ["submit", "-m", "Set up agentq"]);
  return { origin, server, ada, newAgent };
}

function submit(agent, file, flags = [], exit = 0) {
  agentCommit(agent, { [file]: "text\n" }, `Add ${file}`);
  return runJson(agent, ["submit", ...flags], exit);
}

const commandIn = (text) => /run:? agentq ([^.\n]+)/.exec(text)[1].split(" ");
const hasFile = (origin, file) => git(origin.dir, "ls-tree", "main", file) !== "";

scenario("a ref that seems to have moved back is neither reported nor recorded", async () => {
  const { origin, server, ada, newAgent } = await served();
  const [main, done] = ["refs/heads/main", chainRef(origin, "done")];
  const before = { [main]: tipOf(origin), [done]: refOf(origin, done) };
  await submit(ada, "a");
  await runJson(ada, ["pause"]);
  await runJson(ada, ["resume"]);
  await submit(newAgent(), "b", ["--no-wait"]);

  async function lagging(ref, listings, words, exit = 0) {
    const [now, then] = [refOf(origin, ref), before[ref]].map((oid) => `${oid} ${ref}`);
    server.tamper = (request, body) => {
      const isStale = request.body.includes("command=ls-refs") && listings-- > 0;
      return { body: isStale ? Buffer.from(String(body).replace(now, then)) : body };
    };
    const result = await run(ada, words);
    assert.equal(result.status, exit, result.stdout + result.stderr);
    assert.ok(listings < 0, `${words} read past the lag`);
    return result;
  }

  assert.match((await lagging(done, 5, ["status"])).stderr, /reading again for up to 10 s/);
  assert.equal(JSON.parse((await lagging(main, 2, ["status", "--json"])).stdout).rewound, false);
  await lagging(main, 3, ["sync"]);
  assert.doesNotMatch(git(ada.dir, "reflog", "origin/main"), /forced/);
  const refs = allRefs(origin);
  await lagging(main, 2, ["resume", "--accept-tip", before[main]], 2);
  assert.equal(allRefs(origin), refs);
  await lagging(main, 3, ["land"]);
  assert.ok(hasFile(origin, "a") && hasFile(origin, "b"));
});

const limitTo = (refs) =>
  `[ $(wc -l) -le ${refs} ] || { echo "- Pushes can not update more than ${refs} branches or tags."; exit 1; }`;

scenario("a limit on the refs in one push is named, and the hint lands the tickets", async () => {
  const { origin, ada, newAgent } = await served();
  setHook(origin, "pre-receive", limitTo(2));
  const refs = allRefs(origin);
  const failures = (await runJson(ada, ["self-test", "--origin"], 2)).tests.filter(({ ok }) => !ok);
  assert.deepEqual(failures.map(({ name }) => name), ["width"]);
  assert.match(failures[0].hint, /push policy allows 2 refs/);
  assert.equal(allRefs(origin), refs);

  await submit(newAgent(), "b", ["--no-wait"]);
  const { code, hint } = (await submit(ada, "a", ["--attempts", "1"], 2)).error;
  assert.equal(code, "push-refused");
  assert.match(hint, /allows 2 refs in one push, and this push must update 3/);
  assert.doesNotMatch(hint + (await run(ada, ["status"])).stdout, /cancel|later|skipped/);
  setHook(origin, "pre-receive", limitTo(/at least (\d+)/.exec(hint)[1]));
  await runJson(ada, commandIn(hint));
  assert.ok(hasFile(origin, "a") && hasFile(origin, "b"));
});

scenario('the hint lands a ticket that was given up after "try again later"', async () => {
  const { origin, ada, newAgent } = await served();
  setHook(
    origin,
    "pre-receive",
    `while read old new ref; do
    if [ $ref = refs/heads/main ] && git cat-file -e $new:big 2>/dev/null; then
      echo "Could not scan the push. Please try again later."; exit 1
    fi
  done`,
  );
  await submit(ada, "big", ["--no-wait"]);
  const ben = newAgent();
  for (const file of ["a", "b", "c", "d"]) await submit(ben, file, ["--attempts", "1"]);
  const { status, stdout, stderr } = await run(ada, ["wait"]);
  assert.equal(status, 1);
  assert.match(stdout + stderr, /calls its refusal temporary/);
  setHook(origin, "pre-receive", ":");
  const reopened = await run(ada, commandIn(stdout + stderr));
  await runJson(ada, commandIn(reopened.stdout + reopened.stderr));
  await runJson(ada, ["wait"]);
  assert.ok(hasFile(origin, "big"));
});

scenario("a rejection of uploaded content names purge, and the hints remove it", async () => {
  const { origin, ada } = await served();
  setHook(
    origin,
    "pre-receive",
    `if grep -q refs/heads/main; then
      echo "error: GH007: Your push would publish a private email address."; exit 1
    fi`,
  );
  const candidate = agentCommit(ada, { a: "text\n" }, "Add a");
  const isUploaded = () => git(origin.dir, "rev-list", "--all").includes(candidate);
  const { hint } = (await runJson(ada, ["submit"], 2)).error;
  assert.ok(isUploaded());
  await runJson(ada, /agentq (cancel \d+)/.exec(hint)[1].split(" "));
  const preview = await run(ada, /agentq (purge.*)$/.exec(hint)[1].split(" "));
  for (const step of /Next, run: (.*)/.exec(preview.stdout)[1].split(" && ")) {
    await runJson(ada, step.split(" ").slice(1));
  }
  assert.ok(!isUploaded());
});

scenario("the hint after a push rule lands the rest of the change", async () => {
  const { origin, ada } = await served();
  setHook(
    origin,
    "pre-receive",
    `git log --format= --name-only $(cut -d' ' -f2) --not --all | grep -q dns.tf || exit 0
    echo "${restrictedPath("refs/weave/main/queue", "dns.tf")}"; exit 1`,
  );
  agentCommit(ada, { "dns.tf": "ttl = 60\n", a: "text\n" }, "Add a");
  const { hint } = (await runJson(ada, ["submit"], 2)).error;
  assert.match(hint, /^A push rule/);
  rmSync(join(ada.dir, "dns.tf"));
  for (const step of /run: (.*)/.exec(hint)[1].split(" && ")) {
    await runJson(ada, step.split(" ").slice(1));
  }
  assert.deepEqual([hasFile(origin, "a"), hasFile(origin, "dns.tf")], [true, false]);
});
