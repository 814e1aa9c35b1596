/** What a job asks of an origin over HTTP, and the history that its clone gets from the cache. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

/** Runs one job, whose agent runs `script` and adds a file. */
const job = (id: string, script = ":"): string =>
  `agentq queue enqueue night 'Add ${id}' --id ${id}
  timeout 100 agentq run night --until-empty --poll 100 --lease-ttl 1000 -- sh -ec '${script}; echo new > ${id}'`;

const isOpening = ({ url }): boolean => url.endsWith("service=git-upload-pack");

/** A check that begins late, as on a busy machine, lists the tags again. */
const isLateListing = ({ body }): boolean =>
  body.includes("ref-prefix refs/tags/") && body.includes("ref-prefix refs/heads/main") &&
  !body.includes("ref-prefix refs/weave/");

test("a job asks for the server's capabilities once, and makes at most 20 requests", () =>
  withWorld(async ({ ada, server, files }) => {
    await ada(`agentq queue create night; ${job("a")}`);
    server.log.length = 0;
    await ada(job("b"));
    assert.deepEqual(files(), ["a", "b"]);
    assert.equal(server.log.filter(isOpening).length, 1);
    const { length } = server.log.filter((request) => !isLateListing(request));
    assert.ok(length <= 20, `${length} requests`);
  }));

test("a job lands although the server stops speaking protocol 2 while the agent works", () =>
  withWorld(async ({ ada, server, files }) => {
    server.intercept = () => {
      server.oldProtocol = fs.existsSync(join(ada.home, "changed"));
      return false;
    };
    await ada(`agentq queue create night; ${job("a", "touch $HOME/changed")}`);
    assert.deepEqual(files(), ["a"]);
  }));

test("git can read the history of a job's clone, if the origin is shallow or has become so", () =>
  withWorld(async ({ ada, ben, origin, files }) => {
    const script = "git fsck; git rev-parse --is-shallow-repository >> $HOME/seen";
    await ada(`agentq queue create night; ${job("a", script)}`);
    await ben("git checkout -q --orphan old; save One one; save Two two; git push -q origin old");
    fs.writeFileSync(join(origin, "shallow"), `${git(origin, "rev-parse", "old")}\n`);
    await ada(`${job("b", script)}; ${job("c", script)}`);
    assert.deepEqual(files(), ["a", "b", "c"]);
    assert.equal(fs.readFileSync(join(ada.home, "seen"), "utf8"), "false\ntrue\ntrue\n");
  }));
