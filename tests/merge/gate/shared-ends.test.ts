/** Both sides' blocks kept by deleting the markers, though a line that both have stood there only once. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { write } from "../../helpers/git.ts";
import * as settled from "../settled.ts";
import { follow } from "./follow.ts";
import { apart, merge, passes, refused, refuses, step } from "./repo.ts";

const withoutMarkers = (path: string) => (dir: string) =>
  write(dir, path, readFileSync(join(dir, path), "utf8").replace(/^[<=>]{7}.*\n/gm, ""));

type Case = readonly [head: string, block: (name: string) => string, tail: string, lost: RegExp];

const CASES: Record<string, Case> = {
  "guards.py": [
    "def handle(user):\n    data = parse()\n",
    (name) => `    if user.${name}:\n        log("${name}")\n        return None\n`,
    "    save(data)\n",
    /end of a block.*\n.*return None/,
  ],
  "test_a.py": [
    "import app\n",
    (name) => `\n\ndef test_${name}():\n    r = get("/${name}")\n    assert r.status == 200\n`,
    "",
    /end of a block.*\n.*assert r.status/,
  ],
  "fixtures.py": [
    "import pytest\n",
    (name) => `\n\n@pytest.fixture\ndef ${name}():\n    return make_${name}()\n`,
    "",
    /start of a block.*\n.*@pytest.fixture/,
  ],
  "services.yml": [
    "services:\n",
    (name) => `  ${name}:\n    image: ${name}\n    restart: always\n`,
    "volumes: {}\n",
    /end of a block.*\n.*restart: always/,
  ],
  "a.rb": [
    "class A\n",
    (name) => `  def ${name}\n    run(:${name})\n  end\n`,
    "end\n",
    /end of a block.*\n.*end/,
  ],
  "a.sh": [
    "set -e\n",
    (name) => `if is_${name}; then\n  echo ${name}\nfi\n`,
    "deploy\n",
    /end of a block.*\n.*fi/,
  ],
  "nested.rb": [
    "class A\n",
    (name) => `  def ${name}\n    transaction do\n      run(:${name})\n    end\n  end\n`,
    "end\n",
    /end of a block.*\n.*end/,
  ],
  "a.html": [
    "<main>\n",
    (name) => `  <section id="${name}">\n    <p>\n      ${name}\n    </p>\n  </section>\n`,
    "</main>\n",
    /end of a block.*\n.*<\/p>/,
  ],
  "routes.js": [
    "export default [\n",
    (name) => `  {\n    path: "/${name}",\n    component: ${name}Page,\n  },\n`,
    "];\n",
    /start of a block/,
  ],
  "pom.xml": [
    "<dependencies>\n",
    (name) =>
      `  <dependency>\n    <groupId>${name}</groupId>\n    <version>${name}</version>\n  </dependency>\n`,
    "</dependencies>\n",
    /start of a block.*\n.*<dependency>/,
  ],
  "Cargo.toml": [
    "",
    (name) => `\n[[bench]]\nname = "${name}"\n`,
    "",
    /start of a block.*\n.*bench/,
  ],
  "a.ini": [
    "",
    (name) => `\n[mypy-${name}.*]\nenabled = true\n`,
    "",
    /end of a block.*\n.*enabled/,
  ],
  "a.h": ["", (name) => `#ifdef ${name}\nint ${name};\n#endif\n`, "", /end of a block.*\n.*#endif/],
  "options.js": [
    "export default {\n",
    (name) => `  /**\n   * What ${name} means.\n   */\n  ${name}: true,\n`,
    "};\n",
    /start of a block.*\n.*\/\*\*/,
  ],
  "files.sh": ["", (name) => `cat >${name} <<EOF\n${name}=1\nEOF\n`, "", /end of a block.*\n.*EOF/],
  "queries.js": [
    "",
    (name) => `const ${name} = \`\nselect ${name}\n\`;\n`,
    "",
    /end of a block.*\n.*`;/,
  ],
  "errors.go": [
    "func run() error {\n",
    (name) => `\terr = ${name}(ctx)\n\tif err != nil {\n\t\treturn err\n\t}\n`,
    "\treturn nil\n}\n",
    /end of a block.*\n.*if err/,
  ],
  "labels.go": [
    "switch word {\n",
    (name) => `case "${name}":\n\tquit()\n`,
    "}\n",
    /end of a block.*\n.*quit/,
  ],
  "a.js": [
    "switch (kind) {\n",
    (name) => `  case "${name}":\n    ${name}();\n    break;\n`,
    "  default:\n    fail();\n}\n",
    /end of a block.*\n.*break/,
  ],
};

for (const [path, [head, block, tail, lost]] of Object.entries(CASES)) {
  const file = (...names: string[]) => ({ [path]: head + names.map(block).join("") + tail });
  const both = file("old", "his", "hers");
  const start = () => apart(file("old"), file("old", "hers"), file("old", "his"));

  test(`${path}: a block without the line that both have is refused, and passes once that is there`, () => {
    const dir = start();
    merge(dir, [], withoutMarkers(path));
    refuses(dir, [path], lost);
    step(dir, { other: "elsewhere\n" });
    const { edits } = follow(dir, refused(dir).report, () => write(dir, path, both[path]!));
    assert.equal(edits.length, 1);
    passes(dir);
  });

  test(`${path}: both blocks whole pass`, () => {
    const dir = start();
    merge(dir, [], both);
    passes(dir);
  });
}

const within = (text: string) => settled.within(text);
const sides = (hers: string, his: string): settled.Texts => [within(""), within(hers), within(his)];

test("closing the first block by hand doesn't bring its last statement back", () => {
  const open = (name: string) => `if (${name}) {\n  log("${name}");\n`;
  const end = "  return null;\n}\n";
  const texts = sides(open("banned") + end, open("guest") + end);
  const result = within(`${open("banned")}}\n${open("guest")}${end}`);
  settled.refused(texts, result, /return null/);
  assert.deepEqual(settled.judge([...texts, result], ["f"]), { ok: true });
});

test("blocks may share their end on purpose: labels, joined conditions, one within the other", () => {
  const body = "  retry();\n";
  settled.passes(
    sides(`case 502:\n${body}`, `case 503:\n${body}`),
    within(`case 502:\ncase 503:\n${body}`),
  );
  const guards = sides(`if banned:\n${body}`, `if guest:\n${body}`);
  settled.passes(guards, within(`if banned or guest:\n${body}`));
  settled.passes(guards, within(`if banned:\n  if guest:\n  ${body}`));
});

test("what both put into one block is there once", () => {
  const block = (...lines: string[]) => `@task\ndef build():\n${lines.join("")}  done()\n`;
  const [a, b] = ["  lint()\n", "  bundle()\n"];
  settled.passes(sides(block(a), block(b)), within(block(a, b)));
});

test("either block may be the one whose last line is gone", () => {
  const guard = (name: string) => `if ${name}:\n  audit(user)\n`;
  const end = "  raise Denied()\n";
  const texts = sides(guard("banned") + end, guard("guest") + end);
  settled.refused(texts, within(guard("banned") + guard("guest") + end), /raise Denied/);
  settled.refused(texts, within(guard("banned") + end + guard("guest")), /raise Denied/);
});

test("what both began may hold the lines of both", () => {
  for (
    const [start, hers, his, end] of [
      ["env: {\n", "  HOST: name,\n", "  PORT: number,\n", "},\n"],
      ["<ul>\n", "  <li>tea</li>\n", "  <li>milk</li>\n", "</ul>\n"],
      ["function clean(s) {\n", "  s = trim(s);\n", "  s = lower(s);\n", "  return s;\n}\n"],
      ["switch k {\n", 'case "up":\n\trise()\n', 'case "down":\n\tfall()\n', "}\n"],
      [
        "if (none) {\n  stay();\n",
        "} else if (up) {\n  rise();\n",
        "} else if (down) {\n  fall();\n",
        "}\n",
      ],
      ["/**\n", " * Retries on failure.\n", " * Times out.\n", " */\n"],
      ["", "db.add(user)\n", "db.add(order)\n", "db.commit()\n"],
      ["[server]\n", "host = name\n", "port = number\n", "debug = off\n"],
    ] as const
  ) {
    settled.passes(sides(start + hers + end, start + his + end), within(start + hers + his + end));
  }
});

test("a block that is closed only behind the other side's has that inside it", () => {
  const open = (name: string) => `if (${name}) {\n  deny("${name}");\n`;
  const texts = sides(`${open("banned")}}\n`, `${open("guest")}}\n`);
  settled.refused(texts, within(`${open("banned")}${open("guest")}}\n}\n`), /end of a block/);
});

test("a line in the middle of both blocks belongs to each, unless it is taken out of both", () => {
  const view = (name: string, without = "") =>
    [
      `@route("/${name}")`,
      "@login_required",
      `def ${name}():`,
      "  check_quota()",
      "  audit()",
      `  return show("${name}")`,
    ]
      .filter((line) => line.trim() !== without).join("\n") + "\n";
  const texts = sides(view("users"), view("orders"));
  for (const line of ["@login_required", "check_quota()"]) {
    settled.refused(texts, within(view("users") + view("orders", line)), /a part of a block/);
  }
  const [one, two] = [view("users", "audit()"), view("orders", "audit()")];
  settled.passes(texts, within(`@before_request\ndef always():\n  audit()\n${one}${two}`));
  const imports = (...names: string[]) => names.map((name) => `import ${name}\n`).join("");
  settled.passes(
    sides(imports("abc", "os", "re"), imports("io", "os", "sys")),
    within(imports("abc", "os", "re", "io", "sys")),
  );
});
