/** Which edits of an agent program's files change what it may do. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { meaningOf } from "../../src/landing/settings/meaning.ts";

const SKILL = ".claude/skills/a/SKILL.md";
const EDITS = [
  [".gemini/settings.json", '// Ours\n{"a": 1}', '{\n  // Ours\n  "a": 1\n}', false],
  [".gemini/settings.json", '// Ours\n{"a": 1}', '{"a": 2}', true],
  [SKILL, "---\nversion: 1\n---\nA", "---\nversion: 2\nuser-invocable: false\n---\nB", false],
  [
    SKILL,
    "---\ndescription: |\n  A\n\n  b\n---\n",
    "---\ndescription: |\n  A\n\n  c\n---\n",
    false,
  ],
  [SKILL, "---\nname: a\n---\n", "---\nname: a\n\nallowed-tools: Bash\n---\n", true],
  [".claude/skills/a/assets/template.txt", "teh", "the", false],
  [".claude/hooks/start.sh", "true", "false", true],
];

test("only a change of permissions or hooks counts", () => {
  for (const [path, before, after, counts] of EDITS) {
    const [old, now] = [before, after].map((text) =>
      meaningOf(path, new TextEncoder().encode(text))
    );
    assert.equal(!isDeepStrictEqual(old, now), counts, after);
  }
});
