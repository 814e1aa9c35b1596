/** The wider rules of `mergeByName`: more kinds of declaration, more languages, and the reason of a conflict. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { describe, test } from "node:test";
import fc from "fast-check";
import { byNameResolver } from "../../src/merge/names/merge-by-name.ts";
import { mergeTexts } from "../../src/merge/text/merge3.ts";
import { size } from "../helpers/size.ts";
import { mergeOnBranch, versions } from "./on-branch.ts";

const resolver = byNameResolver();

/** Merges both ways round, and asserts that the order does not matter. */
function merged(path, texts) {
  const [base, left, right] = texts.map((text) => Buffer.from(text));
  const [one, other] = [[base, left, right], [base, right, left]].map((three) => {
    const data = resolver(path, three);
    return {
      text: data && Buffer.from(data).toString(),
      reason: data ? null : resolver.explain(path, three),
    };
  });
  assert.deepEqual(one, other);
  return one;
}

// Each side has its part in place of the tilde.
const TS = ["a.ts", 'import a from "a";\n~'];
const TS_CLASS = ["a.ts", "class A {\n  a() {}\n~}\n"];
const CJS = ["a.js", "function A() {}\nexports.a = () => 1;\n~"];
const PY = ["a.py", "import os\n~"];
const PY_CLASS = ["a.py", "class A:\n    a: int\n~"];
const RS = ["a.rs", "use a::a;\n~"];
const GO = ["a.go", "package a\n~"];
const JAVA = ["A.java", "package a;\n\npublic class A {\n  void a() {}\n~}\n"];
const CS = ["A.cs", "namespace N\n{\n  class A\n  {\n#if X\n    void A() {}\n#endif\n~  }\n}\n"];
const KT = ["A.kt", "package a\n\nclass A(\n  val a: Int,\n) {\n  fun a() {}\n~}\n"];
const SWIFT = ["A.swift", "import A\n~"];
const SWIFT_STRUCT = ["A.swift", "struct A {\n  let a: Int\n~}\n"];
const PHP = ["A.php", "<?php\n\n# It's A.\nclass A\n{\n  private $a;\n~}\n"];
const RB = ["a.rb", "module M\n  class A\n    def a\n    end\n~  end\nend\n"];
const VUE = [
  "A.vue",
  '<template>\n  <p>It\'s (</p>\n</template>\n\n<script setup lang="ts">\nconst a = 1\n~</script>\n',
];

/** With one part, the sides put `b` and `c` in place of `NAME`. */
const partsOf = (one, other) =>
  other ? [one, other] : ["b", "c"].map((name) => one.replaceAll("NAME", name));

