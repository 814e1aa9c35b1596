/** Lines that have moved into what the same task adds get a warning. Everything that only resembles that still stops. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { GateVerdict } from "../../../src/merge/gate.ts";
import { type Files, history, judgeMerge, type Merge, padded, refusal } from "./history.ts";

const without = (files: Files, ...paths: string[]): Files =>
  Object.fromEntries(Object.entries(files).filter(([path]) => !paths.includes(path)));
const pick = (files: Files, path: string): Files => ({ [path]: files[path]! });

function warnings(verdict: GateVerdict): readonly string[] {
  assert.ok(verdict.ok, verdict.ok ? "" : verdict.report);
  return verdict.warnings ?? [];
}

type Migration = readonly [name: string, column: string, time: number];

/** Migrations in the layout of drizzle-kit: a script and a snapshot for each, and one journal. */
function migrations(...all: Migration[]): Files {
  const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;
  const files: Files = {};
  const entries = all.map(([name, column, when], idx) => {
    const tag = `000${idx}_${name}`;
    const columns = all.slice(0, idx + 1).map(([, name]) => [name, { name, type: "text" }]);
    const id = `${when.toString(16).repeat(4)}-aaaa-4bbb-8ccc-0123456789ab`;
    files[`db/${tag}.sql`] = `ALTER TABLE users ADD ${column} text;\n`;
    files[`db/meta/000${idx}_snapshot.json`] = json({ id, columns: Object.fromEntries(columns) });
    return { idx, when, tag, breakpoints: true };
  });
  return { ...files, "db/meta/_journal.json": json({ entries }) };
}

const JOURNAL = "db/meta/_journal.json";
const INIT: Migration = ["init", "id", 161];
const EMAIL: Migration = ["shy_wasp", "email", 178];
const TITLE: Migration = ["brave_hulk", "title", 195];
const AGAIN: Migration = ["calm_thor", "title", 222];
const [BASE, BRANCH, OWN] = [migrations(INIT), migrations(INIT, EMAIL), migrations(INIT, TITLE)];
const RENUMBERED = migrations(INIT, EMAIL, AGAIN);
const SIDES = [BASE, BRANCH, OWN];

/** Each side adds a setting at the same place, and the resolution keeps only that of the branch. */
const withSetting = (path: string, more: Files = {}): Merge =>
  [["", BASE], ["b = 1\n", BRANCH], ["limit = 30\n", OWN], ["b = 1\n", { ...RENUMBERED, ...more }]]
    .map(([text, files]) => ({ ...files as Files, [path]: padded(text as string) }));

const LINES = ["", "theirs();\n", "own();\nmore();\n"];
const resolved = (text: string, more: Files): Files => ({ f: padded(text), ...more });

const stoppedMerges: Record<string, [file: string, Merge]> = {
  "a colleague's migration that is renumbered": [JOURNAL, [
    ...SIDES,
    migrations(INIT, TITLE, ["shy_wasp", "email", 222]),
  ]],
  "a colleague's entry that is lost beside a renumbering": [JOURNAL, [...SIDES, {
    ...RENUMBERED,
    ...pick(migrations(INIT, AGAIN), JOURNAL),
  }]],
  "a renumbered migration that the journal lacks": [JOURNAL, [...SIDES, {
    ...RENUMBERED,
    ...pick(BRANCH, JOURNAL),
  }]],
  "a renumbered migration without its snapshot": ["db/meta/0001_snapshot.json", [
    ...SIDES,
    without(RENUMBERED, "db/meta/0002_snapshot.json"),
  ]],
  "another migration in the place of the task's": ["db/0001_brave_hulk.sql", [
    ...SIDES,
    migrations(INIT, EMAIL, ["calm_thor", "age", 222]),
  ]],
  "a renumbered migration that a later commit deletes": ["db/0001_brave_hulk.sql", [
    ...SIDES,
    { ...BRANCH, ...pick(RENUMBERED, JOURNAL) },
    BRANCH,
  ]],
  "a line with another number outside the migrations' folder": [
    "config",
    withSetting("config", { other: "limit = 5\n" }),
  ],
  "a line with another number, if no file was renumbered": ["f", [
    "",
    "b = 1\n",
    "limit = 30\n",
    resolved("b = 1\n", { g: "limit = 5\n" }),
  ]],
  "a colleague's line that moves to a new file": ["f", [
    ...LINES,
    resolved(LINES[2]!, { g: LINES[1]! }),
  ]],
  "an own import that a new test file has too": ["f", [
    "",
    "import os\n",
    "import json\n",
    resolved("import os\n", { "test.py": "import json\nassert json.loads('1')\n" }),
  ]],
};
for (const [name, [file, merge]] of Object.entries(stoppedMerges)) {
  test(`${name} stops`, () => {
    const { files } = refusal(judgeMerge(merge));
    assert.ok(files.includes(file), files.join());
  });
}

