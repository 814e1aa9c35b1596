/** Damage in the lander's own repository is not held against a ticket. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";
import { webServer } from "../harness/transports.ts";
import { makeHttpsOrigin } from "../harness/webserver.ts";

const LAND = ["land"];

async function setUp(clone: string[]) {
  const origin = makeHttpsOrigin(await webServer());
  const lander = makeAgent(origin, { clone, env: WITH_GIT });
  const other = makeAgent(origin);
  let round = 0;
  let candidate = "";
  const queue = async (check = "true") => {
    candidate = agentCommit(other, { [`file${round++}`]: "x\n" });
    await runJson(other, ["submit", "--no-wait", "--verify-cmd", check]);
  };
  const lands = async (by = lander) => {
    await runJson(by, LAND);
    git(origin.dir, "merge-base", "--is-ancestor", candidate, "main");
  };
  await queue();
  await lands();
  return { lander, other, queue, lands };
}

function damagePacks(gitDir: string, change: (pack: Uint8Array) => Uint8Array): void {
  const directory = join(gitDir, "objects", "pack");
  for (const name of fs.readdirSync(directory).filter((name) => name.endsWith(".pack"))) {
    const path = join(directory, name);
    const data = change(fs.readFileSync(path));
    fs.rmSync(path);
    fs.writeFileSync(path, data);
  }
}

scenario("a damaged private repository is rebuilt", async () => {
  const { lander, queue, lands } = await setUp(["--depth=1"]);
  const clones = join(lander.state, "clones");
  const names = fs.readdirSync(clones);
  const own = join(clones, names[0]!);
  for (const part of ["HEAD", "objects", "refs"]) {
    fs.rmSync(join(own, part), { recursive: true });
    await queue();
    await lands();
  }
  damagePacks(own, (pack) => pack.subarray(0, 40));
  await queue();
  await lands();

  damagePacks(own, (pack) => pack.fill(0, 12, pack.length - 20));
  await queue();
  assert.match((await runJson(lander, LAND, 2)).error.hint, /it rebuilds/);
  await lands();

  // The check fails once, in a repository whose id changes meanwhile as in a rebuild.
  await queue(`[ ! -s '${own}/agentq-id' ] || { : >'${own}/agentq-id'; false; }`);
  assert.match((await runJson(lander, LAND, 2)).error.message, /was removed while/);
  await lands();
  assert.deepEqual(fs.readdirSync(clones), names);
});

scenario("a damaged clone leaves the ticket queued for another lander", async () => {
  const { lander, other, queue, lands } = await setUp([]);
  await queue();
  const tree = git(other.dir, "rev-parse", "HEAD^{tree}");
  git(lander.dir, "fetch", "-q", other.dir, "HEAD");
  const path = join(lander.dir, ".git", "objects", tree.slice(0, 2), tree.slice(2));
  fs.rmSync(path);
  fs.writeFileSync(path, "damaged");
  // More often than a ticket may fail.
  for (let run = 0; run < 4; run++) {
    assert.match((await runJson(lander, LAND, 2)).error.hint, /land from another clone/);
  }
  await lands(other);
});
