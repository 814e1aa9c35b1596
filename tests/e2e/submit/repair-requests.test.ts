/** The requests of `reopen`, and of the submit of a repair. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { isPush, withWorld } from "./world.ts";

const CLAIMS = "refs/weave/main/spec/repairs";

function nameOf(request) {
  const { method, body } = request;
  if (method === "GET") return "open";
  if (!isPush(request)) return /command=([\w-]+)/.exec(body.toString())[1];
  const refs = body.toString("latin1").split("PACK")[0].matchAll(/refs\/weave\/main\/([a-z/]+)/g);
  return `push ${[...refs].map(([, name]) => name).join("+")}`;
}

/** Leaves out the two requests that open a read and a push. */
async function requestsOf({ ada, server }, script) {
  server.log.length = 0;
  await ada(script);
  return server.log.map(nameOf).filter((name) => name !== "open");
}

const claimsOf = (origin) => JSON.parse(git(origin, "log", "-1", "--format=%s", CLAIMS)).claims;

test("reopening a queued task takes one push, and its repair another", () =>
  withWorld(async (world) => {
    await world.ada("save One one; agentq submit --no-wait");
    // The first claim creates its ref, which takes a further read.
    await world.ada("agentq reopen 0; echo first > one; agentq submit -m Fix --no-wait");
    assert.deepEqual(
      await requestsOf(world, "agentq reopen 0"),
      ["ls-refs", "push spec/repairs+lock", "ls-refs"],
    );
    assert.deepEqual(claimsOf(world.origin)[0].withdrawn, [0, 1]);
    // The last read finds a decision whose push has crossed the ticket's.
    assert.deepEqual(
      await requestsOf(world, "echo second > one; agentq submit -m Fix --no-wait"),
      ["ls-refs", "ls-refs", "push queue", "ls-refs"],
    );
    await world.ada("agentq wait");
    assert.deepEqual(world.titles(), ["One"]);
  }));

test("reopening a refused task lists the refs once, and merges the branch", () =>
  withWorld(async (world) => {
    const { ada, ben } = world;
    await ada("save Bad bad.c; agentq submit --no-wait; agentq reopen 0");
    await ada("echo worse > bad.c; agentq submit -m Worse", 1);
    await ben("save Other other; agentq submit");
    const requests = await requestsOf(world, "agentq reopen 0");
    assert.deepEqual(requests.filter((name) => name !== "fetch"), ["ls-refs", "push spec/repairs"]);
    assert.ok(requests.length <= 5, requests.join());
    await ada("test -e other");
  }));

test("a task is withdrawn even if the origin refuses its claim", () =>
  withWorld(async ({ ada, ben, origin, titles }) => {
    await ada("save One one; agentq submit --no-wait");
    fs.mkdirSync(join(origin, "hooks"), { recursive: true });
    fs.writeFileSync(join(origin, "hooks/pre-receive"), `#!/bin/sh\n! grep -q ${CLAIMS}\n`, {
      mode: 0o755,
    });
    assert.match(await ada("agentq reopen 0"), /other clones cannot see/);
    await ben("agentq land");
    assert.deepEqual(titles(), []);
  }));

test("if another clone takes the task before the withdrawal, the worktree goes back", () =>
  withWorld(async ({ ada, ben, server }) => {
    await ada("save Bad bad.c; agentq submit --no-wait; echo next > draft");
    server.intercept = async (request) => {
      if (!isPush(request)) return false;
      server.intercept = null;
      await ben("agentq land || true; agentq reopen 0");
      return false;
    };
    assert.equal((await ada.json("reopen 0")).error.code, "task-taken");
    await ada("test -e draft");
    await ben("echo > bad.c; agentq submit -m Fix");
  }));
