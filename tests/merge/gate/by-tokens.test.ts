/** The gate's verdict doesn't depend on who ran a formatter, or when. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { tokenize } from "../../../src/merge/gate/syntax/lexer.ts";
import { git, tryGit, write } from "../../helpers/git.ts";
import { format, formattedMerges, seeded } from "../formatted-merges.ts";
import { judge } from "../settled.ts";
import { apart, merged, passes, refuses, step } from "./repo.ts";

const FILES = {
  "orders.py": `import logging

def total(order, rates, currency="euro", strict=True):
    if order.items and order.state != "closed" or order.owner in ("admin", "support"):
        logging.info("pricing an order", order.number, order.owner, currency)
        price = sum(item.price * (item.count + 1) for item in order.items) - 20
        order.save(price, rates)
    if strict and len(rates) < 3:
        order.flag("rates")
        raise ValueError("too few rates for " "this order")
    return {"price": round(price, 2), "currency": currency, "paid": False}
`,
  "orders.js": `const log = require("log")
function total (order, rates, currency = "euro", strict = true) {
  if (order.items && order.state !== "closed" || order.owner === "admin") {
    log.info("pricing an order", order.number, order.owner, currency)
    order.price = order.items.map(item => item.price * (item.count + 1)).reduce(add, 20)
  }
  if (strict && rates.length < 3) throw new Error(\`too few rates for \${order.number}\`)
  return { "price": round(order.price, 2), currency, paid: false }
}
`,
  "orders.css": `.order .total{color:#FFAA00;margin:.5em 0;font-family:georgia, serif}
.order>li:hover{z-index:20;width:calc(100% - 2em)}
.paid{content:"paid";line-height:2;display:none}
`,
};

for (const [path, base] of Object.entries(FILES)) {
  test(`generated merges of ${path} pass if and only if they have both edits`, async () => {
    const random = seeded(1);
    for (let judged = 0; judged < 600;) {
      for (
        const { texts, isLossy, formatter, edits } of await formattedMerges(path, base, random)
      ) {
        assert.equal(
          judge(texts, [], path).ok,
          !isLossy,
          `lossy: ${isLossy}, formatted by ${formatter}\n${edits}`,
        );
        judged++;
      }
    }
  });
}

const tokens = (path: string, text: string) =>
  tokenize(path, Buffer.from(text)).map(({ text }) => text);

for (
  const [path, one, other] of [
    ["a.py", 'x = ("a")', 'x = ("a",)'],
    ["a.py", "f((a, b))", "f(a, b)"],
    ["a.py", 'x = ["a" "b"]', 'x = ["a", "b"]'],
    ["a.py", 'x = "{a}"', 'x = f"{a}"'],
    ["a.py", "x = 1", "x = 1."],
    ["a.py", "if a:\n  b()\n  c()", "if a:\n  b()\nc()"],
    ["a.py", "x = not a and b", "x = not (a and b)"],
    ["a.js", "x=a||b&&c", "x=(a||b)&&c"],
    ["a.js", "x=a-b-c", "x=a-(b-c)"],
    ["a.js", "x=await a.b", "x=(await a).b"],
    ["a.js", 'x=`${a.join("")}`', 'x=`${a.join(" ")}`'],
    ["a.js", "x=/a b/", "x=/a  b/"],
    ["a.js", "function f() {return\ngo(1)}", "function f() {return go(1)}"],
    ["a.css", ".a.b{TOP:0}", ".a .b{TOP:0}"],
    ["a.css", "a{top:calc(1px+2em)}", "a{top:calc(1px + 2em)}"],
    ["a.yml", "python:   3.10", 'python:   "3.10"'],
    ["a.yml", "a:\n b: 1\n c: 2", "a:\n b: 1\nc: 2"],
  ] as const
) {
  test(`tokens tell ${JSON.stringify(one)} from ${JSON.stringify(other)}, in any formatting`, async () => {
    assert.notDeepEqual(tokens(path, one), tokens(path, other));
    for (const text of [one, other]) {
      assert.deepEqual(tokens(path, (await format(path, text))!), tokens(path, text));
    }
  });
}

test("a fix that tokens don't show isn't cleared by them", () => {
  const file = (line: string, last: string) => `${line}\n\nsome\n\nmore\n\n${last}\n`;
  const texts = [file("rm $DIR", "a"), file('rm "$DIR"', "b"), file("rm -r $DIR", "a")] as const;
  assert.equal(judge([...texts, file("rm -r $DIR", "b")], [], "a.md").ok, false);
});

test("a merge may move a file and format it", async () => {
  const hers = FILES["orders.css"].replace("20", "30");
  const neat = (await format("a.css", hers))!;
  passes(merged({ "a.css": FILES["orders.css"] }, { "a.css": hers }, { other: "mine\n" }, (dir) => {
    git(dir, "mv", "a.css", "b.css");
    write(dir, "b.css", neat);
  }));
});

for (const command of ["merge", "merge --squash", "cherry-pick"]) {
  test(`markers of a ${command} are refused wherever a formatter wraps them`, async () => {
    for (const words of [0, 5, 9, 10, 11]) {
      const page = (who: string) => ({
        "a.html": `<p>\n${"word ".repeat(words)}\nhello ${who}\n</p>\n`,
      });
      const dir = apart(page("world"), page("all"), page("you"));
      tryGit(dir, [...command.split(" "), "main"]);
      step(dir, { "a.html": (await format("a.html", readFileSync(`${dir}/a.html`, "utf8")))! });
      // Without a merge commit, the candidate stands on the branch as after a rebase.
      if (command !== "merge") {
        git(dir, "reset", "-q", git(dir, "commit-tree", "-p", "main", "-m", "x", "HEAD^{tree}"));
      }
      refuses(dir, ["a.html"], /conflict markers/);
    }
  });
}

for (
  const [path, base, hers] of [
    ["a.html", "<ul><li>one<li>two</ul>\n", "<ul><li>one<li>two<li>tenant</ul>\n"],
    ["a.js", "input.replace(/foo/ig, name)\n", "input.replace(/foo/ig, escape(name))\n"],
    ["a.js", "wait(1e03, name)\n", "wait(1e03, !name)\n"],
    ["a.py", 'find(br"a", name)\n', 'find(br"a", not name)\n'],
  ] as const
) {
  test(`a formatter that respells or adds words makes no loss good: ${hers.trim()}`, async () => {
    const [lossy, whole] = [(await format(path, base))!, (await format(path, hers))!];
    // A template's name doesn't tell its language.
    for (const name of [path, "a.tpl"]) {
      assert.equal(judge([base, hers, base, lossy], [], name).ok, false, name);
      assert.equal(judge([base, hers, base, base, lossy], [], name).ok, false, name);
    }
    assert.equal(judge([base, hers, base, whole], [], path).ok, true);
  });
}

test("formatting doesn't hide that a function which nobody touched is cut out", async () => {
  const kept = FILES["orders.js"];
  const cut = "function refund (order) {\n  return bank.pay(order.owner)\n}\n";
  const edit = (text: string) => text.replace("euro", "yen");
  for (const rest of [cut, ""]) {
    const result = (await format("a.js", edit(kept + rest)))!;
    assert.equal(
      judge([kept + cut, edit(kept + cut), kept + cut, result], [], "a.js").ok,
      rest === cut,
    );
  }
});

for (
  const [base, hers, his] of [
    ["if (u.admin) deny();\n", "if (!u.admin) deny();\n", "if (!u || u.admin) deny();\n"],
    ["a: 1\n", "a: 1\nauth:\n  on: true\n", "a: 1\nauth:\n  on: false\ncache:\n  on: true\n"],
  ] as const
) {
  test(`the same tokens in another role don't stand for ${JSON.stringify(hers)}`, () => {
    const file = (text: string, first: string) => `${first}\nb\nc\nd\ne\n${text}`;
    for (const path of ["a.js", "a.yml"]) {
      assert.equal(judge([base, hers, his, his], [], path).ok, false);
      assert.equal(
        judge([file(base, "x"), file(hers, "y"), file(his, "x"), file(his, "y")], [], path).ok,
        false,
      );
    }
  });
}
