/** The guard on the rarer paths by which a candidate leaves the machine. */
import assert from "node:assert/strict";
import { mcp } from "../../acceptance/callers.ts";
import { dummy, TOKENS } from "../../helpers/dummy-secrets.ts";
import { git, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";
import { collectGarbage, follow, holds, newWorld, refusal } from "./world.ts";

scenario("what a generator adds to a resubmitted commit is guarded", async () => {
  const regenerate = [{ paths: ["list"], run: 'echo "$REGISTRY_TOKEN" > list' }];
  const { origin, ada, ben } = newWorld({ regenerate });
  agentCommit(ada, { list: "apple\n" });
  await runJson(ada, ["submit"]);
  agentCommit(ben, { list: "berry\n" });
  await refusal(ben, ["submit"], { env: { REGISTRY_TOKEN: TOKENS.npm } });
  assert.ok(!holds(origin.dir, TOKENS.npm));
});

scenario("a revert that brings a credential back is refused until it is accepted", async () => {
  const { origin, ada, files } = newWorld();
  pushOutside(origin, { "credentials.json": "{}\n" });
  await runJson(ada, ["sync"]);
  git(ada.dir, "rm", "-q", "credentials.json");
  await runJson(ada, ["submit", "-m", "Remove the credentials"]);
  await follow(ada, (await refusal(ada, ["revert", "0"])).details.allowCommand);
  assert.deepEqual(files(), ["credentials.json"]);
});

scenario("a revert whose message was stopped takes the next message", async () => {
  const { origin, ada, files } = newWorld();
  agentCommit(ada, { bad: "x\n" });
  await runJson(ada, ["submit"]);
  await refusal(ada, ["revert", "0", "-m", `Revert it\n\nIt logs ${TOKENS.github}`]);
  const { ticket } = await runJson(ada, ["revert", "0", "-m", "Revert it", "--no-wait"]);
  // A commit that waits in the queue keeps its message.
  assert.equal((await runJson(ada, ["revert", "0", "-m", "Other words"])).ticket, ticket);
  assert.deepEqual(files(), []);
  assert.equal(git(origin.dir, "log", "-1", "--format=%s", "main"), "Revert it");
  assert.ok(!holds(origin.dir, TOKENS.github));
});

scenario("the MCP server's submit is guarded", async () => {
  const { origin, ada } = newWorld();
  write(ada.dir, "app.js", TOKENS.github);
  const caller = await mcp({ dir: ada.dir, clone: ada.dir, env: ada.env });
  await assert.rejects(caller.submit("Add", 60), /secret-found/).finally(() => caller.close());
  assert.ok(!holds(origin.dir, TOKENS.github));
});

for (const clone of [["--depth=1"], ["--filter=blob:none"]]) {
  overOne("https", `scrub works in a clone with ${clone}`, async (make) => {
    const { origin, files } = newWorld({}, make, { "uploadpack.allowFilter": "true" });
    pushOutside(origin, { "old/.env": "published\n" });
    const cy = makeAgent(origin, { clone });
    pushOutside(origin, { other: "o\n" });
    agentCommit(cy, { ".env": TOKENS.github, work: "w\n" });
    await follow(cy, (await refusal(cy, ["submit"])).details.command);
    await runJson(cy, ["submit"]);
    assert.deepEqual(files(), ["old/.env", "other", "work"]);
  });
}

for (const syncs of [true, false]) {
  overOne("https", `a squashed commit is not refused again (sync: ${syncs})`, async (make) => {
    const { ada, ben, files } = newWorld({ method: "squash" }, make);
    agentCommit(ada, { "app.js": TOKENS.github });
    agentCommit(ada, { "app.js": "clean\n" });
    await follow(ada, (await refusal(ada, ["submit"])).details.allowCommand);
    agentCommit(ben, { other: "o\n" });
    await runJson(ben, ["submit"]);
    agentCommit(ada, { next: "n\n" });
    if (syncs) await runJson(ada, ["sync"]);
    await runJson(ada, ["submit"]);
    assert.deepEqual(files(), ["app.js", "next", "other"]);
  });
}

for (const merges of [false, true]) {
  overOne("https", `a purged candidate is not published again (merge: ${merges})`, async (make) => {
    const { origin, ada, ben, files } = newWorld({ method: "squash", updateClone: false }, make);
    const unrecognized = dummy(30, 3);
    agentCommit(ada, { "app.js": unrecognized });
    agentCommit(ada, { "app.js": "clean\n" });
    await runJson(ada, ["submit"]);
    agentCommit(ada, { next: "n\n" });
    if (merges) git(ada.dir, "pull", "-q", "--no-rebase", "--no-edit");
    await follow(ben, "agentq pause && agentq purge --apply && agentq resume");
    collectGarbage(origin.dir);
    const { error } = await runJson(ada, ["submit"], 1);
    assert.equal(error.code, "needs-sync");
    await follow(ada, `${error.details.command} && agentq submit`);
    assert.deepEqual(files(), ["app.js", "next"]);
    assert.ok(!holds(origin.dir, unrecognized));
  });
}
