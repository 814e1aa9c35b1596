/** The commands on the pages about secrets, leaks and removal work as shown. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { commit, git, tempDir, write } from "../../helpers/git.ts";
import { replay, stepsAround } from "../docs/transcript.ts";
import { scenario } from "../harness/scenario.ts";
import { collectGarbage, holds } from "./world.ts";

const SECRET = "correct horse battery staple";

const page = (name: string) =>
  readFileSync(join(import.meta.dirname, "../../../docs", name), "utf8");

const secrets = stepsAround(page("reference/secrets.md"), "After a leak");
const removal = stepsAround(page("guides/operating.md"), "Remove agentq from a project").below;

const anyOutput = (command: string) => ({ directory: "", command, expected: ["..."] });

/** A clone whose origin has the output of `init`, and no queue yet. */
async function newProject() {
  const root = tempDir();
  const [origin, dir] = [join(root, "origin.git"), join(root, "clone")];
  git(root, "init", "-q", "--bare", "-b", "main", origin);
  git(root, "clone", "-q", "-c", "user.name=Ada", "-c", "user.email=ada@example.com", origin, dir);
  commit(dir, "Start", { first: "1\n" });
  git(dir, "push", "-qu", "origin", "main");
  await replay([anyOutput("agentq init --verify-cmd true")], dir);
  git(dir, "add", "-A");
  git(dir, "commit", "-qm", "Set up agentq");
  git(dir, "push", "-q");
  return { origin, dir, files: () => git(origin, "ls-tree", "--name-only", "main").split("\n") };
}

scenario("the page about secrets scrubs a commit and lands the rest", async () => {
  const { origin, dir, files } = await newProject();
  commit(dir, "Work", { ".env": SECRET, work: "w\n" });
  await replay(secrets.above, dir);
  assert.ok(files().includes("work"));
  assert.ok(!holds(origin, SECRET));
});

scenario("the guide for a leak removes it from the origin", async () => {
  const { origin, dir, files } = await newProject();
  write(dir, "leak", SECRET);
  await replay([anyOutput("agentq submit -m Leak")], dir);
  assert.ok(files().includes("leak"));
  await replay(secrets.below, dir);
  collectGarbage(origin);
  assert.ok(!holds(origin, SECRET));
});

scenario("the guide for removing agentq leaves only the project", async () => {
  const { origin, dir, files } = await newProject();
  write(dir, "work", "w\n");
  await replay([anyOutput("agentq submit -m Work --no-wait"), ...removal], dir);
  assert.deepEqual(files(), ["AGENTS.md", "CLAUDE.md", "GEMINI.md", "first", "work"]);
  assert.equal(git(origin, "for-each-ref", "--format=%(refname)"), "refs/heads/main");
  assert.doesNotMatch(git(dir, "for-each-ref") + readdirSync(join(dir, ".git")), /agentq/i);
  git(dir, "fsck", "--strict");
});
