/** What merging by name resolves, and what stays a conflict. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { describe, test } from "node:test";
import fc from "fast-check";
import { MAX_BYTES, mergeByName } from "../../src/merge/names/merge-by-name.ts";
import { size } from "../helpers/size.ts";

/** Merges both ways round, and asserts that the order does not matter. */
function merged(path: string, base: string, left: string, right: string): string | null {
  const [one, other] = [[left, right], [right, left]].map(([a, b]) => {
    const data = mergeByName(path, [Buffer.from(base), Buffer.from(a), Buffer.from(b)]);
    return data && Buffer.from(data).toString();
  });
  assert.equal(one, other);
  return one;
}

/** `@` in the template stands for what the base, each side and the result have there. */
function resolves(name, path, template, ...[base, left, right, result]: string[]) {
  test(name, () => {
    const fill = (text) => template.replace("@", () => text);
    assert.equal(merged(path, fill(base), fill(left), fill(right)), fill(result));
  });
}

function stays(name, path, template, ...[base, left, right]: string[]) {
  test(name, () => {
    const fill = (text) => template.replace("@", () => text);
    assert.equal(merged(path, fill(base), fill(left), fill(right)), null);
  });
}

const fn = (name, value = name) => `\nexport function ${name}() {\n  return "${value}";\n}\n`;
const def = (name) => `\n\ndef ${name}():\n    return "${name}"\n`;
const it = (name) => `\n  it("${name}", () => {\n    check("${name}");\n  });\n`;

// deno-fmt-ignore
describe("is merged", () => {
  resolves("last JSON keys", "a.json", '{\n\t"a": "x"@\n}\n',
    "", ',\n\t"c": "z"', ',\n\t"b": "y"', ',\n\t"b": "y",\n\t"c": "z"');
  resolves("values on neighbouring lines", "a.json", '{\n  "o": {\n@\n  }\n}\n',
    '    "a": "1",\n    "b": "1"', '    "a": "2",\n    "b": "1"', '    "a": "1",\n    "b": "3"', '    "a": "2",\n    "b": "3"');
  resolves("the first keys of an object", "a.json", '{\n  "o": {@}\n}\n',
    "", '\n    "a": true\n  ', '\n    "b": true\n  ', '\n    "a": true,\n    "b": true\n  ');
  resolves("a file with a byte order mark, CRLF and no last line ending", "a.json", '\ufeff{\r\n  "a": "é"@\r\n}',
    "", ',\r\n  "b": "x"', ',\r\n  "c": "y"', ',\r\n  "b": "x",\r\n  "c": "y"');
  resolves("TOML keys", "Cargo.toml", '[dependencies]\nanyhow = "1"\n@\n[features]\n',
    "", 'serde = "1"\n', 'rand = "0.8"\n', 'rand = "0.8"\nserde = "1"\n');
  resolves("imports", "a.ts", 'import { a } from "./a.ts";\n@\nrun();\n',
    "", 'import { c } from "./c.ts";\n', 'import { b } from "./b.ts";\n', 'import { b } from "./b.ts";\nimport { c } from "./c.ts";\n');
  resolves("imported names", "a.js", 'import { @ } from "./a.js";\n', "a", "a, c", "a, b", "a, b, c");
  resolves("functions", "a.js", `${fn("a")}@`, "", fn("b"), fn("c"), fn("b") + fn("c"));
  resolves("tests in a group", "a.test.js", `describe("all", () => {${it("a")}@});\n`, "", it("b"), it("c"), it("b") + it("c"));
  resolves("Python functions", "a.py", `import os${def("a")}@`, "", def("b"), def("c"), def("b") + def("c"));
  resolves("Python imports", "a.py", "from m import @\n", "a", "a, b", "a, c", "a, b, c");
  resolves("Go imports", "a.go", 'package a\n\nimport (\n\t"fmt"\n@)\n', "", '\t"os"\n', '\t"io"\n', '\t"io"\n\t"os"\n');
  resolves("Rust items", "a.rs", "fn a() {}\n@", "", "\nfn b() {}\n", "\nstruct C;\n", "\nfn b() {}\n\nstruct C;\n");
});

