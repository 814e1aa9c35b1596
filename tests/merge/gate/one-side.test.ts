/** A conflict settled by taking one side as it stands passes only where that side contains the other's edit. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import fc from "fast-check";
import { isBetween } from "../../../src/merge/gate/contains.ts";
import { overrules, passes, refused, type Texts, within } from "../settled.ts";

/** Each side has a hunk of its own too, as `-X ours` leaves them. */
const sides = (base: string, hers: string, his: string): Texts => [
  within(base),
  `import audit\n${within(hers)}`,
  `${within(his)}notify(owner)\n`,
];
const settled = (text: string): string => `import audit\n${within(text)}notify(owner)\n`;

const OVERRULED = [
  [
    "an argument of another call",
    "get(url)\n",
    "get(url, timeout=5)\n",
    "retry(get(url), timeout=5)\n",
    "retry(get(url), timeout=5)\n",
  ],
  ["a last argument taken out", "run(debug)\n", "run()\n", "run(trace)\n", "run(trace)\n"],
  ["quotes that expand", "cd /home/me\n", 'cd "$HOME"\n', "cd '$HOME'\n", "cd '$HOME'\n"],
  [
    "a stray semicolon",
    "while (busy(a));\n",
    "while (busy(a))\n",
    "while (busy(b));\n",
    "while (busy(b));\n",
  ],
  ["quotes that don't expand", "echo '$A' x\n", 'echo "$A" x\n', "echo '$A' y\n", "echo '$A' y\n"],
  ["a lower limit", "max = 10\n", "max = 100\n", "max = 20\n", "max = 20\n"],
  [
    "arguments in another order",
    "run(a)\n",
    "run(a, b, c)\n",
    "run(c, a, b)\n",
    "run(a, b, c)\n",
  ],
  [
    "a range of years for another",
    "# Copyright 2021-2023 Foo Inc.\n",
    "# Copyright 2021-2024 Foo Inc.\n",
    "# Copyright 2024 Foo Inc.\n",
    "# Copyright 2021-2024 Foo Inc.\n",
  ],
  [
    "a year for a range",
    "Copyright 2023\n",
    "Copyright 2023-2024\n",
    "Copyright 2024\n",
    "Copyright 2024\n",
  ],
  [
    "years in a row for a range",
    "# Copyright (c) 2021, 2023 Foo\n",
    "# Copyright (c) 2021, 2023, 2024 Foo\n",
    "# Copyright (c) 2021 - present Foo\n",
    "# Copyright (c) 2021 - present Foo\n",
  ],
  [
    "another number with a remark",
    "timeout = 10 # seconds\n",
    "timeout = 20 # seconds\n",
    "timeout = 30 # secs, as in the guide\n",
    "timeout = 30 # secs, as in the guide\n",
  ],
  [
    "an import of the same name from elsewhere",
    "import logging\nimport re\n",
    "import logging\nfrom typing import Iterator\nimport re\n",
    "import logging\nfrom collections.abc import Iterator\nimport re\n",
    "import logging\nfrom collections.abc import Iterator\nimport re\n",
  ],
  [
    "a guard that the other has with a word more",
    "b = find()\nreturn 0 + b\n",
    "b = find()\nif (!b) return 0\nreturn 0 + b\n",
    "b = find()\nif (b === undefined) return 0\nreturn 0 + b\n",
    "b = find()\nif (b === undefined) return 0\nreturn 0 + b\n",
  ],
] as const;