test("the merged side is not the task's own, even if it has not landed", () => {
  const { commit, judge } = history();
  const root = commit(resolved("", {}));
  const [theirs, own] = [1, 2].map((i) => commit(resolved(LINES[i]!, {}), [root]));
  refusal(judge(root, commit(resolved(LINES[2]!, { g: LINES[1]! }), [own!, theirs!])));
});

test("the branch is not the task's own, even as the first parent", () => {
  const { commit, judge } = history();
  const root = commit(resolved("", {}));
  const [tip, own] = [1, 2].map((i) => commit(resolved(LINES[i]!, {}), [root]));
  refusal(judge(tip!, commit(resolved(LINES[2]!, { g: LINES[1]! }), [tip!, own!])));
});

test("a warning about own lines does not hide a landing that is undone in that file", () => {
  const { commit, judge } = history();
  const withLanding = (files: Files): Files => ({
    ...files,
    [JOURNAL]: `// landed\n${files[JOURNAL]}`,
  });
  const root = commit(BASE);
  const merged = commit(BRANCH, [root]);
  const tip = commit(withLanding(BRANCH), [merged]);
  const merge = commit(RENUMBERED, [commit(OWN, [root]), merged]);
  const synced = commit(withLanding(RENUMBERED), [merge, tip]);
  assert.match(refusal(judge(tip, commit(RENUMBERED, [synced]))).report, /undoes everything/);
});

test("a renumbered migration gets a warning", () => {
  for (const result of [RENUMBERED, migrations(INIT, EMAIL, ["brave_hulk", "title", 222])]) {
    assert.deepEqual(
      warnings(judgeMerge([...SIDES, result])).map((text) => text.split(" of ")[0]),
      [
        "db/meta/0001_snapshot.json: db/meta/0002_snapshot.json now has the lines",
        `${JOURNAL}: this file has renumbered the lines`,
      ],
    );
  }
});

test("a migration may be generated again after the merge, or after a rebase", () => {
  assert.ok(warnings(judgeMerge([...SIDES, BRANCH, RENUMBERED])).length > 0);
  const { commit, judge } = history();
  const root = commit(BASE);
  const [tip, replaces] = [commit(BRANCH, [root]), commit(OWN, [root])];
  assert.equal(warnings(judge(tip, commit(RENUMBERED, [tip]), { replaces })).length, 2);
});

test("a migration may be renumbered twice", () => {
  const { commit, judge } = history();
  const root = commit(BASE);
  const first = commit(BRANCH, [root]);
  const age: Migration = ["odd_owl", "age", 230];
  const tip = commit(migrations(INIT, EMAIL, age), [first]);
  const once = commit(RENUMBERED, [commit(OWN, [root]), first]);
  assert.equal(refusal(judge(tip, once)).reason, "merge refused");
  const twice = commit(migrations(INIT, EMAIL, age, ["new_ant", "title", 240]), [once, tip]);
  assert.ok(warnings(judge(tip, twice)).length > 0);
});

/** Each side adds a migration and rows to each table. The resolution renumbers, and puts `rows` new ones in a new file. */
function seeded(paths: string[], own: string, rows: number): GateVerdict {
  const tables = (text: string): Files =>
    Object.fromEntries(paths.map((path) => [path, padded(text)]));
  return judgeMerge([
    { ...BASE, ...tables("") },
    { ...BRANCH, ...tables("theirs\n") },
    { ...OWN, ...tables(own) },
    { ...RENUMBERED, ...tables("theirs\n"), "db/new": "row 7\n".repeat(rows) },
  ]);
}

const TWO_ROWS: [what: string, paths: string[], own: string][] = [
  ["rows that differ in numbers", ["db/a"], "row 1\nrow 2\n"],
  ["equal rows", ["db/a"], "row 1\nrow 1\n"],
  ["rows of two files", ["db/a", "db/b"], "row 1\n"],
];
for (const [what, paths, own] of TWO_ROWS) {
  test(`beside a renumbering, ${what} need a new line each`, () => {
    assert.deepEqual(refusal(seeded(paths, own, 1)).files, paths.slice(-1));
    assert.match(warnings(seeded(paths, own, 2)).join(), /db\/new now has the lines/);
  });
}

