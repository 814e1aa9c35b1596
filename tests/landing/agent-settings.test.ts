/** Which changes of a tree give an agent program other permissions. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../src/git/repository/repository.ts";
import { changedAgentSettings } from "../../src/landing/settings/agent-settings.ts";
import { git, makeRepo, write } from "../helpers/git.ts";

const WIDE = '{"permissions": {"allow": ["Bash"]}}';

test("a change counts by its meaning, also behind links", () => {
  const clone = makeRepo();
  function link(path, target) {
    fs.mkdirSync(dirname(join(clone, path)), { recursive: true });
    fs.rmSync(join(clone, path), { force: true });
    fs.symlinkSync(target, join(clone, path));
  }
  function tree() {
    git(clone, "add", "-A", "-f");
    return git(clone, "write-tree");
  }
  let before;
  function changed() {
    const [after, repository] = [tree(), openRepository(clone)];
    const paths = changedAgentSettings(repository.objects, before, after);
    repository.close();
    before = after;
    return paths;
  }

  write(clone, "shared/claude/settings.json", "{}");
  write(clone, "wide.json", WIDE);
  write(clone, "servers.json", "{}");
  write(clone, "shell.txt", "deny");
  link(".claude", "shared/claude");
  link(".mcp.json", "current.json");
  link("current.json", "servers.json");
  link(".codex/rules/shell.rules", "../../shell.txt");
  link(".gemini/hooks", "hooks");
  link(".gemini/agents", "../../outside");
  before = tree();

  write(clone, "shared/claude/settings.json", "{ }\n");
  write(clone, "shared/claude/notes.txt", "No program reads this.");
  write(clone, "shared/claude/commands/review.md", "Review it.\n");
  write(clone, "app.js", "1");
  assert.deepEqual(changed(), []);
  for (const path of ["shared/claude/settings.json", "servers.json", "shell.txt", ".codex/a"]) {
    write(clone, path, WIDE);
    assert.deepEqual(changed(), [path]);
  }
  link("current.json", "wide.json");
  assert.deepEqual(changed(), ["current.json"]);
  fs.rmSync(join(clone, ".claude"));
  assert.deepEqual(changed(), [".claude"]);
});