describe("one side as it stands", () => {
  for (const [name, base, hers, his, result] of OVERRULED) {
    test(`has to be declared: ${name}`, () => {
      refused([base, hers, his], result);
      overrules(sides(base, hers, his), settled(result));
    });
  }

  for (
    const [old, hers, his] of [["30", "5", "0.5"], ["30", "60", "60 * 60"], ["0", "1", "-1"], [
      '"1.9.0"',
      '"2.0.0"',
      '"2.0.0-rc.1"',
    ], ["a", "admin", "!admin"]]
  ) {
    test(`doesn't have ${hers} in ${his}, however it is formatted`, () => {
      for (const result of [`t = ${his}\n`, `t=${his};\n`, `t = ${his}\n\n`, `t =\n  ${his}\n`]) {
        refused([`t = ${old}\n`, `t = ${hers}\n`, `t = ${his}\n`], result);
      }
    });
  }

  test("has the other's item in a longer list, but not its tab", () => {
    passes(["[a]\n", "[a, b]\n", "[a, b, c]\n"], "[a, b, c]\n");
    const recipe: Texts = ["all:\n  cc a\n", "all:\n\tcc a\n", "all:\n  cc b\n"];
    refused(recipe, "all:\n  cc b\n");
    passes(recipe, "all:\n\tcc b\n");
  });

  test("has the other's import in a longer one", () => {
    const more = "import a\nfrom t import Dict, List\n";
    passes(["import a\n", "import a\nfrom t import List\n", more], more);
  });

  test("doesn't have the other's line because an equal one stands elsewhere", () => {
    const his = "allow:\n - bob\ndeny: []\n";
    refused(["allow:\ndeny:\n", "allow:\ndeny:\n - bob\n", his], his);
  });

  for (
    const [hers, his] of [
      ["x = admin()", "x = admin"],
      ["x = (a + b) * c", "x = a + b * c"],
      ["x = f(g(a), b)", "x = f(g(a, b))"],
      ['x = ","', 'x = ";"'],
      ['x = " "', 'x = ""'],
      ["  c()", "c()"],
    ]
  ) {
    test(`tells ${hers} from ${his}`, () => {
      for (const result of [hers, his]) {
        refused(sides("x = None\n", `${hers}\n`, `${his}\n`), settled(`${result}\n`));
      }
    });
  }

  test("doesn't have an edit that its remark quotes", () => {
    const his = "x(a) // x(a, b)\n";
    refused(["x(a)\n", "x(a, b)\n", his], his);
  });

  test("lacks a fix of blanks within the line", () => {
    const texts = sides("X = 1\n", "X=1\n", "X = 2\n");
    refused(texts, settled("X = 2\n"));
    passes(texts, settled("X=2\n"));
  });

  test("is still that with a comment, or with a neighbour edited", () => {
    const file = (line: string, first = "start", last = "end") =>
      `${first}()\n${line}\n${last}()\n`;
    const texts: Texts = [file("t = 10"), file("t = 30"), file("t = 60")];
    for (
      const result of [
        file("t = 60 # keep"),
        file("t = 60\n# merged"),
        file("t = 60", "go"),
        file("t = 60", "start", "fin"),
      ]
    ) {
      refused(texts, result);
    }
  });

  test("is refused without a conflict too, formatted or not", () => {
    for (const end of [",", ";", " // seconds"]) {
      const texts: Texts = [
        within("timeout: 30\n"),
        within("timeout: 60\n"),
        within("timeout: 30\n"),
      ];
      refused(texts, within(`timeout: 30${end}\n`));
      passes(texts, within(`timeout: 60${end}\n`));
    }
  });

  test("doesn't have the other's line because a new block has an equal one", () => {
    for (
      const [base, line, block] of [[
        "def a():\n    write()\n",
        "    commit()\n",
        "\ndef b():\n    commit()\n    tell()\n",
      ], ["[a]\nx=1\n", "tls=on\n", "[b]\ntls=on\ny=2\n"]] as const
    ) {
      const texts: Texts = [base, base + line, base + block];
      refused(texts, base + block);
      passes(texts, base + line + block);
    }
  });

  test("is refused with a line that the other deleted or moved", () => {
    const [base, his] = ["use(it)\nlock()\n", "use(it, now)\nlock()\n"];
    for (const hers of ["lock()\n", "lock()\nuse(it)\n"]) {
      refused(sides(base, hers, his), settled(his));
    }
  });

  test("is refused whatever token the other changed, and passes when it has that change", () => {
    const token = fc.constantFrom("a", "b", "if", "1", "20", ..."()[]{};,'\"!=<-*.");
    const tokens = fc.array(token, { maxLength: 2 });
    fc.assert(
      fc.property(tokens, tokens, tokens, (before, old, fresh) => {
        fc.pre(old.join() !== fresh.join());
        const line = (mid: string[], end: string) =>
          `${["go", ...before, ...mid, "then", end].join(" ")}\n`;
        const [base, hers] = [line(old, "left"), line(fresh, "left")];
        const [his, both] = [line(old, "right"), line(fresh, "right")];
        refused([base, hers, his], his);
        refused(sides(base, hers, his), settled(his));
        passes(sides(base, hers, both), settled(both));
      }),
      { numRuns: 500 },
    );
  });
});

test("lying between agrees with the plain table of edit distances", () => {
  const distance = (a: string[], b: string[]): number =>
    a.reduce(
      (above, x, i) =>
        b.reduce(
          (row, y, j) => [...row, x === y ? above[j]! : 1 + Math.min(row[j]!, above[j + 1]!)],
          [i + 1],
        ),
      Array.from({ length: b.length + 1 }, (_, j) => j),
    ).at(-1)!;
  const text = fc.array(fc.constantFrom("a", "b", ";"), { maxLength: 8 });
  fc.assert(
    fc.property(text, text, text, (a, b, c) => {
      assert.equal(
        isBetween(a, b, c),
        distance(a, b) + distance(b, c) === distance(a, c),
      );
    }),
    { numRuns: 3000 },
  );
});