// deno-fmt-ignore
const MERGED = [
  ["arrow functions with callbacks", TS, "export const NAME = <T = string>(\n  f: (x: T) => boolean,\n): (T | null)[] => {\n  return [];\n};\n"],
  ["typed constants", TS, "const NAME: (n: number) => boolean = (n = one()) => n > 1\n"],
  ["function expressions", TS, "const NAME = async function (n) {\n  return n;\n};\n"],
  ["members that hold a function", TS_CLASS, "  private NAME = (x: () => void) => x();\n"],
  ["fields without a value", TS_CLASS, "  NAME?: string;\n"],
  ["classes without values", TS, "export class NAME extends A<B> {\n  x?: string;\n  m() {}\n}\n"],
  ["enums without values", TS, "enum NAME {\n  X,\n}\n"],
  ["members of a type", ["a.ts", "type A<T> = B & {\n  a: T;\n~};\n"], "  NAME: T;\n"],
  ["members of a namespace", ["a.ts", "declare namespace A {\n  type a = 1\n~}\n"], "  type NAME = 1\n"],
  ["tests with tables", TS, 'it.each([["x", 1]])("NAME", () => {});\n'],
  ["tests with a title on its own line", TS, 'test(\n  "NAME",\n  () => {},\n);\n'],
  ["first imports", ["a.ts", "~run();\n"], 'import NAME from "NAME";\n'],
  ["require", ["a.js", '"use strict";\n~run();\n'], 'const { NAME } = require("./NAME");\n'],
  ["exported functions", CJS, "exports.NAME = list => {\n  return list[0];\n};\n"],
  ["functions of module.exports", CJS, "module.exports.NAME = async function NAME(x, y) {\n  exports.a();\n}\n"],
  ["methods of a prototype", CJS, "Http2.prototype.NAME = function* () {};\n"],
  ["methods with two names", CJS, "A.prototype.NAME =\nA.prototype.NAME_too = function () {};\n"],
  ["methods below a method with two names", ["a.js", "A.prototype.x =\nA.prototype.y = function () { b(); };\n~"], "A.prototype.NAME = () => 1;\n"],
  ["a blank line below each doc comment", CJS, "\n/** Gives NAME. */\n\nA.prototype.NAME = () => 1;\n"],
  ["one name on two objects", CJS, "A.prototype.b = function () {};\n", "exports.b = () => 2;\n"],
  ["an exported function beside a local one", CJS, "exports.b = () => 2;\n", "function b() {}\n"],
  ["assignments above a later module.exports", ["a.js", "function A() {}\n~module.exports = A;\n"], "A.prototype.NAME = function () {};\n"],
  ["a value beside a function", TS, "const b = 4;\n", "function c() {}\n"],
  ["Python classes without values", PY, '@dataclass\nclass NAME(Error):\n    """Text."""\n    x: int\n    def m(self): pass\n'],
  ["empty Python classes", PY, "class NAME(Error): ...\n"],
  ["patched tests", PY, '@patch("mail.send")\ndef test_NAME_404(send): pass\n'],
  ["a Python field beside a method", PY_CLASS, "    def b(self): pass\n", "    c: int = 4\n"],
  ["implementations", RS, "impl From<u64> for NAME {\n    fn from() {}\n}\n"],
  ["two blocks of one type", RS, "impl A {\n    fn NAME() {}\n}\n"],
  ["members of a trait", ["a.rs", "pub trait A {\n    fn a();\n~}\n"], "    fn NAME();\n"],
  ["Rust tests", RS, "#[test]\n#[should_panic]\nfn NAME_404() {}\n"],
  ["Go tests", GO, "func TestXNAME404(t *testing.T) {}\n"],
  ["Java imports", ["A.java", "package a;\n\nimport x.a;\n~\nclass A {}\n"], "import x.NAME;\n"],
  ["Java methods", JAVA, '  @SuppressWarnings("x")\n  <T> List<T> NAME(int x)\n      throws E {\n    f("}");\n  }\n'],
  ["Java tests", JAVA, "  @ParameterizedTest\n  @ValueSource(ints = {\n    1,\n  })\n  void NAME404() {}\n"],
  ["Java fields", JAVA, "  private Map<A, List<B>>[] NAME;\n"],
  ["different routes", JAVA, '  @GetMapping("/NAME") void NAME() {}\n'],
  ["routes of two HTTP methods", JAVA, "  @GetMapping void b() {}\n", "  @PostMapping void c() {}\n"],
  ["routes with a separate path", JAVA, '  @GET @Path("/NAME") void NAME() {}\n'],
  ["C# routes with a separate path", CS, '    [HttpGet, Route("NAME")]\n    void NAME() {}\n'],
  ["database queries", KT, "  @Delete fun NAME(row: Row)\n"],
  ["a companion beside an object", KT, "  companion object {}\n", "  object c {}\n"],
  ["PHP properties that differ in case", PHP, "  private $id;\n", "  private $ID;\n"],
  ["a PHP method beside a constant", PHP, "  function id() {}\n", "  const ID = 1;\n"],
  ["a Ruby reader beside a writer", RB, "    attr_reader :b, :c\n", "    def c=(x)\n    end\n"],
  ["a class method beside a method", RB, "    def self.b\n    end\n", "    def b\n    end\n"],
  ["different class methods", RB, "    def self.b\n    end\n", "    class << self\n      def c\n      end\n    end\n"],
  ["C# methods", CS, '    [Fact]\n    public void NAME()\n    {\n      F(@"C:\\");\n    }\n'],
  ["C# properties", CS, "    public int NAME { get; set; }\n"],
  ["C# imports", ["A.cs", "~\nclass A {}\n"], "using NAME.Text;\n"],
  ["Kotlin functions", KT, "  suspend fun <T> List<T>.NAME(): Int =\n    size\n"],
  ["Kotlin tests", KT, "  @Test fun `NAME isn't 1`() {}\n"],
  ["Kotlin getters", KT, "  val NAME: Int get() = a\n"],
  ["Swift extensions", SWIFT, "extension A {\n  static func NAME<T>(_ x: T) -> T { x }\n}\n"],
  ["computed properties", SWIFT_STRUCT, "  var NAME: Int { a }\n"],
  ["PHP methods", PHP, "  #[Test]\n  public function NAME(): void\n  {\n    $x = <<<TEXT\n}\nTEXT;\n  }\n"],
  ["Ruby methods", RB, "    def NAME?(x)\n      f(<<~TEXT, x)\nend (\n      TEXT\n    end\n"],
  ["Ruby tests", ["a.rb", 'RSpec.describe A do\n  let(:a) { 1 }\n~end\n'], '  it "NAME" do\n    f\n  end\n'],
  ["the script of a component", VUE, "function NAME() {}\n"],
];

