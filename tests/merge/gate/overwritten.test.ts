/** Edits that bring no word of their own, in a line that the other side edited too. */
import { describe, test } from "node:test";
import { passes, refused, type Texts, within } from "../settled.ts";

/** Each side has a hunk of its own too, so that no version of the file is taken whole. */
const sides = (base: string, hers: string, his: string): Texts => [
  within(`${base}\n`),
  `import audit\n${within(`${hers}\n`)}`,
  `${within(`${his}\n`)}notify(owner)\n`,
];
const settled = (line: string): string => `import audit\n${within(`${line}\n`)}notify(owner)\n`;

describe("the other side's line, taken as it is", () => {
  const loop = "for row in rows:\n    out.add(row)\n";
  for (
    const [base, hers, his, both] of [
      ["if user.admin:", "if user.admin():", "if user.admin and on:", "if user.admin() and on:"],
      ["x = a or b and c", "x = (a or b) and c", "y = a or b and c", "y = (a or b) and c"],
      ["db.run(q, (id))", "db.run(q, (id,))", "tx.run(q, (id))", "tx.run(q, (id,))"],
      ["rm -r $DIR/a", 'rm -r "$DIR"/a', "rm -r $DIR/b", 'rm -r "$DIR"/b'],
      ["a: T = get()", "a: T[] = get()", "a: T = await get()", "a: T[] = await get()"],
      ["from .u import a", "from ..u import a", "from .u import a, b", "from ..u import a, b"],
      ["a.push(all)", "a.push(...all)", "b.push(all)", "b.push(...all)"],
      ['a.join("")', 'a.join(" ")', 'b.join("")', 'b.join(" ")'],
      ["rm /usr /lib/a", "rm /usr/lib/a", "sudo rm /usr /lib/a", "sudo rm /usr/lib/a"],
      [
        "send(recipient: any, subject: any)",
        "send(recipient: string, subject: any)",
        "send(recipient: any, subject: string)",
        "send(recipient: string, subject: string)",
      ],
      [
        "def get(url, wait)",
        "def get(url, wait=None)",
        "def get(url, wait, auth=None)",
        "def get(url, wait=None, auth=None)",
      ],
      [
        "grant(user, False, False)",
        "grant(user, True, False)",
        "grant(user, False, True)",
        "grant(user, True, True)",
      ],
      [
        "get(id: int)",
        "get(id: int | None)",
        "get(id: int, cache=None)",
        "get(id: int | None, cache=None)",
      ],
      ["on(key, go())", "on(key, go)", "once(key, go())", "once(key, go)"],
      [
        `${loop}    flush(out)`,
        `${loop}flush(out)`,
        `${loop}    flush(out, now)`,
        `${loop}flush(out, now)`,
      ],
    ] as const
  ) {
    test(`loses ${JSON.stringify(hers)}`, () => {
      refused(sides(base, hers, his), settled(his), /lacks what that side changed/);
      refused([base, hers, his], his);
      passes(sides(base, hers, his), settled(both));
      passes(sides(base, hers, both), settled(both));
    });
  }

  for (
    const [base, hers, his] of [
      ["log('a', b)", 'log("a", b,);', "log('a', c)"],
      ["all.map(x => x.id)", "all.map((x) => x.id)", "all.map(x => x.key)"],
      ['set({ "a": b })', "set({ a: b })", 'set({ "a": c })'],
      ["return (a + b)", "return a + b", "return (a + c)"],
      ["* an item of the list", "- an item of the list", "* an entry of the list"],
      ["if a:\n  go(b)", "if a:\n    go(b)", "if a:\n  go(b, c)"],
    ] as const
  ) {
    test(`loses nothing of a formatter's ${JSON.stringify(hers)}`, () => {
      const file = (line: string, rest: string) => `${line}\n${within(`${rest}\n`).repeat(2)}`;
      passes([file(base, base), file(hers, hers), file(his, base)], file(his, hers));
    });
  }
});

describe("a line isn't said by another that has its words", () => {
  for (
    const [short, long] of [
      [".env", ".env.local"],
      ["log/", "*.log"],
      ["validate(user)", "# TODO: validate user"],
      ["db.commit()", 'log.debug("before db commit")'],
      ["export * from './user';", "export * from './admin/user';"],
      ["import datetime", "from datetime import timedelta"],
      ["#include <time.h>", "#include <sys/time.h>"],
      ["app.get('/users', users.get);", "app.get('/users/:id', users.get);"],
      ["width: 100%;", "max-width: 100%;"],
      ["pytest", "pytest-cov"],
      ['  "react": "^18.2.0",', '  "react-dom": "^18.2.0",'],
    ] as const
  ) {
    test(long, () => {
      const texts = sides("first", `first\n${short}`, `first\n${long}`);
      refused(texts, settled(`first\n${long}`));
      refused(texts, settled(`first\n${short}`));
      refused(["first\n", `first\n${short}\n`, `first\n${long}\n`], `first\n${long}\n`);
      passes(texts, settled(`first\n${long}\n${short}`));
    });
  }
});

test("opposite edits in one line, both kept, pass", () => {
  const field = (a: string, b: string): string => within(`name = Field(null=${a}, unique=${b})\n`);
  passes(
    [field("True", "False"), field("False", "False"), field("True", "True")],
    field("False", "True"),
  );
});
