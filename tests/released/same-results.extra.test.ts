/**
 * With the settings that the last release writes, each script of its manual runs once on that release
 * and once on this version. Every command must keep its exit code, its outcome and its JSON fields.
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { stepsAround, stepsOf } from "../e2e/docs/transcript.ts";
import { sequentialProgram } from "../e2e/harness/agent.ts";
import { tempDir } from "../helpers/git.ts";
import { releasedBinary } from "../helpers/released.ts";
import { sample, size } from "../helpers/size.ts";
import { blocksOf, pagesOf } from "./manual-pages.ts";
import { exampleWorld, HANDLER, NOT_RUN, SETUPS } from "./manual-world.ts";

const LIMIT = { timeout: size(280_000, 3_600_000) };
const INIT = "cd ../ada && agentq init && agentq submit -m Init && cd ../ben && agentq sync";
const NO_BAD_FILES =
  "cd ../ada && agentq init --verify-cmd '! grep -sx bad *.txt' && agentq submit -m Init";
const WORK = "cd ../ada && echo work > work && git add . && git commit -qm Work";
const WITH_SECRET = `${INIT} && echo A=1 > ../ada/.env && ${WORK}`;
const LANDED = `${INIT} && ${WORK} && agentq submit`;
const QUEUED = `${LANDED} --no-wait`;
/** Ben's task t1 has failed its check, and t2 is stacked on it. */
const REFUSED_STACK = "cd ../ben && echo Bye > greeting.txt && agentq submit -m Bye --no-wait && " +
  "echo more > more && agentq submit -m More --no-wait && agentq land";
/** Ben's task t1 conflicts with ticket 1. Both wait. */
const COLLISION = "cd ../ada && echo Ada > app.py && agentq submit -m Ada --no-wait && " +
  "cd ../ben && echo Ben > app.py && agentq submit -m Ben --no-wait";
const PRIORITIES = "for name in high normal low; do agentq queue create $name; done && " +
  "agentq queue enqueue low 'resize b.png' --id b && " + HANDLER;
/** An example needs a command that ends by itself, and whose result does not depend on the version. */
const COMPARED = /^agentq (?!init|self-test|log .*--follow|queue \w+ night)/m;
/** These set-ups differ from the shared ones because `init` has run. */
const OWN_SETUPS = [
  [/agentq (reopen|abandon) t?1|reopen --next/, REFUSED_STACK],
  [/agentq reopen t?3 --with/, COLLISION],
  [/agentq cancel 41/, COLLISION],
  [/agentq reopen t?3/, `${COLLISION} && agentq land`],
  [/agentq start --branch/, "cd ../ada && git push -q origin HEAD:refs/heads/release"],
  [/--set-aside/, WORK],
  [/agentq revert 8/, `${WORK} && agentq submit`],
  [/agentq revert 1f3c/, `${WORK} && git push -q`],
  [/agentq (wait 7|submit -m One)/, "cd ../ada && echo fixed > parser.txt"],
  [/agentq queue (work|enqueue) high/, PRIORITIES],
];

/** Writes a program that adds `--json` to each command and logs the results. `init` always runs on the release. */
function recorder(program) {
  const path = join(tempDir(), "agentq");
  const script = `#!/bin/sh
    [ "$1" = init ] && exec "${releasedBinary()}" "$@"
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
  const before = play(releasedBinary(), setup, stepsIn);
  const now = new Set(play(sequentialProgram(), setup, stepsIn));
  assert.ok(before.some((fact) => fact.endsWith(".outcome=landed")));
  assert.deepEqual(before.filter((fact) => !now.has(fact)), []);
}

/** The whole sessions that the manual shows, each with the commands that precede it. */
function tours() {
  const pages = pagesOf();
  const tour = (page: string, setup = "true") => ({ page, setup, steps: stepsOf(pages.get(page)) });
  const part = (page: string, side: "above" | "below", heading: string, setup: string) => ({
    page: `${page}, ${side} "${heading}"`,
    setup,
    steps: stepsAround(pages.get(page), heading)[side],
  });
  return [
    tour("README.md"),
    tour("docs/guides/getting-started.md"),
    part("docs/reference/secrets.md", "above", "After a leak", WITH_SECRET),
    tour("docs/guides/scripting.md", NO_BAD_FILES),
    part("docs/reference/secrets.md", "below", "After a leak", LANDED),
    part("docs/guides/operating.md", "below", "Remove agentq from a project", QUEUED),
  ];
}

function compareExample(block: string): void {
  const setup = [...OWN_SETUPS, ...SETUPS].find(([pattern]) => pattern.test(block))?.[1];
  const script = block.replace(/3f9c2d41|1f3c9a7be042/g, "$(git rev-parse HEAD)")
    .replace(/(?<=(agentq (wait|show|cancel)|--with) )7/g, "1")
    .replace("reopen t3", "reopen t1")
    .replace("reopen 3", "reopen 2")
    .replace("cancel 41", "cancel 1")
    .replace("--max-streak", "--until-empty --max-streak")
    .replace("# edit more files", "echo search > search.txt")
    .replace("# fix it", "echo Hello again > greeting.txt")
    .replace(/^(?=agentq submit -m "Fix the crash")/m, "echo fixed > crash.txt\n");
  const stepsIn = (world) =>
    world.localize(script).split("\n").filter((line) => !line.startsWith("#"))
      .map((command) => ({ command }));
  assertSameResults(`${INIT} && cd ../empty && ${setup ?? "cd ../ada"}`, stepsIn);
}

for (const { page, setup, steps } of sample(tours(), 3)) {
  test(`the steps of ${page}`, LIMIT, () => assertSameResults(setup, () => steps));
}

test("the shell examples", LIMIT, () => {
  const blocks = blocksOf("sh").filter((block) => COMPARED.test(block) && !NOT_RUN.test(block));
  assert.ok(blocks.length > 0);
  const failures = sample([...new Set(blocks)], 5).flatMap((block) => {
    try {
      compareExample(block);
      return [];
    } catch (error) {
      return [`${block}\n${error.message}`];
    }
  });
  assert.deepEqual(failures, []);
});