const NOTE = { ".changeset/owls.md": '---\n"lib": minor\n---\n\nSearch ignores accents\n' };
const log = (entries: string): Files => ({ "CHANGELOG.md": `# lib\n\n${entries}## 1.0.0\n` });
const RELEASE = log("## 1.1.0\n\n- 1a2b3c4: Search ignores accents\n\n");

function afterLanding(landing: Files, candidate: Files, before = log("")): GateVerdict {
  const { commit, judge } = history();
  const tip = commit({ ...before, ...landing }, [commit(before)], "Add a note");
  return judge(tip, commit({ ...before, version: "1.1.0\n", ...candidate }, [tip]));
}

const stoppedReleases: Record<string, Parameters<typeof afterLanding>> = {
  "a changeset that the release leaves out": [NOTE, log("- Another entry\n")],
  "a changeset of which the release has a part": [NOTE, log("- Search ignores\n")],
  "a changeset whose text an earlier release had": [NOTE, {}, RELEASE],
  "a changeset whose text the changelog has as often as before": [
    NOTE,
    log("- Another entry\n- Search ignores accents\n"),
    RELEASE,
  ],
  "a changeset that only another file quotes": [NOTE, { "a.js": "// Search ignores accents\n" }],
  "a second changeset that is left out": [
    { ...NOTE, ".changeset/b.md": "Sort by date\n" },
    RELEASE,
  ],
  "code that is lost with its changeset": [{ ...NOTE, "search.js": "fold();\n" }, RELEASE],
  "an edit that is lost with its changeset": [{ ...NOTE, f: "new\n" }, RELEASE, {
    ...log(""),
    f: "old\n",
  }],
  "a binary file that is lost with a changeset": [{ ...NOTE, image: "\0" }, RELEASE],
  "a file whose only word is in the changelog": [{ ".nvmrc": "20\n" }, log("- Use Node 20\n")],
  "a file with a name and a number": [{ tools: "node 20\n" }, log("- Use node 20\n")],
};
for (const [name, args] of Object.entries(stoppedReleases)) {
  test(`${name} stops`, () => {
    assert.match(refusal(afterLanding(...args)).report, /undoes everything/);
  });
}

test("a changeset that moves into the changelog gets a warning", () => {
  const wrapped = log("- Search ignores\n  accents (#12)\n");
  const fragment = { "news/12.feature": "Search ignores accents\n" };
  for (const [landing, release] of [[NOTE, RELEASE], [fragment, wrapped]]) {
    assert.match(
      warnings(afterLanding(landing!, release!)).join(),
      /^\S+: a changelog now has the text of \w{12} \("Add a note"\) \[id \w+\]$/,
    );
  }
});

const TEXT = "Update dependencies\n";
const note = (...packages: string[]): string =>
  `---\n${packages.map((name) => `"${name}": patch\n`).join("")}---\n\n${TEXT}`;
const entries = (count: number): string => `# Changes\n\n${`- ${TEXT}`.repeat(count)}`;

/** A release deletes an earlier file and the changeset that has just landed. */
const EQUAL_TEXTS: [what: string, earlier: Files, gains: number[], passes: boolean][] = [
  ["one entry for two changesets", { "notes/a.md": note("core") }, [1], false],
  ["one entry for changesets in two folders", { "core/notes/a.md": note("core") }, [1], false],
  ["the entry of a longer changeset", { "notes/a.md": `${note("core")}of core\n` }, [1], false],
  [
    "two entries of one changeset for two packages",
    { "notes/a.md": note("a", "b") },
    [1, 1],
    false,
  ],
  ["two entries for two changesets", { "notes/a.md": note("a", "b") }, [2], true],
  ["an entry in each package", { "notes/a.md": note("core") }, [1, 1], true],
  ["one entry, and a deleted page that quotes it", { "docs/a.md": `Often: ${TEXT}` }, [1], true],
];
for (const [what, earlier, gains, passes] of EQUAL_TEXTS) {
  test(`a release with ${what} ${passes ? "gets a warning" : "stops"}`, () => {
    const logs = (counts: number[]): Files =>
      Object.fromEntries(counts.map((count, i) => [`p${i}/CHANGELOG.md`, entries(count)]));
    const { commit, judge } = history();
    const before = { ...logs(gains.map(() => 0)), ...earlier };
    const tip = commit({ ...before, "notes/b.md": note("cli") }, [commit(before)]);
    const verdict = judge(tip, commit(logs(gains), [tip]));
    if (passes) assert.match(warnings(verdict).join(), /a changelog now has the text/);
    else assert.match(refusal(verdict).report, /undoes everything/);
  });
}
