/**
 * The examples in the manual of each release, read from git history, work with this version. Exit codes and the
 * outcomes of tickets are compared. The wording of other output may change.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseBranchConfig } from "../../src/landing/settings/branch-config.ts";
import { stepsOf } from "../e2e/docs/transcript.ts";
import { releasedBinary } from "../helpers/released.ts";
import { blocksOf, pagesOf } from "./manual-pages.ts";
import { CONFLICTS, exampleWorld, NOT_RUN, SETUPS } from "./manual-world.ts";

const LIMIT = { timeout: 280_000 };
const library = join(import.meta.dirname, "../../mod.ts");
/** A block that an earlier release showed too runs only once. */
const seen = new Set<string>();

const isNew = (block: string) => !seen.has(block) && seen.add(block);
const outcomesIn = (text: string) => text.match(/^ticket \d+: (landed|refused)/gm) ?? [];

function replayTour(steps, world): void {
  const results = world.run(steps);
  for (const [index, { command, expected }] of steps.entries()) {
    const { status, output } = results[index];
    const shown = outcomesIn(expected.join("\n"));
    const isRefused = shown.some((line) => line.endsWith("refused"));
    const what = `$ ${command}\n${output}`;
    assert.deepEqual([status, outcomesIn(output)], [isRefused ? 1 : 0, shown], what);
    if (!command.startsWith("agentq ")) assert.equal(output.trim(), expected.join("\n"), what);
  }
}

for (const version of ["0.1.0", "0.2.0", "0.3.0", "0.4.0"]) {
  test(`${version}: the tours end as they show`, LIMIT, () => {
    const pages = pagesOf(version);
    const files = version === "0.1.0" ? { "notes.txt": "one\ntwo\nthree\n" } : undefined;
    const world = exampleWorld(files);
    if (version === "0.1.0") {
      world.prepare("cd ../ada && sed -i s/two/TWO/ notes.txt && git commit -qam Shout");
      world.prepare("cd ../ben && sed -i s/two/2/ notes.txt && git commit -qam Count");
    }
    replayTour(stepsOf(world.localize(pages.get("README.md"))), world);
    if (version === "0.1.0") return;
    replayTour(stepsOf(pages.get("docs/getting-started.md")), exampleWorld());
  });

  test(`${version}: the shell examples succeed`, LIMIT, () => {
    const blocks = blocksOf(version, "sh").filter((block) => !NOT_RUN.test(block));
    assert.ok(blocks.length >= 3);
    const failures = blocks.filter(isNew).flatMap((block) => {
      const world = exampleWorld();
      world.prepare(SETUPS.find(([pattern]) => pattern.test(block))?.[1] ?? "cd ../ada");
      const commands = world.localize(block).split("\n").filter((line) => !line.startsWith("#"));
      return world.run(commands.map((command) => ({ command })))
        .flatMap(({ status, output }, i) =>
          status === (CONFLICTS.test(commands[i]) ? 1 : 0) ? [] : [`$ ${commands[i]}\n${output}`]
        );
    });
    assert.deepEqual(failures, []);
  });

  if (version === "0.1.0") continue;

  test(`${version}: the examples of agentq.json are valid`, () => {
    const blocks = blocksOf(version, "json").filter((block) => !/mcpServers|"schema"/.test(block));
    assert.ok(blocks.length >= 3);
    for (const block of blocks) parseBranchConfig(Buffer.from(block));
  });

  test(`${version}: the programs run`, LIMIT, () => {
    const blocks = blocksOf(version, "ts");
    assert.equal(blocks.length, 3);
    for (const block of blocks.filter(isNew)) {
      const world = exampleWorld();
      world.prepare("cd ../ada && echo fixed > parser.txt && git add . && git commit -qm Fix");
      if (block.includes("message:")) world.prepare("cd ../ada && echo more >> parser.txt");
      const program = block.startsWith("import") ? block : `import { openClient } from "agentq";
        const [client, database] = [await openClient(), { save: console.log }];\n${block}`;
      const file = join(world.dir, "example.ts");
      writeFileSync(file, world.localize(program).replace('"agentq"', JSON.stringify(library)));
      const [{ status, output }] = world.run([{ command: `"${process.execPath}" ${file}` }]);
      assert.equal(status, 0, `${block}\n${output}`);
      assert.doesNotMatch(output, /refused|failed/);
    }
  });
}

for (
  const [page, work] of [
    ["secrets", "echo A=1 > .env && echo work > work && git add . && git commit -qm Work"],
    ["leaks", "echo leak > leak && agentq submit -m Leak"],
    ["uninstall", "echo work > work && agentq submit -m Work --no-wait"],
  ]
) {
  test(`0.4.0: the steps of ${page}.md work with the settings that 0.4.0 writes`, LIMIT, () => {
    const world = exampleWorld();
    world.prepare(
      `cd ../ada && "${releasedBinary("0.4.0")}" init && agentq submit -m Init && ${work}`,
    );
    // The last step of uninstall.md removes a section that only some clones have.
    world.prepare("cd ../ada && git config agentq.remote origin");
    const steps = stepsOf(pagesOf("0.4.0").get(`docs/${page}.md`));
    assert.ok(steps.length >= 3);
    for (const [index, { status, output }] of world.run(steps).entries()) {
      const { command, expected } = steps[index];
      assert.equal(status, expected[0]?.startsWith("agentq: ") ? 1 : 0, `$ ${command}\n${output}`);
    }
  });
}
