/** One side ran a formatter, and the merge runs it over the other side's edits. */
import { test } from "node:test";
import { passes, refused, type Texts, within } from "../settled.ts";
import * as repo from "./repo.ts";

const BASE = `def notices():
    page.title = forms.Label("title", site.title)
    if site.kind == 'shop':
        page.footer = forms.Label(
            "footer",
            "Prices include all taxes, and shipping within the country.")
    else:
        page.footer = forms.Label("footer", """\\
    Written by volunteers from many places
    for whoever wants to read it.""")
    return page
`;
const FORMATTED = `def notices():
    page.title = forms.Label("title", site.title)
    if site.kind == "shop":
        page.footer = forms.Label(
            "footer", "Prices include all taxes, and shipping within the country."
        )
    else:
        page.footer = forms.Label(
            "footer",
            """\\
    Written by volunteers from many places
    for whoever wants to read it.""",
        )
    return page
`;
const edited = (text: string): string => text.replaceAll("forms.", "widgets.");
const TEXTS: Texts = [BASE, FORMATTED, edited(BASE)];

test("edits of lines alike pass, formatted", () => passes(TEXTS, edited(FORMATTED)));

test("one of them missing is refused", () => {
  refused(TEXTS, edited(FORMATTED).replace("footer = widgets", "footer = forms"));
});

test("a line that a side moved into a block isn't lost in the formatting", () => {
  const his = edited(BASE).replace("    return", "        return");
  refused([BASE, FORMATTED, his], edited(FORMATTED));
});

test("adjacent string literals may be joined", () => {
  const chars = (value: string) => ({ "a.py": `import os\nchars = ${value}\nprint(chars)\n` });
  const as = (value: string) =>
    repo.merged({}, chars('("abcdef"\n         "GHIJKL")'), { b: "b\n" }, chars(value));
  repo.passes(as('"abcdefGHIJKL"'));
  repo.refuses(as('"abcdef"'), ["a.py"]);
});

for (
  const [old, edit, format] of [
    ["if (u.admin) { deny(); }", "if (!u.admin) { deny(); }", /[{;] /g],
    ["if (ok) { copy(src, dst); }", "if (ok) { copy(dst, src); }", /[{;] /g],
    ["a{color:red;margin:.5px}", "a{color:red;top:0;margin:.5px}", /[{;]/g],
  ] as const
) {
  test(`breaking the line doesn't hide the loss of ${edit}`, () => {
    const formatted = (line: string) =>
      within(`${line.replace(format, "$&\n").replace(".5", "0.5")}\n`);
    const texts: Texts = [within(`${old}\n`), within(`${edit}\n`), `mine\n${within(`${old}\n`)}`];
    refused(texts, `mine\n${formatted(old)}more\n`);
    passes(texts, `mine\n${formatted(edit)}more\n`);
  });
}

for (
  const [old, hers, his, formatted, both] of [
    ["x = a + b * c", "x = (a + b) * c", "x = a + b * d", "x = a + b * d;", "x = (a + b) * d;"],
    ['H = ("a")', 'H = ("a",)', 'H = ("b")', 'H = "b"', 'H = ("b",)'],
    ["price = 1.25", "price = 2.75", "price = 3.50", "price = 3.5;", "price = 4.5"],
    ["lr = 1E-5", "lr = 2E-5", "lr = 3E-5", "lr = 3e-5", "lr = 4e-5"],
  ] as const
) {
  test(`formatting the side that was taken doesn't answer ${hers}`, () => {
    const file = (line: string): string => within(`${line}\n`);
    const texts: Texts = [file(old), file(hers), file(his)];
    refused(texts, file(formatted));
    passes(texts, file(both));
  });
}