const [VALUE, ORDER, NAME] = [
  "both sides add a value here",
  "the order of the new lines may matter",
  "both sides add the same name",
];
const [ANNOTATION, INSIDE] = [
  "both sides add the same annotation here",
  "both sides change the same declaration",
];

/** Keeping both could be wrong, although each works alone. */
// deno-fmt-ignore
const CONFLICTS = [
  ["wrapped functions", VALUE, TS, "const NAME = wrap(() => {});\n"],
  ["functions that are called at once", VALUE, TS, "const NAME = function () {}();\n"],
  ["a second variable", VALUE, TS, "const NAME = (f: () => void) => f, NAME_ID = 4;\n"],
  ["static blocks", VALUE, TS, "class NAME {\n  static {\n    next();\n  }\n}\n"],
  ["a call in a supertype", VALUE, TS, "class NAME extends tagged(LATE) {}\n"],
  ["classes on one line", VALUE, TS, "class NAME { static id = 4 }\n"],
  ["enums with values", VALUE, TS, "enum NAME {\n  X = 4,\n}\n"],
  ["a class with a value beside a value", VALUE, TS, "class b {\n  id = 4;\n}\n", "const c = 4;\n"],
  ["default exports", ORDER, TS, "export default class NAME {}\n"],
  ["decorated classes", ORDER, TS, "@register\nclass NAME {}\n"],
  ["required style sheets", VALUE, TS, 'const NAME = require("./NAME.css");\n'],
  ["a call that has no title", ORDER, TS, 'test(NAME, f("NAME"));\n'],
  ["one title for two tables", NAME, TS, 'it.each([NAME])("x", f);\n'],
  ["a statement beside a function", ORDER, TS, "run();\n", "function c() {}\n"],
  ["exported values", ORDER, CJS, "exports.NAME = 4;\n"],
  ["exported results of a call", ORDER, CJS, "exports.NAME = function () {}();\n"],
  ["two targets of one assignment", ORDER, CJS, "exports.NAME = exports.x = () => 1;\n"],
  ["an expression after an assigned function", ORDER, CJS, "exports.NAME = () => 1, run();\n"],
  ["functions of other objects", ORDER, CJS, "app.NAME = () => 1;\n"],
  ["methods that a suite patches", ORDER, ["a.js", 'describe("a", () => {\n  it("a", f);\n~});\n'], "  A.prototype.NAME = () => 1;\n"],
  ["one export in two spellings", NAME, CJS, "exports.b = () => 1;\n", "module.exports.b = () => 2;\n"],
  ["one method of a prototype", NAME, CJS, "A.prototype.m = () => NAME;\n"],
  ["the first of a method's two names", NAME, CJS, "A.prototype.m = A.prototype.b = () => 1;\n", "A.prototype.m = () => 2;\n"],
  ["a method that the base has as a first name", ORDER, ["a.js", "A.prototype.b = A.prototype.x = () => 1;\n~"], "A.prototype.NAME = () => 2;\n"],
  ["one doc comment for two methods", null, CJS, "\n/** Private. */\n\nA.prototype.NAME = () => 1;\n"],
  ["a function that the base exports", ORDER, CJS, "module.exports.a = () => 2;\n", "exports.c = () => 3;\n"],
  ["a value that the base exports", ORDER, ["a.js", "exports.b = null;\n~"], "exports.NAME = () => 1;\n"],
  ["a key of the base's module.exports", ORDER, ["a.js", "module.exports = { b };\n~"], "module.exports.NAME = () => 1;\n"],
  ["a method of the base's class", ORDER, ["a.js", "class A {\n  b() {}\n}\n~"], "A.prototype.NAME = () => 1;\n"],
  ["a new module.exports", ORDER, CJS, "exports.b = () => 1;\n", "module.exports = A;\n"],
  ["a value that replaces a prototype", ORDER, CJS, "A.prototype.b = () => 1;\n", "const c = A.prototype = {};\n"],
  ["fields of a data class", ORDER, PY_CLASS, "    NAME: int\n"],
  ["a keyword of a class", VALUE, PY, "class NAME(Error, code=LATE): pass\n"],
  ["routes named like tests", ORDER, PY, '@app.patch("/NAME")\ndef test_NAME(): pass\n'],
  ["routes named like patches", ORDER, PY, '@patch("/NAME")\ndef NAME(): pass\n'],
  ["one method in two blocks", NAME, RS, "impl A {\n    fn m(NAME: u8) {}\n}\n"],
  ["fields of a Rust struct", INSIDE, ["a.rs", "struct A {\n    a: u8,\n~}\n"], "    NAME: u8,\n"],
  ["Java constants", VALUE, JAVA, "  static final Code NAME = of(() -> 4);\n"],
  ["overloads", NAME, JAVA, "  void a(NAME x) {}\n"],
  ["one name from two packages", NAME, ["A.java", "package a;\n~"], "import NAME.List;\n"],
  ["initializers", ORDER, JAVA, "  static {\n    NAME();\n  }\n"],
  ["one rank", ANNOTATION, JAVA, '  @Test(priority = 3, description = "NAME")\n  void NAME() {}\n'],
  ["one route", ANNOTATION, JAVA, '  @GetMapping("/x")\n  void NAME() {}\n'],
  ["two routes without a path", ANNOTATION, JAVA, "  @GetMapping\n  void NAME() {}\n"],
  ["an empty path beside none", ANNOTATION, KT, "  @PostMapping fun b() {}\n", '  @PostMapping("") fun c() {}\n'],
  ["named routes without a path", ANNOTATION, CS, '    [HttpGet(Name = "NAME")]\n    void NAME() {}\n'],
  ["two companions", NAME, KT, "  companion object NAME {\n    fun NAME() {}\n  }\n"],
  ["a companion beside a named one", NAME, KT, "  companion object {}\n", "  private companion object c {}\n"],
  ["PHP methods that differ in case", NAME, PHP, "  function getId() {}\n", "  public function getID() {}\n"],
  ["PHP imports that differ in case", NAME, ["A.php", "<?php\n\nuse A;\n~"], "use B\\Url;\n", "use C\\URL;\n"],
  ["a later name of attr_reader", NAME, RB, "    attr_reader :b, :c\n", "    def c\n    end\n"],
  ["the writer of attr_accessor", NAME, RB, "    attr_accessor :b\n", "    def b=(x)\n    end\n"],
  ["a method of class << self", NAME, RB, "    def self.b\n    end\n", "    class << self\n      def b(x)\n      end\n    end\n"],
  ["an attribute of class << self", NAME, RB, "    def A.b\n    end\n", "    class << self\n      attr_reader :b\n    end\n"],
  ["a module function", NAME, ["a.rb", "module M\n  module_function\n~end\n"], "  def self.b\n  end\n", "  def b\n  end\n"],
  ["hooks", ANNOTATION, JAVA, "  @BeforeEach\n  void NAME() {}\n"],
  ["one number for two migrations", "both sides add a name with the same number here", JAVA, "  void NAME2() {}\n"],
  ["fields that make a constructor", ORDER, ["A.java", "@Value\nclass A {\n  int a;\n~}\n"], "  int NAME;\n"],
  ["members of an enum", INSIDE, ["A.java", "enum A {\n  A(x),\n~  Z(x);\n}\n"], "  NAME(x),\n"],
  ["one tag", ANNOTATION, CS, "    [Required, Key(3)]\n    int NAME { get; set; }\n"],
  ["static properties", VALUE, CS, "    static Code NAME => new(4);\n"],
  ["conditional code", ORDER, CS, "#if Y\n    void b() {}\n#endif\n", "    void c() {}\n"],
  ["fields of a C# struct", ORDER, ["A.cs", "struct A\n{\n  int a;\n~}\n"], "  int NAME;\n"],
  ["top-level statements", ORDER, ["A.cs", "using A;\n~"], "await NAME();\n"],
  ["objects with a code", VALUE, KT, "  object NAME : Code(LATE)\n"],
  ["delegated properties", VALUE, KT, "  val NAME: Int by lazy { next() }\n"],
  ["Kotlin's init", ORDER, KT, "  init {\n    NAME()\n  }\n"],
  ["fields of a Swift struct", ORDER, SWIFT_STRUCT, "  let NAME: Int\n"],
  ["calls that begin like init", ORDER, SWIFT, "initNAME()\n"],
  ["PHP constants", VALUE, PHP, "  const NAME = 4;\n"],
  ["PHP traits", ORDER, PHP, "  use NAME;\n"],
  ["PHP routes", ORDER, PHP, "  #[Route('/NAME')]\n  function NAME() {}\n"],
  ["callbacks", ORDER, RB, "    before_save :NAME\n"],
  ["a method that would become private", ORDER, RB, "    private\n    def b\n    end\n", "    def c\n    end\n"],
  ["what only looks like a method", VALUE, ["a.rb", "a\n~"], "XNAME = <<~TEXT\ndef NAME\nend\nTEXT\n"],
  ["values of a component", VALUE, VUE, "const NAME = ref(0)\n"],
  ["C functions", null, ["a.c", "int a;\n~"], "void NAME() {}\n"],
];