// deno-fmt-ignore
describe("stays a conflict", () => {
  stays("one key with two values", "a.json", '{\n  "a": "x"@\n}\n', "", ',\n  "b": "x"', ',\n  "b": "y"');
  stays("one number for two keys", "a.json", '{\n  "a": 1@\n}\n', "", ',\n  "b": 2', ',\n  "c": 2');
  stays("a removed key", "a.json", "{\n@\n}\n", '  "a": "x",\n  "b": "x"', '  "a": "x"', '  "a": "x",\n  "b": "x",\n  "c": "x"');
  stays("an array", "a.json", '{\n  "a": [\n    "x"@\n  ]\n}\n', "", ',\n    "y"', ',\n    "z"');
  stays("JSON that does not parse", "a.json", '{\n  "a": "x"@\n}\n', "", ',\n  "b": ', ',\n  "c": "x"');
  stays("an array of tables", "a.toml", 'a = "x"\n@', "", '\n[[bin]]\nname = "b"\n', '\n[[bin]]\nname = "c"\n');
  stays("one function with two bodies", "a.js", `${fn("a")}@`, "", fn("b", "x"), fn("b", "y"));
  stays("one name from two modules", "a.js", 'import z from "z";\n@run();\n', "", 'import { a } from "./b.js";\n', 'import { a } from "./c.js";\n');
  stays("imports for their effects", "a.js", 'import z from "z";\n@run();\n', "", 'import "./b.css";\n', 'import "./c.css";\n');
  stays("statements", "a.js", "app.use(a);\n@", "", "app.use(b);\n", "app.use(c);\n");
  stays("statements in a function", "a.js", "function f() {\n@}\n", "", "  const a = b;\n", "  const c = d;\n");
  stays("an enum", "a.ts", "enum E {\n  A,\n@}\n", "", "  B,\n", "  C,\n");
  stays("a Python enum", "a.py", "class E(Enum):\n    A = auto()\n@", "", "    B = auto()\n", "    C = auto()\n");
  stays("one number in two names", "a.py", `import os${def("migrate_1")}@`, "", def("migrate_2_users"), def("migrate_2_posts"));
  stays("what only looks like code", "a.py", 'TEXT = """\n@"""\n', "", def("b"), def("c"));
  stays("prose", "a.md", "# Title\n@", "", "One.\n", "Two.\n");
  stays("a file above the limit", "a.json", `{\n  "a": "${"x".repeat(MAX_BYTES)}"@\n}\n`, "", ',\n  "b": "y"', ',\n  "c": "z"');
});

const json = (parent) => `{\n  "${parent}": {\n    "a": "first",\n@    "z": "last"\n  }\n}\n`;
const pair = (make) => [make("b"), make("c")];
const [PY, JS] = ["import os\n@", 'import a from "a";\n@'];
const [GO, RS] = ["package a\n@", "use a::a;\n@"];

