/** What agents and their sandboxes do to a working copy by accident. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, write } from "../../helpers/git.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { follow, newWorld, refusal } from "./world.ts";

const SETTINGS = { method: "squash" };
const MODULES = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`lib/a/m${i}`, `${i}\n`]));

function writeReadOnly({ dir }, paths) {
  for (const path of paths) {
    write(dir, path, "");
    fs.chmodSync(join(dir, path), 0o444);
  }
}

for (const settings of [SETTINGS, { secrets: { guard: "off" } }]) {
  scenario(
    `placeholders stay out of every commit, with ${JSON.stringify(settings)}`,
    async () => {
      const { ada, files } = newWorld(settings);
      writeReadOnly(ada, [".bashrc", ".mcp.json", "web/.claude/skills", "app/__init__.py"]);
      assert.deepEqual((await runJson(ada, ["commit", "-m", "Work"])).warnings, [
        "left out .bashrc, .mcp.json, web/.claude/skills (an empty placeholder of a sandbox).",
      ]);
      fs.rmSync(join(ada.dir, ".mcp.json"));
      write(ada.dir, ".mcp.json", "{}\n");
      await runJson(ada, ["submit", "-m", "Register a server"]);
      assert.deepEqual(files(), [".mcp.json", "app/__init__.py"]);
    },
  );
}

scenario("private files stay out, and the guard stops those that git has committed", async () => {
  const { ada, files } = newWorld(SETTINGS);
  for (
    const path of [
      ".agentq-plan",
      "CLAUDE.local.md",
      ".claude/settings.local.json",
      ".claude/settings.json",
    ]
  ) {
    write(ada.dir, path, `"${path}"\n`);
  }
  await runJson(ada, ["submit", "-m", "Work"]);
  writeReadOnly(ada, [".gitconfig"]);
  agentCommit(ada, { work: "w\n" });
  const { details } = await refusal(ada, ["submit"]);
  await follow(ada, `${details.command} && agentq submit`);
  assert.deepEqual(files(), [".claude/settings.json", "work"]);
});

async function withLostFolder() {
  const world = newWorld(SETTINGS, ({ files }) => makeOrigin({ files: { ...files, ...MODULES } }));
  fs.rmSync(join(world.ada.dir, "lib"), { recursive: true });
  write(world.ada.dir, "work", "w\n");
  return world;
}

scenario("scrub restores a flood of deletions, also below later commits and merges", async () => {
  const { origin, ada, ben, files } = await withLostFolder();
  const { message, details } = await refusal(ada, ["submit", "-m", "Work"]);
  assert.match(message, /\n {2}lib\/a: the deletion of 30 files \(in \w{12}\)$/);
  fs.rmSync(join(ben.dir, "lib/a/m0"));
  await runJson(ben, ["submit", "-m", "Remove one module"]);
  git(ada.dir, "pull", "-q", "--no-rebase", "--no-edit");
  agentCommit(ada, { "lib/a/m1": "committed\n" });
  write(ada.dir, "lib/a/m2", "uncommitted\n");
  assert.match(await follow(ada, details.command), /^undid the deletion of 28 files in lib\/a\n/);
  assert.equal(git(ada.dir, "status", "-s").trim(), "M lib/a/m2");
  // A later deletion is meant.
  fs.rmSync(join(ada.dir, "lib/a/m3"));
  await runJson(ada, ["submit", "-m", "More work"]);
  assert.deepEqual(files(), [
    ...Object.keys(MODULES).filter((path) => !/m[03]$/.test(path)).sort(),
    "work",
  ]);
  assert.equal(git(origin.dir, "show", "main:lib/a/m1", "main:lib/a/m2"), "committed\nuncommitted");
});

scenario(
  "a flood of deletions lands once it is accepted",
  async () => {
    const { ada, files } = await withLostFolder();
    await follow(ada, (await refusal(ada, ["submit", "-m", "Work"])).details.allowCommand);
    assert.deepEqual(files(), ["work"]);
  },
);

scenario("files that a later commit brought back are not lost", async () => {
  const { ada, files } = await withLostFolder();
  await refusal(ada, ["submit", "-m", "Work"]);
  agentCommit(ada, MODULES);
  await runJson(ada, ["submit"]);
  assert.equal(files().length, 31);
});

scenario("a revert may delete what its ticket added", async () => {
  const { ada, files } = newWorld(SETTINGS);
  agentCommit(ada, MODULES);
  await runJson(ada, ["submit"]);
  await runJson(ada, ["revert", "0"]);
  assert.deepEqual(files(), []);
});

const BYTECODE = "tools/__pycache__/a.cpython-312.pyc";

scenario("bytecode stays out, and the guard stops what git has committed", async () => {
  const { ada, files } = newWorld(SETTINGS);
  for (const path of [BYTECODE, "fixture.pyc", "tools/a.py"]) write(ada.dir, path, `\0${path}`);
  const { warnings } = await runJson(ada, ["submit", "-m", "Work"]);
  assert.match(warnings.join(), /left out tools\/__pycache__ \(Python's bytecode\)/);
  await runJson(ada, ["wait"]);
  agentCommit(ada, { work: "w\n" });
  const { details } = await refusal(ada, ["submit"]);
  await follow(ada, `${details.command} && agentq submit`);
  assert.deepEqual(files(), ["fixture.pyc", "tools/a.py", "work"]);
});