describe("both are kept", () => {
  for (const [name, [path, template], ...given] of MERGED) {
    test(name, () => {
      const [one, other] = partsOf(...given);
      for (const ending of ["\n", "\r\n"]) {
        const texts = versions(template, one, other, one + other, other + one)
          .map((text) => text.replaceAll("\n", ending));
        const result = merged(path, texts);
        assert.ok(texts.slice(3).includes(result.text), JSON.stringify(result));
      }
    });
  }

  test("required names are joined", () => {
    const texts = versions('const { a~ } = require("a");\n', ", b", ", c", ", b, c");
    assert.equal(merged("a.js", texts).text, texts[3]);
  });
});

describe("the conflict stays, and says why", () => {
  for (const [name, reason, [path, template], ...given] of CONFLICTS) {
    test(name, () => {
      assert.deepEqual(merged(path, versions(template, ...partsOf(...given))), {
        text: null,
        reason,
      });
    });
  }

  test("a new module_function would apply to the other side's method", () => {
    const ruby = (top, name) =>
      `module M\n${top}  def a\n  end\n${name && `  def ${name}\n  end\n`}end\n`;
    const texts = [ruby("", ""), ruby("  module_function\n", "b"), ruby("", "c")];
    assert.equal(merged("a.rb", texts).text, null);
  });

  const java = (...members) => `class A {\n${members.map((one) => `  ${one}\n`).join("")}}\n`;
  // deno-fmt-ignore
  const EDITS = {
    "two edits of a value are no additions": [["int a = 1;"], ["int a = 2;"], ["int a = 3;"]],
    "one method in two places": [
      ["void a() {}", "void z() {}"],
      ["void m() {}", "void a() {}", "void b() {}", "void z() {}"],
      ["void a() {}", "void c() {}", "void z() {}", "void m() {}"],
    ],
    "an edit does not move to a new overload": [
      ["void a(int x) {", "  one();", "  two();", "}"],
      ["void a(long x) {", "  one();", "  two();", "}", "void a(int x) {", "  one();", "  two();", "}", "void b() {}"],
      ["void a(int x) {", "  one();", "  three();", "}", "void c() {}"],
    ],
  };
  for (const [name, sides] of Object.entries(EDITS)) {
    test(name, () => {
      const { text, reason } = merged("A.java", sides.map((members) => java(...members)));
      assert.deepEqual([text, reason], [null, null]);
    });
  }
});

