import assert from "node:assert/strict";
import { test } from "node:test";
import { commandHelp, generalHelp } from "../../../cli/args/help.ts";
import { COMMANDS } from "../../../cli/specs/table.ts";
import { pages } from "../../../scripts/docs.ts";

test("the overview has one line for each command, grouped by task", () => {
  const help = generalHelp(COMMANDS, "1.0.0");
  const listed = [...help.matchAll(/^ {2}([a-z][\w-]*) /gm)].map(([, name]) => name);
  assert.deepEqual(listed.sort(), [...new Set(COMMANDS.map(({ path }) => path[0]))].sort());
  assert.match(
    help,
    /\]\n\nThe daily loop:\n +init .*\n +submit .*\n +wait .*\n +reopen .*\n +status .*\n\n/,
  );
  const queue = COMMANDS.filter(({ path }) => path[0] === "queue");
  assert.match(generalHelp(queue, "1.0.0"), /\n {2}queue failed retry /);
});

test("submit and revert list each of their flags once, under a heading", () => {
  for (const command of ["submit", "revert"]) {
    const spec = COMMANDS.find(({ path }) => path[0] === command);
    const help = commandHelp(spec, { common: false });
    const listed = [...help.matchAll(/^ {2}(?:-\w, )?--([\w-]+)/gm)].map(([, name]) => name);
    assert.deepEqual(listed.sort(), spec.flags.map(({ name }) => name).sort());
    assert.match(help, /\nCommon flags:\n( {2}.*\n)+ {2}--wait-timeout /);
    assert.doesNotMatch(help, /^(Other flags|Flags):/m);
  }
});

test("the manual has every command, and the global flags once", () => {
  const page = pages().get("reference/cli.md");
  for (const { path } of COMMANDS) assert.ok(page.includes(`### agentq ${path.join(" ")}\n`));
  assert.equal(page.match(/^ {2}--namespace /gm).length, 1);
});
