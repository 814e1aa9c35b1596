import assert from "node:assert/strict";
import { test } from "node:test";
import { locate, parse } from "../../cli/args/parse.ts";
import { COMMANDS } from "../../cli/specs/table.ts";
import { isAgentqError } from "../../src/errors.ts";

const run = async (...argv: string[]) => {
  const { spec, rest } = locate(argv, COMMANDS);
  return { name: spec.path.join(" "), ...parse(spec, rest) };
};
const usage = async (...argv: string[]) => {
  try {
    await run(...argv);
  } catch (error) {
    if (isAgentqError(error, "usage")) return error;
    throw error;
  }
  throw new Error(`accepted: ${argv.join(" ")}`);
};

test("global flags work before or after the command", async () => {
  const before = await run("--repo", "/r", "--json", "status");
  const after = await run("status", "--repo", "/r", "--json");
  assert.equal(before.name, "status");
  assert.deepEqual(before.given, { repo: "/r", json: true });
  assert.deepEqual(after.given, before.given);
});

test("a flag called --no-… is a flag of its own, not a negation", async () => {
  assert.deepEqual((await run("submit", "--no-wait")).given, { "no-wait": true });
});

test("values may begin with a dash, hold spaces and newlines, or be empty", async () => {
  assert.deepEqual((await run("submit", "--title", "-x y\nz")).given, { title: "-x y\nz" });
  assert.deepEqual((await run("submit", "--title=")).given, { title: "" });
});

test("--drop takes several paths", async () => {
  assert.deepEqual((await run("submit", "--drop", "a", "b", "--no-wait")).given, {
    drop: ["a", "b"],
    "no-wait": true,
  });
});

test("-n is short for --number", async () => {
  assert.deepEqual((await run("log", "-n", "5")).given, { number: "5" });
});

test("an unknown flag or command, or a wrong argument count, is a usage error", async () => {
  assert.match((await usage("submit", "--nope")).message, /--nope/);
  assert.match((await usage("clone")).message, /url/i);
  assert.match((await usage("status", "1", "extra")).message, /too many arguments/);
  assert.match((await usage("submit", "--title")).message, /argument missing/);
  assert.match((await usage("statuss")).hint, /status/);
  assert.equal((await usage("statuss")).exitCode, 64);
});

test("every command has an example, and each example parses as that command", async () => {
  for (const spec of COMMANDS) {
    assert.ok(spec.examples.length > 0, spec.path.join(" "));
    for (const example of spec.examples) {
      const line = example.split(" | ").find((part) => part.startsWith("agentq "));
      assert.ok(line, example);
      const words = [...line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map((m) =>
        m[1] ?? m[2] ?? m[3]!
      );
      const argv = words.slice(1).filter((_, i, all) =>
        !all.slice(0, i + 1).some((w) => w === ">" || w === "<")
      );
      assert.equal((await run(...argv)).name, spec.path.join(" "), example);
    }
  }
});
