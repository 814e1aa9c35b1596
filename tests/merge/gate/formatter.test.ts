/** A formatter, as Prettier 3 is one, hides no markers, forgives no loss and makes none. */
import { test } from "node:test";
import { apart, merge, merged, passes, refuses, step } from "./repo.ts";

for (
  const [kind, text] of Object.entries({
    list: "- login\n  <<<<<<< HEAD\n- export\n  \\=======\n- fix\n\n> > > > > > > main\n",
    table: "| login |\n| <<<<<<< HEAD |\n| export |\n| ======= |\n| fix |\n\n> > > > > > > main\n",
    paragraph: "- login <<<<<<< HEAD\n- export =======\n- fix >>>>>>> main\n",
  })
) {
  test(`markers that were formatted into a ${kind} are refused`, () => {
    const sides = [{ "a.md": "- login\n" }, { "a.md": "- login\n- fix\n" }, {
      "a.md": "- login\n- export\n",
    }] as const;
    refuses(merged(...sides, { "a.md": text }), ["a.md"], /conflict markers/);
    const dir = merged(...sides, {});
    step(dir, { "a.md": text });
    refuses(dir, ["a.md"], /conflict markers/);
  });
}

for (
  const [path, raw, formatted] of [
    ["a.md", "It is *unsafe*.\n", "It is _unsafe_.\n"],
    ["a.css", "color: #FFAA00;\n", "color: #ffaa00;\n"],
    ["a.css", "margin: .50em;\n", "margin: 0.5em;\n"],
    ["a.js", "mask = 0XFF;\n", "mask = 0xff;\n"],
  ] as const
) {
  test(`respelling ${raw.trim()} forgives nothing beside it`, () => {
    const dir = apart({ [path]: raw }, { [path]: raw + "never expose the port\n" }, { x: "x\n" });
    merge(dir, ["-s", "ours"]);
    step(dir, { [path]: formatted });
    refuses(dir, [path], /never expose/);
  });

  test(`respelling ${raw.trim()} in the merge loses nothing`, () => {
    const base = raw.replace(/\S+(?=.\n)/, "old");
    passes(merged({ [path]: base }, { [path]: raw }, { x: "x\n" }, { [path]: formatted }));
  });
}

test("the underline of a heading of seven letters is no marker", () => {
  const page = (title: string) => ({ "a.rst": `${title}\n${"=".repeat(title.length)}\n\nText.\n` });
  passes(merged(page("API"), page("API 2"), page("C API"), page("C API 2")));
});

test("nor is one that comes after markers were taken out", () => {
  const dir = merged({ README: "old\n" }, { README: "hers\n" }, { README: "his\n" }, {});
  step(dir, { README: "hers\nhis\n" });
  step(dir, { README: "hers\nhis\n\nInstall\n=======\n" });
  passes(dir);
});

test("a Python string may lose its u in the merge", () =>
  passes(
    merged({ "f.py": 'wait(u"k", 30)\n' }, { "f.py": 'wait(u"k", 60)\n' }, {}, {
      "f.py": 'wait("k", 60)\n',
    }),
  ));

test("an underlined heading may get a # in the merge", () => {
  const old = "Changelog\n=========\n\n* first\n";
  const settled = (text: string) =>
    merged({ "f.md": old }, { "f.md": `${old}* second\n` }, {}, { "f.md": text });
  passes(settled("# Changelog\n\n* first\n* second\n"));
  refuses(settled("# Changelog\n\n* first\n"), ["f.md"]);
});
