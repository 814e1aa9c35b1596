/** Where the same words stand in both sides, and their place decides whether one contains the other. */
import { test } from "node:test";
import { merged, passes, refuses } from "./repo.ts";

for (
  const [path, line] of Object.entries<(names: string) => string>({
    "a.jsx": (names) => `import React, { ${names} } from "react";`,
    "a.py": (names) => `from app import ${names}`,
    "a.rs": (names) => `use app::{${names}};`,
  })
) {
  test(`${path}: the order of imported names is no loss, a missing name is`, () => {
    const file = (names: string) => ({ [path]: `${line(names)}\n\nrun(all)\n` });
    const settled = (his: string, result: string) =>
      merged(file("state"), file("effect, state"), file(his), file(result));
    passes(settled("state, effect, ref", "state, effect, ref"));
    passes(settled("state, effect", "state, effect"));
    passes(settled("state, effect", "effect, state"));
    refuses(settled("state, effect, ref", "effect, state"), [path]);
    refuses(settled("state, ref", "state, ref"), [path]);
  });
}

test("a decorator isn't kept by the same one on the other side's new function", () => {
  const file = (lines: string) => ({
    "v.py": `def charge(o):\n    return pay(o)\n\n\n${lines}def refund(o):\n    return back(o)\n`,
  });
  const guard = "@login_required\n";
  const cancel = `${guard}def cancel(o):\n    return o.cancel()\n\n\n`;
  const settled = (his: string, result: string) =>
    merged(file(""), file(guard), file(his), file(result));
  refuses(settled(cancel, cancel), ["v.py"]);
  passes(settled(cancel, cancel + guard));
  passes(settled(cancel + guard, cancel + guard));
  passes(settled(`${guard}@cached\n`, `${guard}@cached\n`));
});

test("a break isn't kept by that of the other side's new case", () => {
  const file = (lines: string) => ({
    "a.js": `switch (k) {\n  case 1:\n    one();\n${lines}  default:\n    rest();\n}\n`,
  });
  const stop = "    break;\n";
  const two = `  case 2:\n    two();\n${stop}`;
  const settled = (result: string) => merged(file(""), file(stop), file(two), file(result));
  refuses(settled(two), ["a.js"]);
  passes(settled(stop + two));
});

for (const line of ["  NAME();", "  @NAME", "  NAME,"]) {
  test(`${line.trim()} that one side deleted isn't back under the other side's new name`, () => {
    const file = (name: string, isUsed = true) => ({
      "a.js":
        `import { ${name} } from "./db.js";\n\nlet a;\nlet b;\nlet c;\nstart(\n  open(port),\n${
          isUsed ? `${line.replace("NAME", name)}\n` : ""
        }  listen(port),\n);\n`,
    });
    refuses(merged(file("reset"), file("reset", false), file("wipe"), file("wipe")), ["a.js"]);
  });
}

test("an entry that both sides deleted may have a new one in its place", () => {
  const file = (entry: string) => ({ "requirements.txt": `click\n${entry}pytest\n` });
  passes(merged(file("flask\n"), file(""), file("httpx\n"), file("httpx\n")));
});
