/** Resolutions that have all of both sides, however much the sides have in common. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { judge, passes, refused, within } from "../settled.ts";

test("sections that both sides put under one new heading", () => {
  const log = (...sections: string[]) =>
    `# Changelog\n\n${sections.join("")}## [1.0.0]\n\n- First release\n`;
  const [heading, fixed, added] = [
    "## [Unreleased]\n\n",
    "### Fixed\n\n- Crash on start\n\n",
    "### Added\n\n- Dark mode\n\n",
  ];
  const texts = [log(), log(heading, fixed), log(heading, added)] as const;
  passes(texts, log(heading, added, fixed));
  passes(texts, log(heading, fixed, added));
  refused(texts, log(heading, added));
});

const BLOCKS: Record<string, ((name: string) => string)[]> = {
  "a.md": [
    (n) => `## ${n}Title\n\n\`\`\`sh\nrun ${n}Task\n\`\`\`\n\n`,
    (n) => `### Fixed\n\n- ${n}Bug in ${n}Part\n\n`,
  ],
  "a.py": [
    (n) => `def ${n}(x):\n    if x is None:\n        return None\n    return ${n}_impl(x)\n\n\n`,
    (n) =>
      `@pytest.mark.asyncio\nasync def test_${n}():\n    c = client()\n    assert c.${n}()\n\n\n`,
  ],
  "a.js": [
    (n) =>
      `export function ${n}(x) {\n  if (!x) {\n    return null;\n  }\n  return ${n}Impl(x);\n}\n\n`,
  ],
};
const NAMES = "cart token limit cache parse order render store fetch retry index alpha".split(" ");

test("blocks that both put in, followed by blocks of their own, pass if all are kept", () => {
  const kinds = (least: number) => fc.array(fc.nat(1), { minLength: least, maxLength: 2 });
  fc.assert(
    fc.property(
      fc.constantFrom(...Object.keys(BLOCKS)),
      fc.tuple(kinds(0), kinds(0), kinds(1), kinds(1), kinds(0)),
      fc.boolean(),
      (path, parts, isHersFirst) => {
        let next = 0;
        const forms = BLOCKS[path]!;
        const [head, both, hers, his, tail] = parts.map((part) =>
          part.map((kind) => forms[kind % forms.length]!(NAMES[next++]!)).join("")
        );
        const file = (middle: string) => `${head}${both}${middle}${tail}`;
        const sides = [`${head}${tail}`, file(hers!), file(his!)] as const;
        const all = file(isHersFirst ? hers! + his! : his! + hers!);
        assert.deepEqual(judge([...sides, all], [], path), { ok: true });
        assert.ok(!judge([...sides, file(isHersFirst ? hers! : his!)], [], path).ok);
      },
    ),
    { numRuns: 300 },
  );
});

test("edits of both sides within one word", () => {
  for (
    const lines of [
      ["set -e", "set -eu", "set -ex", "set -eux"],
      ["curl -s url", "curl -sf url", "curl -sL url", "curl -sfL url"],
      ["getUser(id)", "fetchUser(id)", "getUserById(id)", "fetchUserById(id)"],
    ]
  ) {
    const [base, hers, his, both] = lines.map((line) => within(`${line}\n`));
    passes([base!, hers!, his!], both!);
    refused([base!, hers!, his!], his!);
    refused([base!, hers!, his!], both!.replace(/.*head.*\n.*\n.*\n/, ""));
  }
});

test("a path is declared with ./ in front too", () => {
  assert.ok(judge(["one\n", "two\n", "three\n", "three\n"], ["./f"]).ok);
});
