/**
 * The flags, error codes, JSON fields and settings of the last release keep their names and types. Both sides are read from
 * the reference pages and schemas that scripts/docs.ts generates. meanings.test.ts pins what exit codes and fields mean.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import manifest from "../../package.json" with { type: "json" };
import { binary } from "../e2e/harness/agent.ts";
import { releasedFiles } from "../helpers/released.ts";
import { schemaBreaks } from "./schema-breaks.ts";

const CHECKOUT = join(import.meta.dirname, "../..");
const read = (root: string, path: string) => readFileSync(join(root, "docs", path), "utf8");

/** The numbers of arguments that a usage line allows. Two stand for the many of `ID…`. */
function argumentCounts(usage: string): number[] {
  const names = usage.match(/\[?[A-Z]+…?/g) ?? [];
  const least = names.filter((name) => !name.startsWith("[")).length;
  const most = names.length + (usage.includes("…") ? 1 : 0);
  return Array.from({ length: most - least + 1 }, (_, index) => least + index);
}

function factsOfFlags(help: string): string[] {
  const onlyTyped = /^Accepted only on the command line: (.*)\.$/m.exec(help)?.[1].split(", ");
  const flags = [...help.matchAll(/^ {2}(?:(-\w), | {4})?(--[\w-]+)( \S+)?(.*)/gm)];
  return flags.flatMap(([, short, long, value, description]) => {
    // Other defaults are described in words.
    const [, fallback] = /\(default: (\d+|[\w/]+(?=\)))/.exec(description) ?? [];
    return [
      value ? `${long} takes a value` : `${long} is a switch`,
      ...value?.includes("…") ? [`${long} takes several values`] : [],
      ...short ? [`${short} is ${long}`] : [],
      ...fallback ? [`${long} is ${fallback} by default`] : [],
      ...onlyTyped?.includes(long) ? [] : [`${long} can be a variable, or in git config`],
    ];
  });
}

/** These facts are worded so that a compatible change only adds some. */
function commandsAndFlags(root: string): string[] {
  return read(root, "reference/cli.md").split(/^(?=#+ )/m).flatMap((section) => {
    const [, command] = /^#+ (agentq .*|Global flags)/.exec(section) ?? [];
    if (command === undefined) return [];
    const counts = argumentCounts(/^Usage: (.*)/m.exec(section)?.[1] ?? "");
    return [...counts.map((count) => `takes ${count} arguments`), ...factsOfFlags(section)]
      .map((fact) => `${command}: ${fact}`);
  });
}

/** Each with its exit code, and whether it is retryable. */
const errorCodes = (root: string): string[] =>
  read(root, "reference/errors.md").match(/^\| `[\w-]+` \| [\d, ]+ \| (yes)? \|/gm) ?? [];

for (
  const [subject, factsOf, atLeast] of [
    ["commands and flags", commandsAndFlags, 600],
    ["error codes", errorCodes, 130],
  ] as const
) {
  test(`the ${subject} of the last release remain`, () => {
    const released = factsOf(releasedFiles(["docs/reference"]));
    const current = new Set(factsOf(CHECKOUT));
    assert.ok(released.length >= atLeast, `only ${released.length} were read`);
    assert.deepEqual(released.filter((fact) => !current.has(fact)), []);
  });
}

test("the JSON fields and the settings of the last release remain, with their types", () => {
  const released = releasedFiles(["docs/schemas"]);
  const names = readdirSync(join(released, "docs/schemas"));
  assert.ok(names.length >= 60, `only ${names.length} were read`);
  const breaks = names.flatMap((name) => {
    if (!existsSync(join(CHECKOUT, "docs/schemas", name))) return [`${name} is gone`];
    const [old, now] = [released, CHECKOUT].map((root) =>
      JSON.parse(read(root, `schemas/${name}`))
    );
    return schemaBreaks(old, now, name, name === "agentq.json.json" ? "input" : "output");
  });
  assert.deepEqual(breaks, []);
});

// The schemas call this field a string, so only the manual lists its values.
test("the reasons of the last release's refusals remain", () => {
  const page = read(releasedFiles(["docs/reference/tasks.md"]), "reference/tasks.md");
  const [, table] = /^\| `reason` \|.*\n.*\n([^]*?)\n\n/m.exec(page);
  const released = table.split("\n").flatMap((row) =>
    row.split("|")[1].match(/[a-z][a-z ]+(?=`)/g)
  );
  const isInSource = (reason: string) =>
    spawnSync("grep", ["-rqF", "--include=*.ts", `"${reason}"`, join(CHECKOUT, "src/landing")])
      .status === 0;
  assert.ok(released.length >= 20, `only ${released.length} were read`);
  assert.deepEqual(released.filter((reason) => !isInSource(reason)), []);
});

test("a change of a schema is a break unless it only adds", () => {
  const object = (properties, required = Object.keys(properties)) => ({
    type: "object",
    properties,
    required,
  });
  const a = { type: "string", enum: ["x", "y"] };
  const b = { type: "number", maximum: 9 };
  const old = object({ a, b });
  const changes = [
    ["output", object({ a: { ...a, enum: ["x", "y", "z"] }, b, c: b }), []],
    ["output", object({ a, c: b }), ["$.b may be absent", "$.b is gone"]],
    ["output", object({ a, b }, ["a"]), ["$.b may be absent"]],
    ["output", { anyOf: [old, object({ a })] }, ["$.b may be absent"]],
    ["output", object({ a: { ...a, enum: ["x"] }, b }), ["$.a has lost the value y"]],
    ["output", object({ a, b: a }), ["$.b is never number", "$.b may be string"]],
    ["output", object({ a, b: { type: ["number", "null"] } }), ["$.b may be null"]],
    ["input", object({ a, b: { type: ["number", "null"] }, c: b }, []), []],
    ["input", object({ a, b, c: b }), ["$.c is required"]],
    ["input", object({ a, b: { ...b, maximum: 8 } }), ["$.b has a stricter maximum"]],
  ];
  for (const [direction, now, expected] of changes) {
    assert.deepEqual(schemaBreaks(old, now, "$", direction), expected);
  }
});

test("the binary has the version of the package", () => {
  const { stdout } = spawnSync(binary(), ["--version", "--json"], { encoding: "utf8" });
  assert.equal(JSON.parse(stdout).version, manifest.version);
});