/** Each side inserts its text at `@`. Keeping both could be wrong, although each works alone. */
// deno-fmt-ignore
const HARD_PAIRS = [
  ["the next free bit", "a.py", PY, "ADMIN = 1 << 2\n", "COMMENT = 1 << 2\n"],
  ["one value in two spellings", "a.py", PY, "B = 0b100\n", "C = 4\n"],
  ["the successor of a constant", "a.ts", JS, ...pair((n) => `export const ${n} = LAST + 1;\n`)],
  ["one string for two constants", "a.ts", JS, ...pair((n) => `const ${n} = "E004";\n`)],
  ["one id in two objects", "a.js", JS, ...pair((n) => `const ${n} = { id: 4 };\n`)],
  ["functions that are called at once", "a.js", JS, ...pair((n) => `const ${n} = (() => next++)();\n`)],
  ["Rust constants", "a.rs", RS, ...pair((n) => `const ${n}: u8 = 1 << 2;\n`)],
  ["Go constants", "a.go", GO, ...pair((n) => `const ${n} = 4\n`)],
  ["constants in Python classes", "a.py", PY, ...pair((n) => `class ${n}(Error):\n    code = 4\n`)],
  ["constants in JavaScript classes", "a.js", JS, ...pair((n) => `class ${n} {\n  static code = 4;\n}\n`)],
  ["constants in implementations", "a.rs", RS, ...pair((n) => `impl Message for ${n} {\n    const ID: u8 = 4;\n}\n`)],
  ["routes that overlap", "a.py", PY, '@app.get("/u/{id}")\ndef b(): pass\n', '@app.get("/u/me")\ndef c(): pass\n'],
  ["one name for two commands", "a.py", PY, ...pair((n) => `@cli.command("sync")\ndef ${n}(): pass\n`)],
  ["middleware", "a.py", PY, ...pair((n) => `@app.before_request\ndef ${n}(): pass\n`)],
  ["fixtures that every test uses", "a.py", PY, ...pair((n) => `@pytest.fixture(autouse=True)\ndef ${n}(): pass\n`)],
  ["a registration below a plain decorator", "a.py", PY, ...pair((n) => `@staticmethod\n@hook\ndef ${n}(): pass\n`)],
  ["routes of a controller", "a.ts", "class A {\n  a() {}\n@}\n", '  @Get(":id")\n  b() {}\n', '  @Get("me")\n  c() {}\n'],
  ["Rust routes", "a.rs", RS, '#[get("/<id>")]\nfn b() {}\n', '#[get("/me")]\nfn c() {}\n'],
  ["modules with macros", "a.rs", RS, ...pair((n) => `#[macro_use]\nmod ${n};\n`)],
  ["Go's init", "a.go", GO, ...pair((n) => `func init() { use(${n}) }\n`)],
  ["a Go import for its effects", "a.go", 'package a\nimport (\n\t"a"\n@)\n', '\t_ "b"\n', '\t"c"\n'],
  ["hooks of tests", "a.js", JS, ...pair((n) => `beforeEach(${n});\n`)],
  ["one number for two migrations", "a.js", JS, fn("migrateV2Users"), fn("migrateV2Posts")],
  ["two default exports", "a.js", JS, ...pair((n) => `export default function ${n}() {}\n`)],
  ["exports of unknown names", "a.js", JS, ...pair((n) => `export * from "./${n}.js";\n`)],
  ["style sheets", "a.js", JS, ...pair((n) => `import ${n} from "./${n}.module.css";\n`)],
  ["a comment that applies to what follows", "a.js", JS, `\n/* eslint-disable */\n${fn("b")}`, fn("c")],
  ["conditions of exports", "package.json", json("exports"), '    "types": "./a.d.ts",\n', '    "import": "./a.js",\n'],
  ["conditions of imports", "package.json", json("imports"), '    "node": "./n.js",\n', '    "import": "./i.js",\n'],
  ["plugins", "a.json", json("plugins"), '    "tailwindcss": {},\n', '    "autoprefixer": {},\n'],
  ["patterns as keys", "a.json", json("moduleNameMapper"), '    "^x/y$": "b",\n', '    "^x/(.*)": "c",\n'],
  ["routes as keys", "a.toml", "[proxy]\n@", '"/api" = "b"\n', '"/api/admin" = "c"\n'],
  ["one shortcut for two keys", "a.json", json("keys"), ...pair((n) => `    "${n}": "ctrl+k",\n`)],
  ["one id in two JSON objects", "a.json", json("errors"), ...pair((n) => `    "${n}": { "id": 4 },\n`)],
  ["one port in two tables", "a.toml", "[a]\nport = 80\n@", ...pair((n) => `[${n}]\nport = 81\n`)],
  ["one address in two tables", "a.toml", "[a]\n@", ...pair((n) => `[${n}]\nlisten = ":81"\n`)],
  ["a key that would fall into a table", "a.toml", "a = true\n@", "\n# More\n\nb = true\n", "[c]\n"],
  ["a shebang", "a.py", "@import z\n", "#!/usr/bin/python3\nimport c\n", "import b\n"],
  ["a shebang above an old line", "a.py", "@import z\n", "#!/usr/bin/python3\n", "import b\n"],
  ["a docstring", "a.py", "@import z\n", '"""Text."""\n', "import b\n"],
  ["a future import", "a.py", '"""Text."""\n@', "\nfrom __future__ import annotations\n", "import b\n"],
  ["a pragma below the licence", "a.ts", "// MIT\n\n@run();\n", '// @ts-nocheck\nimport c from "c";\n', 'import b from "b";\n'],
  ["a directive", "a.js", "@run();\n", '"use client";\n', 'import b from "b";\n'],
  ["an attribute of the crate", "a.rs", "@use z::z;\n", "#![no_std]\n", "use b::b;\n"],
  ["the comment of a module", "a.rs", "@use z::z;\n", "//! Text.\nuse c::c;\n", "use b::b;\n"],
];

