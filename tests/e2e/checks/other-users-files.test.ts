/** A check in a container leaves files of another user, which agentq cannot remove. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { shellWord } from "../../../src/advice/shell-word.ts";
import { writeCacheState } from "../../../src/landing/checks/runs/cache-state.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { checkoutGitDir, checkoutOf } from "../harness/checkout.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

/** With only this capability, root can give files away, and cannot remove them afterwards. */
const wrapper = ["setpriv", "--bounding-set=-all,+chown", "--inh-caps=-all"];
const leave = (folder: string) =>
  `mkdir -p ${folder} && echo x > ${folder}/stale && chown -R 54321 ${folder}`;

function project(settings: object) {
  needs("users");
  const origin = makeOrigin({
    files: {
      "src/app": "1\n",
      ".gitignore": "node_modules\n__pycache__\n",
      "agentq.json": JSON.stringify(settings),
    },
  });
  const tmp = join(tempDir(), "it's $tmp");
  fs.mkdirSync(tmp);
  const agent = makeAgent(origin, { env: { PATH: "/usr/bin:/bin", TMPDIR: tmp } });
  let count = 0;
  return {
    agent,
    tmp,
    async land(files = {}) {
      agentCommit(agent, { note: `${++count}`, ...files });
      await runJson(agent, ["submit"], 0, { wrapper });
      assert.equal(git(origin.dir, "show", "main:note").trim(), `${count}`);
    },
    left: async () => (await runJson(agent, ["status"], 0, { wrapper })).unremovable,
  };
}

scenario("leftovers are set aside and named, and the printed command deletes them", async () => {
  const { agent, tmp, land, left } = project({
    verify: [
      `test ! -e src/__pycache__ && ${leave("src/__pycache__")} && cd "$TMPDIR" && ${leave("t")}`,
    ],
  });
  assert.equal(await left(), undefined);
  await land();
  const { ino } = fs.statSync(checkoutOf(agent));
  await land();
  await land();
  assert.equal(fs.statSync(checkoutOf(agent)).ino, ino);

  const { folders, bytes, command } = await left();
  const paths: string[] = folders.map(({ path }: { path: string }) => path);
  const pool = dirname(checkoutOf(agent));
  assert.deepEqual(paths.map(dirname).sort(), [pool, pool, tmp, tmp, tmp].sort());
  assert.ok(bytes > 0);
  assert.ok(paths.every((path) => !fs.existsSync(join(path, "app"))));
  const text = (await run(agent, ["status"], { wrapper })).stdout;
  assert.match(text, /checks left at least [\d.]+ KiB in 5 folders/);
  const { checks } = (await run(agent, ["doctor", "--json", "--read-only"], { wrapper })).json;
  assert.ok(
    checks.find(({ name }: { name: string }) => name === "unremovable").hint.endsWith(command),
  );

  assert.ok(text.includes(`run: ${command}\n`));
  execFileSync("sh", ["-c", `sudo() { "$@"; }; ${command}`]);
  assert.deepEqual(paths.filter(fs.existsSync), []);
  assert.equal(await left(), undefined);
});

scenario("a retry sees no leftover of the first attempt, and has its installation", async () => {
  const once = shellWord(join(tempDir(), "once"));
  const { land, left } = project({
    setup: { run: "mkdir -p node_modules && touch node_modules/dep", inputs: ["note"] },
    retries: 1,
    verify: [`test ! -e out && test -e node_modules/dep && ${leave("out")} && ! mkdir ${once}`],
  });
  await land();
  assert.equal((await left()).folders.length, 1);
});

scenario("a setup that cannot replace a cache of another user begins without it", async () => {
  const { land } = project({
    setup: { run: "rm -rf node_modules && mkdir node_modules", inputs: ["note"] },
    verify: [`test ! -e node_modules/.cache && ${leave("node_modules/.cache")}`],
  });
  await land();
  await land();
});

scenario(
  "a checkout that was given away is replaced, and deleted once that is possible",
  async () => {
    const { land, left } = project({ verify: ["test -e keep || chown -R 54321 ."] });
    await land();
    await land({ keep: "" });
    const [{ path }] = (await left()).folders;
    execFileSync("chown", ["-R", "0", path]);
    await land();
    assert.equal(fs.existsSync(path), false);
    assert.equal(await left(), undefined);
  },
);

scenario("what remains of an unused checkout, or of a killed run, is named", async () => {
  const { agent, land, left } = project({ verify: ["true"] });
  await land();
  const pool = dirname(checkoutOf(agent));
  const script = `${leave("old/out")} && touch old/.git old/own && touch -d 2001-01-01 old && ` +
    leave("agentq-left-0-0123456789abcdef");
  execFileSync("sh", ["-c", script], { cwd: pool });
  await land();
  const names = (await left()).folders.flatMap(({ path }: { path: string }) =>
    fs.readdirSync(path)
  );
  assert.deepEqual(names.sort(), [".git", "out", "stale"]);
});

scenario("an installation of another user is dropped after an interrupted run", async () => {
  const { agent, land, left } = project({
    setup: { run: `test ! -e node_modules && ${leave("node_modules")}`, inputs: ["src/app"] },
    verify: ["test -e node_modules/stale"],
  });
  await land();
  await land();
  assert.equal(await left(), undefined);
  writeCacheState(checkoutGitDir(agent), "interrupted");
  await land();
  assert.equal((await left()).folders.length, 1);
});
