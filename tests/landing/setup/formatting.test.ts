import assert from "node:assert/strict";
import { test } from "node:test";
import { format } from "prettier";
import { detectSettings } from "../../../src/landing/setup/init/detect.ts";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import {
  AGENTS_SECTION,
  approvalInstructions,
  SKILL,
} from "../../../src/landing/setup/init/instructions.ts";
import { layoutOf } from "../../../src/landing/setup/init/layout.ts";
import { settingsText } from "../../../src/landing/setup/init/settings-text.ts";
import { LABEL_INSTRUCTIONS, landerWorkflow } from "../../../src/landing/setup/init/workflow.ts";
import { projectOf } from "./project.ts";

const assertFormatted = async (filepath, text) =>
  assert.equal(text, await format(text, { filepath }));
const project = projectOf({
  "package.json": '{"scripts":{"test":"x"}}',
  "package-lock.json": "",
  "test_a.py": "",
});

test("Prettier leaves the instructions as they are, and no line is indented", async () => {
  for (
    const { section, skill } of [
      { section: AGENTS_SECTION, skill: SKILL },
      approvalInstructions("github"),
    ]
  ) {
    await assertFormatted("AGENTS.md", section + LABEL_INSTRUCTIONS);
    await assertFormatted("SKILL.md", skill);
    assert.doesNotMatch(section + LABEL_INSTRUCTIONS + skill, /^[ \t]/m);
  }
});

test("Prettier leaves the settings as they are, whatever the length of a list", async () => {
  const settings = initialSettings(detectSettings(project), { host: "gitea", checks: [] }, false);
  for (let length = 45; length < 70; length++) {
    const varied = { ...settings, cache: ['"], ', "x".repeat(length)] };
    await assertFormatted("agentq.json", settingsText(varied));
    assert.deepEqual(JSON.parse(settingsText(varied)), varied);
  }
});

test("the files follow the project's layout", async () => {
  const settings = initialSettings(detectSettings(project), null, false);
  for (
    const [files, options] of [
      [{ ".prettierrc": "useTabs: true\nprintWidth: 200" }, { useTabs: true, printWidth: 200 }],
      [{ "prettier.config.js": "export default { tabWidth: 4 }" }, { tabWidth: 4 }],
      [{ "package.json": '{\n  "prettier": { "tabWidth": 3 }\n}' }, { tabWidth: 3 }],
      [{ ".prettierrc": "overrides:\n  - files: a\n    options: { tabWidth: 8 }" }, {}],
      [{
        ".editorconfig":
          "[*]\nindent_size = 8\n[*.{json,yml}]\nindent_size = 4\n[Makefile]\nindent_style = tab",
      }, { tabWidth: 4 }],
      [{ "package.json": '{"devDependencies":{"oxfmt":"1"}}' }, { printWidth: 100 }],
      [{ "biome.json": '{\n\t"linter": {}\n}' }, { useTabs: true }],
    ]
  ) {
    const styled = projectOf(files);
    const text = settingsText(settings, layoutOf(styled, "agentq.json"));
    assert.equal(text, await format(text, { filepath: "agentq.json", ...options }));
    const { path, content } = landerWorkflow(styled, {
      host: "github",
      queueArguments: [],
      needsApproval: false,
    });
    assert.equal(content, await format(content, { filepath: path, ...options }));
  }
});

test("Prettier leaves the workflow as it is", async () => {
  for (const host of ["github", "gitea"]) {
    for (const needsApproval of [false, true]) {
      const { path, content } = landerWorkflow(project, {
        host,
        queueArguments: [],
        needsApproval,
      });
      await assertFormatted(path, content);
    }
  }
});
