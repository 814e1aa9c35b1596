/** A resolution that also merges a page by name, and one whose submit is killed. */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

const SUBMIT = "agentq submit --no-wait";
const RESOLVE = `sed -i '/^[<=>]/d' list; ${SUBMIT}`;
const FORMS = {
  "sections.md": ["# Fruit", "\\n## @\\n\\nAbout @."],
  "rows.md": ["| Name |\\n|---|", "| @ |"],
  "items.md": ["- **Old**", "- **@**"],
  "CHANGELOG.md": ["## Unreleased\\n\\n- Old", "- Add @"],
};
const append = (index: number, name = ""): string =>
  Object.entries(FORMS).map(([file, forms]) =>
    `printf '%b\\n' '${forms[index].replaceAll("@", name)}' >> ${file}`
  ).join("; ");
const task = (name: string, file = ""): string =>
  `${append(1, name)}; save ${name} ${file}; ${SUBMIT}`;
const fruitIn = (origin: string, file: string): string[] =>
  git(origin, "show", `main:${file}`).match(/(?<!About )(?:Zebra|Kiwi|Apple|Mango)/g)!;

/** Ada's Mango is stacked on her Zebra, and has resolved its conflict with Ben's Apple. */
function withResolution(body, order?) {
  return withWorld(async (world) => {
    const { ada, ben, origin, titles } = world;
    await ada(`${append(0)}; save Pages; git push -q; ${task("Zebra")}`);
    await ben(
      `git pull -q; ${task("Kiwi")}; git checkout -qb b origin/main; ${task("Apple", "list")}`,
    );
    await ada(`${task("Mango", "list")}; agentq reopen 3 --with 2; ${RESOLVE}`);
    await body(world);
    for (const file of ["sections.md", "rows.md", "items.md"]) {
      assert.deepEqual(fruitIn(origin, file), order ?? titles().slice(1), file);
    }
    assert.equal(fruitIn(origin, "CHANGELOG.md").sort().join(), "Apple,Kiwi,Mango,Zebra");
  });
}

test("a resolution has sections, rows and items in the order of their landings", () =>
  withResolution(({ ada }) => ada("agentq wait")));

test("its own units stay where they were when a repair puts the task below behind the rival", () =>
  withResolution(async ({ ada, titles }) => {
    assert.match(await ada(`agentq reopen 0; save Zebra more; ${SUBMIT}`), /kept the resolution/);
    await ada("agentq wait");
    assert.equal(titles().join(), "Pages,Kiwi,Apple,Zebra,Mango");
  }, ["Kiwi", "Apple", "Mango", "Zebra"]));

for (const [ref, above] of [["lock", ["Upper"]], ["repairs", ["Upper", "Top"]]]) {
  test(`the tasks above a resolution land after a kill at the push of the ${ref} ref`, () =>
    withWorld(async ({ ada, ben, origin, titles }) => {
      await ben(`save Rival list; ${SUBMIT}`);
      await ada(`save Lower list; ${SUBMIT}`);
      for (const name of above) await ada(`save ${name} ${name}; ${SUBMIT}`);
      await ada("agentq reopen 1 --with 0; sed -i '/^[<=>]/d' list");
      const hook = join(origin, "hooks/post-receive");
      const script = `#!/bin/sh\ngrep -q '/${ref}$' && kill -9 $(cat ${ada.home}/pid)\n`;
      writeFileSync(hook, script, { mode: 0o755 });
      const { status, text } = await ada.start(`echo $$ > ~/pid; exec ${SUBMIT}`).done;
      assert.equal(status, null, text);
      rmSync(hook);
      await ada("agentq wait");
      assert.deepEqual(titles(), ["Rival", "Lower", ...above]);
    }));
}