describe("an assigned function, when the other side also changes another place", () => {
  const file = (added, end) => `function A() {}\n${added}function z() {}\n${end}`;
  const [exported, method] = ["exports.b = () => 1;\n", "B.prototype.b = () => 1;\n"];
  const helper = "function c() {}\n";
  const mergedWith = (assignment, before, after) =>
    merged("a.js", [file("", before), file(assignment, before), file(helper, after)]).text;

  const DISPUTES = {
    "a new module.exports would discard it": [exported, "", "module.exports = { c };\n"],
    "a new prototype would discard it": [method, "", "B.prototype = Object.create(A.prototype);\n"],
    "a helper may replace the prototype": [method, "", "inherits(B, A);\n"],
    "a value would replace it": [exported, "", "exports.b = 2;\n"],
    "a function would replace it": [exported, "", "module.exports.b = () => 2;\n"],
    "a class gets the same method": [method, "class B {\n}\n", "class B {\n  b() {}\n}\n"],
  };
  for (const [name, parts] of Object.entries(DISPUTES)) {
    test(`conflicts if ${name}`, () => assert.equal(mergedWith(...parts), null));
  }

  test("is kept if that change leaves its object alone", () => {
    assert.equal(mergedWith(exported, "", "run();\n"), file(helper + exported, "run();\n"));
  });

  test("is kept if that change edits another assigned function", () => {
    const [before, after] = ["exports.y = () => 1;\n", "exports.y = () => 2;\n"];
    assert.equal(mergedWith(exported, before, after), file(helper + exported, after));
  });
});

