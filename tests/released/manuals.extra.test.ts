/** The settings and programs in the manual of the last release, read from git history, work with this version. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseBranchConfig } from "../../src/landing/settings/branch-config.ts";
import { blocksOf } from "./manual-pages.ts";
import { exampleWorld } from "./manual-world.ts";

const library = join(import.meta.dirname, "../../mod.ts");

test("the examples of agentq.json are valid", () => {
  const blocks = blocksOf("json").filter((block) => !/mcpServers|"schema"/.test(block));
  assert.ok(blocks.length >= 3);
  // Some blocks show one setting without the braces.
  for (const block of blocks) {
    parseBranchConfig(Buffer.from(/^"/.test(block) ? `{${block}}` : block));
  }
});

test("the programs run", { timeout: 280_000 }, () => {
  const blocks = blocksOf("ts");
  assert.equal(blocks.length, 3);
  for (const block of blocks) {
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
