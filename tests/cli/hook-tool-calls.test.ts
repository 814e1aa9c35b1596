/** Which folders a tool call has worked in, in each program's format. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { activityOf, mayHaveActivity } from "../../cli/hook/tool-calls.ts";
import { tempDir } from "../helpers/git.ts";

const top = tempDir();
const [here, other, spaced] = ["here", "other", "a b"].map((name) => join(top, name));
for (const folder of [here, other, spaced]) fs.mkdirSync(folder);

function activity(tool_name, tool_input) {
  const event = { tool_name, tool_input };
  const found = activityOf(event, here);
  const isIdle = found.length === 0;
  assert.ok(
    isIdle || mayHaveActivity(Buffer.from(JSON.stringify(event))),
    "the shortcut misses it",
  );
  return found;
}

test("a script counts where it changes a task", () => {
  for (
    const [command, ...folders] of [
      ["agentq submit -m 'cd ../other; agentq submit'", here],
      [`cd ${other} && timeout 60 npx agentq submit 2>&1 | tail`, other],
      ['cd "../a b"\nagentq reopen 3', spaced],
      ["(cd ../a\\ b; agentq start); agentq commit -m One", spaced, here],
      ["agentq --repo ../other submit; /bin/agentq submit --repo='../a b'", other, spaced],
      ["cd .. && agentq submit", here],
      ["cd here && agentq submit", here],
      ['cd ../other; cd "$WORK"; agentq submit', here],
      ["cd ../other && git log && agentq status && agentq submit --help"],
      ["cd ../other; echo 'agentq submit'"],
      [`echo "${"x".repeat(1e6)}`],
    ]
  ) assert.deepEqual(activity("Bash", { command }), folders, command.slice(0, 80));
});

test("each program's fields name the folder", () => {
  for (
    const [name, input] of [
      ["Shell", { command: "agentq submit", cwd: "", working_directory: other }],
      ["run_shell_command", { command: "agentq submit", dir_path: "../other" }],
      ["mcp__agentq__submit", { repo: other }],
      ["mcp_agentq_reopen", { repo: other }],
      ["MCP:submit", JSON.stringify({ repo: other })],
    ]
  ) assert.deepEqual(activity(name, input), [other], name);
  assert.deepEqual(activity("mcp__agentq__status", { repo: other }), []);
});

test("an edit or a look does not count", () => {
  const file = join(other, "file");
  const patch = "*** Begin Patch\n*** Update File: ../other/file\n agentq submit\n*** End Patch";
  assert.deepEqual(activity("apply_patch", { command: patch }), []);
  for (const input of [{ file_path: file }, null, 7, "text", { command: [] }]) {
    for (const tool of ["Read", "Write"]) assert.deepEqual(activity(tool, input), []);
  }
});
