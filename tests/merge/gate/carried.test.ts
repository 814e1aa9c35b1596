/** One side edits code that the other moves to another file. A commit after the merge may carry the edit along. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diffIn, type Files, judgeMerge, type Merge, numbered } from "./history.ts";

const REST = numbered("rest", 12);
const total = (term: string, name = "total"): string =>
  `def ${name}(items):\n  for item in items:\n    result += ${term}\n  return result\n`;
const [OLD, FIXED] = [total("price"), total("price * count")];
const LOST = ["-    result += price * count"];
const guarded = (text: string): string => text.replace("  for", "  check(items)\n  for");

/** The file `app` before and after the fix, the mover's files, and what a commit after the merge changes. */
type Story = readonly [base: string, fixed: string, moved: Files, later: Files];

/** The merge takes the mover's files. The mover is the candidate, and then the branch. */
function bothWays([base, fixed, moved, later]: Story, merged: Files = moved): Merge[] {
  const after = [merged, { ...merged, ...later }];
  return [
    [{ app: base }, { app: fixed }, moved, ...after],
    [{ app: base }, moved, { app: fixed }, ...after],
  ];
}

const move = (later: Files, fixed = FIXED): Story => [
  REST + OLD,
  REST + fixed,
  { app: REST, cart: OLD },
  later,
];

const [TAX, FIXED_TAX] = [total("price", "tax"), total("price * count", "tax")];
const moveTwo = (cart: string, fixed = FIXED + FIXED_TAX): Story => [
  REST + OLD + TAX,
  REST + fixed,
  { app: REST, cart: OLD + TAX },
  { cart },
];

const carried: Record<string, Story> = {
  "a replaced line": move({ cart: FIXED }),
  "an inserted line": move({ cart: guarded(OLD) }, guarded(OLD)),
  "a fix that is indented anew": move({ cart: `class Cart:\n${FIXED.replace(/^(?=.)/gm, "  ")}` }),
  "the same fix in two functions": moveTwo(FIXED + FIXED_TAX),
  "a fix of one of two similar functions": moveTwo(FIXED + TAX, FIXED + TAX),
};
for (const [name, story] of Object.entries(carried)) {
  test(`${name} may follow moved code`, () => {
    for (const merge of bothWays(story)) assert.deepEqual(judgeMerge(merge), { ok: true });
  });
}

const lost: Record<string, [Story, diff: string[]]> = {
  "a move without the fix": [move({ cart: `# The cart.\n${OLD}` }), LOST],
  "a fix in a file that the code did not move to": [move({ example: FIXED }), LOST],
  "a fixed copy beside the old code": [move({ cart: OLD + FIXED_TAX }), LOST],
  "a fix of the wrong function": [moveTwo(OLD + FIXED_TAX, FIXED + TAX), LOST],
  "one new line for two lost ones": [moveTwo(FIXED), [...LOST, ...LOST]],
  "a fix without the line that it deleted": [
    move({ cart: FIXED }, FIXED.replace("def total(items):\n", "")),
    LOST,
  ],
  "a fix of a copy, if the original was edited in place": [
    [REST + OLD, REST + FIXED, { app: REST + total("cost"), cart: OLD }, { cart: FIXED }],
    LOST,
  ],
  "a fix in a file that has only one line in common": [
    [REST + OLD, REST + FIXED, { app: REST, sum: "result += price\n" }, {
      sum: "result += price * count\n",
    }],
    LOST,
  ],
  "an import that is lost while other code has moved": [
    [`import json\n${REST}${OLD}`, `import json\nimport os\n${REST}${OLD}`, {
      app: `import yaml\n${REST}`,
      cart: OLD,
    }, { cart: `import os\n${OLD}` }],
    ["-import os"],
  ],
  "an import that is lost directly above moved code": [
    [OLD + REST, `import os\n${OLD}${REST}`, { app: REST, cart: OLD }, {
      cart: `import os\n${OLD}`,
    }],
    ["-import os"],
  ],
};
for (const [name, [story, diff]] of Object.entries(lost)) {
  test(`${name} is refused`, () => {
    for (const merge of bothWays(story)) assert.deepEqual(diffIn(judgeMerge(merge)), diff);
  });
}

test("an import may not follow its neighbours if the code that came with it stays", () => {
  const [imports, more] = ["import json\nimport re\n", "import json\nimport os\nimport re\n"];
  const moved = { app: REST, cart: imports };
  const story: Story = [imports + REST, `${more}${REST}os.sync()\n`, moved, { cart: more }];
  for (const merge of bothWays(story, { ...moved, app: `${REST}os.sync()\n` })) {
    assert.deepEqual(diffIn(judgeMerge(merge)), ["-import os"]);
  }
});

test("a fix that is carried and then taken back is refused", () => {
  for (const merge of bothWays(move({ cart: FIXED }))) {
    assert.deepEqual(diffIn(judgeMerge([...merge, { app: REST, cart: OLD }])), LOST);
  }
});
