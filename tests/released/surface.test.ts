/**
 * The commands, flags, error codes and JSON fields of the last release remain. Both sides are read from the reference pages and
 * schemas that scripts/docs.ts generates. Facts are worded so that a compatible change only adds some.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import manifest from "../../package.json" with { type: "json" };
import { binary } from "../e2e/harness/agent.ts";
import { releasedFiles } from "../helpers/released.ts";

const read = (root: string, path: string) => readFileSync(join(root, "docs", path), "utf8");

function commandsAndFlags(root: string): string[] {
  return read(root, "reference/cli.md").split(/^(?=#+ )/m).flatMap((section) => {
    const [, command] = /^#+ (agentq .*|Global flags)/.exec(section) ?? [];
    if (command === undefined) return [];
    const flags = [...section.matchAll(/^ {2}(?:(-\w), | {4})?(--[\w-]+)( \S)?/gm)];
    return [
      command,
      ...flags.flatMap(([, short, long, value]) => [
        `${command}: ${long}${value ? " VALUE" : ""}`,
        ...short ? [`${command}: ${short} is ${long}`] : [],
      ]),
    ];
  });
}

/** Each with its exit code, and whether it is retryable. */
const errorCodes = (root: string): string[] =>
  read(root, "reference/errors.md").match(/^\| `[\w-]+` \| [\d, ]+ \| (yes)? \|/gm) ?? [];

/** `a.b:string` is a type, `a.b=x` is a value, and `a.b!` is a field that is always present. */
function fieldFacts(schema, path = ""): string[] {
  if (typeof schema !== "object") return [];
  const values = "const" in schema ? [schema.const] : schema.enum ?? [];
  const below = (name: string) => path ? `${path}.${name}` : name;
  return [
    ...[schema.type ?? []].flat().map((type) => `${path}:${type}`),
    ...values.map((value) => `${path}=${encodeURI(value)}`),
    ...(schema.required ?? []).map((name) => `${below(name)}!`),
    ...(schema.anyOf ?? schema.oneOf ?? []).flatMap((option) => fieldFacts(option, path)),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, field]) =>
      fieldFacts(field, below(name))
    ),
    ...fieldFacts(schema.items, `${path}[]`),
    ...fieldFacts(schema.additionalProperties, below("*")),
  ];
}

function jsonFields(root: string): string[] {
  return readdirSync(join(root, "docs/schemas")).filter((name) => /-\d+\.json$/.test(name))
    .flatMap((name) => fieldFacts(JSON.parse(read(root, `schemas/${name}`)), name));
}

for (
  const [subject, factsOf, atLeast] of [
    ["commands and flags", commandsAndFlags, 250],
    ["error codes", errorCodes, 80],
    ["JSON fields", jsonFields, 2000],
  ] as const
) {
  test(`the ${subject} of the last release remain`, () => {
    const released = factsOf(releasedFiles(["docs"]));
    const current = new Set(factsOf(join(import.meta.dirname, "../..")));
    assert.ok(released.length >= atLeast, `only ${released.length} were read`);
    assert.deepEqual(released.filter((fact) => !current.has(fact)), []);
  });
}

test("the binary has the version of the package", () => {
  assert.equal(String(spawnSync(binary(), ["--version"]).stdout), `agentq ${manifest.version}\n`);
});
