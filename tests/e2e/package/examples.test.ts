/** Every public function and class has an `@example` in its doc comment, and every example type-checks. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import * as agentq from "../../../mod.ts";
import * as store from "../../../src/store/mod.ts";

const root = join(import.meta.dirname, "../../..");
const sources = readdirSync(join(root, "src"), { recursive: true })
  .filter((file) => file.endsWith(".ts")).map((file) => join("src", file)).concat("mod.ts")
  .map((file) => ({ file, text: readFileSync(join(root, file), "utf8") }));
const DECLARATION =
  /^(\/\*\*(?:(?!\*\/)[\s\S])*\*\/)\n(?:\/\/.*\n)*export (?:async )?(?:function\*?|class|const) (\w+)/gm;

const withExample = new Set(
  sources.flatMap(({ text }) => [...text.matchAll(DECLARATION)])
    .filter(([, comment]) => /@example.*\n \* ```ts\n/.test(comment))
    .map(([, , name]) => name),
);

for (const [file, module] of Object.entries({ "mod.ts": agentq, "src/store/mod.ts": store })) {
  test(`every function exported by ${file} has an example`, () => {
    const names = Object.values(module).filter((value) => typeof value === "function")
      .map(({ name }) => name);
    assert.ok(names.length > 0);
    assert.deepEqual(names.filter((name) => !withExample.has(name)), []);
  });
}

test("every example type-checks", (t) => {
  const directory = mkdtempSync(join(tmpdir(), "agentq-examples-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const examples = sources.flatMap(({ file, text }) =>
    [...text.matchAll(/^ *\* ```ts\n([\s\S]*?)^ *\* ```$/gm)].map(([, block], i) => {
      const path = join(directory, `${file.replaceAll("/", "_")}.${i}.mts`);
      writeFileSync(path, block.replace(/^ *\* ?/gm, "").replaceAll('from "./', `from "${root}/`));
      return path;
    })
  );
  assert.ok(examples.length >= withExample.size);
  const project = { extends: join(root, "scripts/node20/tsconfig.json"), include: examples };
  writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(project));
  const tsc = spawnSync(join(root, "node_modules/.bin/tsc"), ["-p", directory], {
    encoding: "utf8",
  });
  assert.equal(tsc.status, 0, tsc.stdout + tsc.stderr);
});