describe("on a branch", () => {
  const SETTINGS = {
    mergeByName: true,
    verify: [{ run: "true", paths: ["/A.java"] }],
  };
  const texts = versions(JAVA[1], ...partsOf("  void NAME() {}\n"));
  const isClean = (path, settings) =>
    mergeOnBranch(path, texts, { ...SETTINGS, ...settings }).clean;

  test("it needs the setting and a check, and leaves generated files", () => {
    assert.equal(isClean("A.java"), true);
    assert.equal(isClean("A.java", { mergeByName: false }), false);
    assert.equal(isClean("Unchecked.java"), false);
    assert.equal(isClean("A.java", { regenerate: [{ paths: ["/A.java"], run: "true" }] }), false);
  });

  test("a list that keepBoth merges keeps the order of the branch", () => {
    const list = versions("import a\n~\nfun a() {}\n", "import z\n", "import b\n");
    const settings = { ...SETTINGS, verify: ["true"], keepBoth: ["/a.kt"] };
    assert.deepEqual(mergeOnBranch("a.kt", list, settings), {
      clean: true,
      text: "import a\nimport z\nimport b\n\nfun a() {}\n",
    });
  });
});

test("a result never depends on the order of the sides, and has each line of both once", () => {
  const rows = [...MERGED, ...CONFLICTS.map(([name, , ...rest]) => [name, ...rest])];
  const places = [
    TS,
    TS_CLASS,
    CJS,
    PY,
    PY_CLASS,
    RS,
    GO,
    JAVA,
    CS,
    KT,
    SWIFT,
    SWIFT_STRUCT,
    PHP,
    RB,
    VUE,
  ];
  const entry = fc.record({
    shape: fc.nat(),
    isSafe: fc.nat(4).map(Boolean),
    owner: fc.constantFrom("base", "left", "left", "right", "right", "both"),
    gap: fc.constantFrom("", "\n"),
  });
  const lines = (text) => text.split("\n").filter((line) => line !== "");
  const isInOrder = (part, whole) =>
    whole.reduce((i, line) => i + Number(line === part[i]), 0) === part.length;
  let resolved = 0;
  const property = fc.property(
    fc.constantFrom(...places),
    fc.array(entry, { minLength: 2, maxLength: 7 }),
    (place, entries) => {
      const parts = entries.map(({ shape, isSafe, owner, gap }, i) => {
        const shapes = (isSafe ? MERGED : rows).filter((row) =>
          row[1] === place && row.length === 3
        );
        const text = shapes[shape % shapes.length]?.[2] ?? "";
        return { owner, text: gap + text.replaceAll("NAME", "gcfaebd"[i] + "x") };
      });
      const textOf = (isIn) =>
        place[1].replace("~", () => parts.filter(isIn).map(({ text }) => text).join(""));
      const texts = [
        textOf(({ owner }) => owner === "base"),
        textOf(({ owner }) => owner !== "right"),
        textOf(({ owner }) => owner !== "left"),
      ];
      const labels = { ours: "", base: "", theirs: "" };
      if (mergeTexts(...texts.map((text) => Buffer.from(text)), { labels }).conflicts === 0) return;
      const { text } = merged(place[0], texts);
      if (text === null) return;
      resolved++;
      assert.deepEqual(lines(text).sort(), lines(textOf(() => true)).sort());
      for (const side of texts) assert.ok(isInOrder(lines(side), lines(text)));
    },
  );
  fc.assert(property, { numRuns: size(600, 30_000), seed: 1 });
  assert.ok(resolved > 100);
});

test("a new value comes after the other side's definitions, which it may call", () => {
  const base = "def slug(s):\n    return s\n";
  const [value, helper] = ["\n\nHOME = slug('Home')\n", "\n\ndef squeeze(s):\n    return s\n"];
  assert.equal(merged("a.py", [base, base + value, base + helper]).text, base + helper + value);
});

test("new overloads stay directly above their implementation", () => {
  const [top, body] = ["const z = 1;\n\n", "function format(x: unknown) {\n  return x;\n}\n"];
  const signatures = "function format(x: string): string;\nfunction format(x: number): number;\n";
  const pad = "const pad = (f: () => string) => f();\n\n";
  const { text } = merged("a.ts", ["", signatures, pad].map((added) => top + added + body));
  assert.ok(text.endsWith(signatures + body) && text.includes(pad.trim()), text);
});

test("a new `private` does not take in the method that the other side adds below it", () => {
  const method = (name) => `\n  def ${name}\n    1\n  end\n`;
  const bodies = [
    method("z"),
    `\n  private\n${method("z")}${method("b")}`,
    method("z") + method("c"),
  ];
  assert.equal(
    merged("a.rb", bodies.map((body) => `class A${method("a")}${body}end\n`)).text,
    null,
  );
});
