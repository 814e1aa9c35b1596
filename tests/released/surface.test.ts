/** Whatever a released version offered to programs is still offered. Additions pass; removals fail. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import manifest from "../../package.json" with { type: "json" };
import { binary } from "../e2e/harness/agent.ts";
import { RELEASED_COMMITS } from "../helpers/groups.ts";
import { lostFacts, parseSurface, type Surface, surfaceOf } from "./surface.ts";

const here = import.meta.dirname;
const released = (version: string) =>
  parseSurface(readFileSync(join(here, "fixtures", version, "surface.txt"), "utf8"));
const subjects = (surface: Surface, kind: string) =>
  [...surface.keys()].filter((subject) => subject.startsWith(`${kind} `));
const current = await surfaceOf(join(here, "../.."), binary());

for (const version of Object.keys(RELEASED_COMMITS)) {
  test(`every export, command, flag, error code and JSON field of ${version} remains`, () => {
    assert.deepEqual(lostFacts(released(version), current), []);
  });
}

test("the package exports the paths of 0.15.0 and no others", () => {
  assert.deepEqual(subjects(current, "exports"), subjects(released("0.15.0"), "exports"));
});

test("each path below src/ offers the names of 0.15.0 and no others", () => {
  const pinned = released("0.15.0");
  const paths = subjects(pinned, "exports").filter((subject) => subject !== "exports mod.ts");
  const namesIn = (surface: Surface) =>
    paths.flatMap((path) =>
      [...new Set(surface.get(path).map((fact) => `${path}: ${fact.split(":")[0]}`))].sort()
    );
  assert.deepEqual(namesIn(current), namesIn(pinned));
});

test("the binary knows every released command", () => {
  const commands = subjects(released("0.15.0"), "command");
  assert.ok(commands.length > 43);
  for (const words of commands.map((subject) => subject.split(" ").slice(1))) {
    const { status, stdout } = spawnSync(binary(), [...words, "--help"], { encoding: "utf8" });
    assert.equal(status, 0, words.join(" "));
    assert.ok(stdout.includes(`Usage: agentq ${words.join(" ")}`), stdout);
  }
});

test("the comparison accepts an addition and reports a removal", () => {
  const before = parseSurface("command a\n  --x:text --y:text\ncommand b\n  arguments=0\n");
  const after = parseSurface("command a\n  --x:text --z:text\ncommand c\n  arguments=0\n");
  assert.deepEqual(lostFacts(before, after), ["command a: --y:text", "command b: arguments=0"]);
});

test("the binary has the version of the package", () => {
  assert.equal(String(spawnSync(binary(), ["--version"]).stdout), `agentq ${manifest.version}\n`);
});
