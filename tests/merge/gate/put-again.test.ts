/** What one side put in at several places, and the merge into the other side's new code too: no evidence for the side's own. */
import { describe, test } from "node:test";
import { merged, passes, refuses } from "./repo.ts";

const GUARD = "  requireAuth(req, res);\n";
const OLD = "req.params.id";
const NEW = "Number(req.params.id)";

const handler = (name: string, guard: string, id: string): string =>
  `export function ${name}(req, res) {\n${guard}  const id = ${id};\n  res.json(find('${name}', id));\n}\n`;
const IMPORT = "import { find } from './db';\n";
const AUTH = "import { requireAuth } from './auth';\n";

describe("in one file, a guard of every handler, put into the other side's new one too", () => {
  const base = handler("users", "", OLD) + handler("orders", "", OLD);
  const hers = handler("users", GUARD, OLD) + handler("orders", GUARD, OLD);
  const his = handler("users", "", NEW) + handler("orders", "", OLD) + handler("items", "", NEW);
  const made = (users: string, orders: string, items: string): string =>
    merged({ "a.ts": base }, { "a.ts": hers }, { "a.ts": his }, {
      "a.ts": handler("users", users, NEW) + handler("orders", orders, OLD) +
        handler("items", items, NEW),
    });

  test("stands for none of those lost", () => {
    refuses(made("", GUARD, GUARD), ["a.ts"]);
    refuses(made(GUARD, "", GUARD), ["a.ts"]);
    refuses(made("", "", GUARD), ["a.ts"]);
  });

  test("passes with all, or without the new one's", () => {
    passes(made(GUARD, GUARD, GUARD));
    passes(made(GUARD, GUARD, ""));
  });

  test("passes where the other side moved a handler, and the guard went along", () => {
    const moved = handler("orders", "", OLD) + handler("items", "", NEW) +
      handler("users", "", OLD);
    passes(merged({ "a.ts": base }, { "a.ts": hers }, { "a.ts": moved }, {
      "a.ts": handler("orders", GUARD, OLD) + handler("items", GUARD, NEW) +
        handler("users", GUARD, OLD),
    }));
  });

  test("stands for that of a handler which the other side deleted for it", () => {
    const all = (guard: string): string =>
      handler("users", guard, OLD) + handler("orders", guard, OLD) + handler("carts", guard, OLD);
    const fewer = (guard: string, items: string): string =>
      handler("users", guard, NEW) + handler("carts", guard, OLD) + handler("items", items, NEW);
    for (const items of ["", GUARD]) {
      const dir = merged({ "a.ts": all("") }, { "a.ts": all(GUARD) }, { "a.ts": fewer("", "") }, {
        "a.ts": fewer(GUARD, items),
      });
      if (items === GUARD) passes(dir);
      else refuses(dir, ["a.ts"]);
      passes(dir, ["a.ts"]);
    }
  });
});

describe("in another file, a guard of every handler, put into the other side's new one too", () => {
  const file = (name: string, guard: string, id: string): string =>
    IMPORT + (guard === "" ? "" : AUTH) + "\n" + handler(name, guard, id);
  const base = { "a.ts": file("users", "", OLD), "b.ts": file("orders", "", OLD) };
  const hers = { "a.ts": file("users", GUARD, OLD), "b.ts": file("orders", GUARD, OLD) };

  test("stands for none of those lost in conflict", () => {
    const his = { "a.ts": file("users", "", NEW), "d.ts": file("items", "", NEW) };
    for (const d of ["", GUARD]) {
      const made = (users: string): string =>
        merged(base, hers, his, {
          "a.ts": file("users", users, NEW),
          "d.ts": file("items", d, NEW),
        });
      refuses(made(""), ["a.ts"]);
      passes(made(GUARD));
    }
  });

  test("stands for none of those lost without a conflict", () => {
    const his = { "a.ts": base["a.ts"] + "export const V = 1;\n", "d.ts": file("items", "", OLD) };
    const made = (users: string): string =>
      merged(base, hers, his, {
        "a.ts": file("users", users, OLD) + "export const V = 1;\n",
        "d.ts": file("items", GUARD, OLD),
      });
    refuses(made(""), ["a.ts"]);
    passes(made(GUARD));
  });

  test("passes where the other side moved the handler there", () => {
    const his = { "a.ts": IMPORT + "\nexport const V = 1;\n", "d.ts": file("users", "", OLD) };
    passes(merged(base, hers, his, {
      "a.ts": his["a.ts"],
      "d.ts": file("users", GUARD, OLD),
    }));
  });
});
