/** `agentq run` gives Claude Code two jobs. agents.test.ts starts this file in isolation. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { commit, git, write } from "../../helpers/git.ts";
import { serveModel } from "./model.ts";
import { PROGRAMS } from "./programs.ts";

const routes = fs.readFileSync("/proc/net/route", "utf8").trim().split("\n").slice(1);
assert.deepEqual([process.env.HOME, routes], ["/home/agent", []], "this runs only in isolation");

const home = process.env.HOME;
const [origin, clone] = ["origin.git", "clone"].map((folder) => join(home, folder));
const program = PROGRAMS["Claude Code"];

/** Each run of the program is a conversation of its own, which ends with an empty step. */
async function* script(prompt) {
  const run = (command) => ({ tool: "shell", input: { command } });
  const create = (file_path, content) => ({ tool: "write", input: { file_path, content } });
  assert.match(prompt, /Add one/);
  yield create("one.c", "int one(void) { return 1; }\n");
  assert.match(yield undefined, /Add two/);
  yield create("two.c", "int two(void) { return typo; }\n");
  assert.match(yield undefined, /typo.* undeclared[^]*The job was:\\nAdd two/);
  yield run("sed -i s/typo/2/ two.c");
}

const resultIn = (request) =>
  JSON.stringify(request).includes('"tool_result"')
    ? program.dialect.resultIn(request)
    : JSON.stringify(request.messages);
const model = await serveModel({ ...program.dialect, resultIn }, script);
const { env, files } = program.settings(model.url);
for (const [path, text] of Object.entries(files)) write(home, path, text);
write(home, ".gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n");
git(home, "init", "-q", "-b", "main", clone);
commit(clone, "Start", {
  Makefile: "test:\n\t@cc -o app *.c && ./app\n",
  "main.c": "int main(void) { return 0; }\n",
  ".gitignore": "app\n",
});
git(home, "clone", "-q", "--bare", clone, origin);
const commands = `git remote add origin ${origin}; git fetch -q
  agentq init; agentq submit -m "Set up agentq"
  printf -- '- [ ] Add one\\n- [ ] Add two\\n' > TODO.md
  agentq run night --from TODO.md --agent claude`;
const options = { cwd: clone, env: { ...process.env, ...env }, stdio: "inherit" };
assert.deepEqual(await once(spawn("sh", ["-ec", commands], options), "exit"), [0, null]);
assert.ok(model.isDone, "the program ended before the script");
assert.equal(
  git(origin, "log", "-2", "--first-parent", "--reverse", "--format=%s", "--name-status", "main"),
  "Add one\n\nA\tone.c\nAdd two\n\nA\ttwo.c",
);
process.exit(0);
