/**
 * With the settings that 0.5.0 writes, each script of the 0.4 and 0.5 manuals runs once on 0.5.0 and once on this
 * version. Every command must keep its exit code, its outcome and its JSON fields.
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { stepsOf } from "../e2e/docs/transcript.ts";
import { binary } from "../e2e/harness/agent.ts";
import { tempDir } from "../helpers/git.ts";
import { releasedBinary } from "../helpers/released.ts";
import { sample } from "../helpers/size.ts";
import { blocksOf, pagesOf } from "./manual-pages.ts";
import { exampleWorld, NOT_RUN, SETUPS } from "./manual-world.ts";

const LIMIT = { timeout: 280_000 };
const INIT = "cd ../ada && agentq init && agentq submit -m Init && cd ../ben && agentq sync";
const WORK = "cd ../ada && echo work > work && git add . && git commit -qm Work";
/** These set-ups differ from the shared ones because `init` has run, or because only 0.5 has the example. */
const OWN_SETUPS = [
  [/--set-aside/, WORK],
  [/agentq revert 8/, `${WORK} && agentq submit`],
  [/agentq revert 1f3c/, `${WORK} && git push -q`],
  [/agentq wait 7/, "cd ../ada && echo fixed > parser.txt"],
];

/** Writes a program that adds `--json` to each command and logs the results. `init` always runs on 0.5.0. */
function recorder(program) {
  const path = join(tempDir(), "agentq");
  const script = `#!/bin/sh
    [ "$1" = init ] && exec "${releasedBinary("0.5.0")}" "$@"
    printf '\\0%s\\n' "$1" >> "${path}.log"
    case "$*" in *" -- "* | *--prometheus* | *--json*) ;; *) set -- "$@" --json ;; esac
    "${resolve(program)}" "$@" >> "${path}.log"
    status=$?; printf '\\n{"exitCode":%s}\\n' $status >> "${path}.log"; exit $status`;
  writeFileSync(path, script, { mode: 0o755 });
  return path;
}

/** The path of every field, with the value of those that scripts branch on. */
function factsOf(value, path) {
  if (value === null || typeof value !== "object") {
    return [/\.(exitCode|schema|outcome|reason|code)$/.test(path) ? `${path}=${value}` : path];
  }
  const inner = Object.entries(value)
    .flatMap(([key, one]) => factsOf(one, Array.isArray(value) ? `${path}[]` : `${path}.${key}`));
  return [path, ...inner];
}

function play(program, setup, stepsIn) {
  const path = recorder(program);
  const world = exampleWorld(undefined, path);
  world.prepare(setup);
  world.run(stepsIn(world));
  return readFileSync(`${path}.log`, "utf8").split("\0").slice(1).flatMap((entry, index) => {
    const [command, ...lines] = entry.split("\n");
    return lines.filter((line) => line.startsWith("{"))
      .flatMap((line) => factsOf(JSON.parse(line), `${index} ${command} `));
  });
}

function assertSameResults(setup, stepsIn) {
  const before = play(releasedBinary("0.5.0"), setup, stepsIn);
  const now = new Set(play(binary(), setup, stepsIn));
  assert.ok(before.some((fact) => fact.endsWith(".outcome=landed")));
  assert.deepEqual(before.filter((fact) => !now.has(fact)), []);
}

for (
  const [version, page, setup = "true"] of [
    ["0.4.0", "README.md"],
    ["0.4.0", "docs/getting-started.md"],
    ["0.5.0", "README.md"],
    ["0.5.0", "docs/guides/getting-started.md"],
    ["0.5.0", "docs/reference/secrets.md", `${INIT} && echo A=1 > ../ada/.env && ${WORK}`],
    ["0.5.0", "docs/guides/leaks.md", `${INIT} && ${WORK} && agentq submit`],
    ["0.5.0", "docs/guides/uninstall.md", `${INIT} && ${WORK} && agentq submit --no-wait`],
  ]
) {
  test(`${version}: the steps of ${page}`, LIMIT, () => {
    assertSameResults(setup, () => stepsOf(pagesOf(version).get(page)));
  });
}

const seen = new Set();
for (const version of ["0.4.0", "0.5.0"]) {
  test(`${version}: the shell examples`, LIMIT, () => {
    const blocks = blocksOf(version, "sh")
      .filter((block) => /^agentq (?!init|self-test)/m.test(block) && !NOT_RUN.test(block))
      .filter((block) => !seen.has(block) && seen.add(block));
    assert.ok(blocks.length >= 3);
    const failures = sample(blocks, 5).flatMap((block) => {
      const setup = [...OWN_SETUPS, ...SETUPS].find(([pattern]) => pattern.test(block))?.[1];
      const script = block.replace(/3f9c2d41|1f3c9a7be042/g, "$(git rev-parse HEAD)")
        .replace(/(?<=agentq (wait|show|cancel) )7/g, "1");
      const stepsIn = (world) =>
        world.localize(script).split("\n").filter((line) => !line.startsWith("#"))
          .map((command) => ({ command }));
      try {
        assertSameResults(`${INIT} && cd ../empty && ${setup ?? "cd ../ada"}`, stepsIn);
        return [];
      } catch (error) {
        return [`${block}\n${error.message}`];
      }
    });
    assert.deepEqual(failures, []);
  });
}
