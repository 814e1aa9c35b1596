/** Whose settings govern a finding, what they cost, and the way on after an origin has rejected a size. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { TOKENS } from "../../helpers/dummy-secrets.ts";
import { git, write } from "../../helpers/git.ts";
import { releasedBinary } from "../../helpers/released.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";
import { follow, holds, newWorld, refusal } from "./world.ts";

const CLONES = [[], ["--depth=1"], ["--filter=blob:none"]];
const FILTERS = { "uploadpack.allowFilter": "true" };

/** Serves the origin to the agent over HTTP. */
async function served(origin, agent, body) {
  git(origin.dir, "config", "http.receivepack", "true");
  const server = await serveGit(dirname(origin.dir));
  git(agent.dir, "remote", "set-url", "origin", `${server.url}/${basename(origin.dir)}`);
  return await body(server).finally(server.close);
}

for (
  const [text, status] of [['{"secrets":{"guard":"refuse"}}', 1], ["{broken", 1], [
    '{"secrets":{"guard":"warn"}}',
    0,
  ]]
) {
  overOne("https", `the tip's settings apply in older clones: ${text}`, async (make) => {
    const { origin } = newWorld({ secrets: { guard: "off" } }, make, FILTERS);
    pushOutside(origin, { other: "o\n" });
    const agents = CLONES.map((clone) => makeAgent(origin, { clone }));
    pushOutside(origin, { "agentq.json": text });
    for (const [i, agent] of agents.entries()) {
      agentCommit(agent, { [`${i}.ini`]: TOKENS.github });
      const { error, warnings } = await runJson(agent, ["submit", "--no-wait"], status);
      assert.match(error?.message ?? warnings.join(), /\.ini:1: a credential for github/);
    }
    assert.equal(holds(origin.dir, TOKENS.github), status === 0);
  });
}

for (const clone of CLONES) {
  scenario(
    `a submit without findings makes no more requests than the last release (${clone})`,
    async () => {
      const settings = { requires: "0.15", method: "squash", secrets: { guard: "refuse" } };
      async function count(options) {
        const { origin } = newWorld(settings, makeOrigin, FILTERS);
        pushOutside(origin, { first: "1\n" });
        const agent = makeAgent(origin, { clone: ["--no-local", ...clone] });
        return await served(origin, agent, async ({ log }) => {
          const counts = [];
          for (const name of ["current", "behind"]) {
            write(agent.dir, name, "work\n");
            await runJson(agent, ["submit", "-m", name, "--no-wait"], 0, options);
            counts.push(log.splice(0).length);
            pushOutside(origin, { other: name });
          }
          return counts;
        });
      }
      const before = await count({ binary: releasedBinary() });
      const now = await count({});
      assert.ok(
        now.every((requests, i) => requests <= before[i]),
        `${now}, but the last release made ${before}`,
      );
    },
  );
}

for (const by of ["a hook", "HTTP 413"]) {
  scenario(`scrub takes out a file that was rejected by ${by}`, async () => {
    const { origin, ada, files } = newWorld({ secrets: { guard: "off" }, method: "squash" });
    mkdirSync(join(origin.dir, "hooks"), { recursive: true });
    const hook = `#!/bin/sh
      git rev-list --objects $(cut -d' ' -f2) | grep -q dump.db || exit 0
      echo "File dump.db exceeds the size limit"; exit 1`;
    writeFileSync(join(origin.dir, "hooks/pre-receive"), hook, { mode: 0o755 });
    writeFileSync(join(ada.dir, "dump.db"), randomBytes(2 << 20));
    writeFileSync(join(ada.dir, "logo.png"), randomBytes(400_000));
    await served(origin, ada, async (server) => {
      server.intercept = ({ body }, response) =>
        by === "HTTP 413" && body.length > 1 << 20 && !!response.writeHead(413).end();
      const { error } = await runJson(ada, ["submit", "-m", "Add a logo"], 2);
      assert.match(error.hint, /^To take dump.db out of .* run: agentq scrub\n/);
      await follow(ada, `${error.details.command} && agentq submit -m "Add a logo"`);
      assert.deepEqual((await runJson(ada, ["flush"])).kept, []);
    });
    assert.deepEqual([files(), existsSync(join(ada.dir, "dump.db"))], [["logo.png"], true]);
  });
}

scenario("a title is a finding like any other", async () => {
  const { ada } = newWorld();
  const submit = ["submit", "--no-wait", "--title", TOKENS.npm];
  agentCommit(ada, { work: "w\n" });
  const error = await refusal(ada, submit);
  assert.ok(!JSON.stringify(error).includes(TOKENS.npm));
  await runJson(ada, [...submit, ...error.hint.split(" ").slice(-2)]);

  const { ben, files } = newWorld({ secrets: { guard: "off" } });
  write(ben.dir, ".env", "A=1\n");
  await runJson(ben, ["submit", "-m", "Add", "--title", TOKENS.npm]);
  assert.deepEqual(files(), [".env"]);
});

scenario("staged links are findings, and sync --discard keeps local settings", async () => {
  const { ada, files } = newWorld();
  symlinkSync("/elsewhere", join(ada.dir, "link"));
  git(ada.dir, "worktree", "add", "-q", "nested");
  write(ada.dir, "work", "w\n");
  git(ada.dir, "add", "-A");
  const { details } = await refusal(ada, ["submit", "-m", "Work"]);
  await follow(ada, `${details.command} && agentq submit`);
  assert.deepEqual(files(), ["work"]);
  write(ada.dir, ".env.test", "A=1\n");
  await runJson(ada, ["sync", "--discard"]);
  assert.ok(existsSync(join(ada.dir, ".env.test")));
});