/** These resemble the hard pairs, but neither order nor value matters. */
// deno-fmt-ignore
const HARMLESS_PAIRS = [
  ["arrow functions", "a.ts", JS, ...pair((n) => `export const ${n} = async (x: T): Promise<T> => x;\n`)],
  ["types", "a.ts", JS, ...pair((n) => `type ${n} = string;\n`)],
  ["properties", "a.py", "class A:\n    x = 1\n@", ...pair((n) => `    @property\n    def ${n}(self): pass\n`)],
  ["marked tests", "a.py", PY, ...pair((n) => `@pytest.mark.slow\ndef test_${n}(): pass\n`)],
  ["classes of tests", "a.py", PY, ...pair((n) => `class Test_${n}:\n    def test(self): pass\n`)],
  ["Rust tests", "a.rs", "#[cfg(test)]\nmod tests {\n    use super::*;\n@}\n", ...pair((n) => `    #[test]\n    fn ${n}() {}\n`)],
  ["Go functions", "a.go", GO, ...pair((n) => `func ${n}() {}\n`)],
  ["npm packages of one version", "package.json", json("devDependencies"), ...pair((n) => `    "${n}": "^1.0.0",\n`)],
  ["crates of one version", "Cargo.toml", "[dependencies]\n@", ...pair((n) => `${n} = { version = "1" }\n`)],
  ["scripts", "package.json", json("scripts"), ...pair((n) => `    "${n}": "node ${n}.js",\n`)],
];

// deno-fmt-ignore
describe("where order or value may matter, the conflict stays", () => {
  for (const [name, path, template, left, right] of HARD_PAIRS) stays(name, path, template, "", left, right);
  stays("edits of neighbouring constants", "a.py", PY, "MIN = 1\nMAX = 9\n", "MIN = 6\nMAX = 9\n", "MIN = 1\nMAX = 4\n");
  stays("edits of neighbouring numbers", "a.toml", "[a]\n@", "min = 1\nmax = 9\n", "min = 6\nmax = 9\n", "min = 1\nmax = 4\n");
  stays("new constants away from the conflict", "a.py", PY,
    "X = 1\nY = 2\n", "import b\nX = 1\nB = 1 << 2\nY = 2\n", "import c\nX = 1\nY = 2\nC = 1 << 2\n");
});

describe("where neither matters, both are kept", () => {
  for (const [name, path, template, left, right] of HARMLESS_PAIRS) {
    resolves(name, path, template, "", left, right, left + right);
  }
});

test("a merged JSON object has exactly the edits of both sides", () => {
  const keys = fc.dictionary(fc.constantFrom(..."abcdefgh"), fc.boolean());
  const text = (object) => `${JSON.stringify(object, Object.keys(object).sort(), 2)}\n`;
  let resolved = 0;
  fc.assert(
    fc.property(keys, keys, keys, (base, left, right) => {
      const sides = [{ ...base, ...left }, { ...base, ...right }];
      const result = merged("a.json", text(base), text(sides[0]), text(sides[1]));
      if (result === null) return;
      resolved++;
      const found = JSON.parse(result);
      assert.deepEqual(Object.keys(found).sort(), Object.keys({ ...sides[0], ...sides[1] }).sort());
      for (const [key, value] of Object.entries(found)) {
        const edits = sides.map((side) => side[key]).filter((one) =>
          one !== undefined && one !== base[key]
        );
        for (const wanted of edits.length > 0 ? edits : [base[key]]) assert.equal(value, wanted);
      }
    }),
    { numRuns: size(300, 5000), seed: 1 },
  );
  assert.ok(resolved > 50);
});
