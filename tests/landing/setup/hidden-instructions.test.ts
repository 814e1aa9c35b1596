import assert from "node:assert/strict";
import { test } from "node:test";
import { hiddenInstructions } from "../../../src/landing/setup/init/instruction-files.ts";
import { AGENTS_SECTION, CLAUDE_IMPORT } from "../../../src/landing/setup/init/instructions.ts";
import { projectOf } from "./project.ts";

const hidden = (files) =>
  hiddenInstructions(
    projectOf({ "AGENTS.md": AGENTS_SECTION, "CLAUDE.md": CLAUDE_IMPORT, ...files }),
  );

test("it finds what the files of an earlier init hide", () => {
  assert.deepEqual(hidden({}), []);
  assert.match(
    hidden({ "a/b/AGENTS.md": "x" })[0].problem,
    /Claude Code from reading a\/b\/AGENTS.md/,
  );
  assert.deepEqual(hidden({ "a/AGENTS.md": "x", "a/CLAUDE.md": CLAUDE_IMPORT }), []);

  const own = { "CLAUDE.md": `Use tabs.\n\n${AGENTS_SECTION}` };
  const [{ problem, remedy }] = hidden(own);
  assert.match(problem, /OpenCode/);
  assert.deepEqual(
    hidden({ ...own, "AGENTS.md": `${remedy.split(": ")[1]}\n${AGENTS_SECTION}` }),
    [],
  );
});

test("Codex's limit counts bytes, from the top down to each folder", () => {
  assert.match(
    hidden({ "AGENTS.md": "é".repeat(16_000) + AGENTS_SECTION })[0].problem,
    /end of AGENTS.md$/,
  );
  const inFolder = (name, size) => ({
    [`${name}/AGENTS.md`]: "x".repeat(size),
    [`${name}/CLAUDE.md`]: "",
  });
  assert.match(hidden(inFolder("a", 32_000))[0].problem, /end of a\/AGENTS.md$/);
  assert.deepEqual(hidden({ ...inFolder("a", 20_000), ...inFolder("b", 20_000) }), []);
});
