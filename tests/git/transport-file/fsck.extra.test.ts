/** With receive.fsckObjects, agentq accepts and rejects the same objects as git push. */
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import fc from "fast-check";
import { isAgentqError } from "../../../src/errors.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import type { Oid, Origin } from "../../../src/git/types.ts";
import { commit, git, makeRepo, tempDir, tryGit } from "../../helpers/git.ts";
import { sample, size } from "../../helpers/size.ts";
import { FAULTS, type Make, Maker, NEWER, VARIANTS } from "./fsck-cases.ts";

interface Verdict {
  taken: boolean;
  said: string;
}

/** How often to retry a push that git rejects only intermittently. */
const FICKLE_RUNS = 30;

/** Two equal origins, one for git and one for agentq, and objects that neither has seen. */
async function pair() {
  const work = makeRepo();
  const parent = commit(work, "first", { f: "1\n", old: '[submodule "x"]\n\turl = -old\n' });
  const origins = [tempDir(), tempDir()] as const;
  for (const bare of origins) git(bare, "clone", "-q", "--bare", work, ".");
  const plain = readFileSync(join(origins[0], "config"), "utf8");
  const { objects } = openRepository(work);
  const opened: Origin = await openOrigin(origins[1]);
  let count = 0;
  /** Pushes the same object to both origins. `settings` are appended to their config. */
  async function push(
    make: (maker: Maker) => Oid,
    ...settings: string[]
  ): Promise<[Verdict, Verdict]> {
    for (let times = 1;; times++) {
      const oid = make(new Maker(objects, parent, `salt${count++}`));
      const [theirs, ours] = await pushOid(oid, ...settings);
      // Git's index-pack (2.39) refuses a missing .gitmodules in one run and lets the same pack pass in another.
      const fickle = theirs.taken && ours.said.includes("(gitmodulesMissing)");
      if (!fickle || times === FICKLE_RUNS) return [theirs, ours];
    }
  }
  async function pushOid(oid: Oid, ...settings: string[]): Promise<[Verdict, Verdict]> {
    for (const bare of origins) {
      writeFileSync(join(bare, "config"), plain);
      const lines = ["[receive]\n\tfsckObjects = true\n[gc]\n\tauto = 0\n", ...settings];
      appendFileSync(join(bare, "config"), lines.join("\n") + "\n");
    }
    const kind = objects.read(oid).type === "tag" ? "tags" : "heads";
    const ref = `refs/${kind}/c${count++}`;
    const real = tryGit(work, ["push", "-q", origins[0], `${oid}:${ref}`]);
    const theirs = { taken: real.status === 0, said: real.stderr };
    try {
      const ours = await opened.push([{ ref, old: null, new: oid }], objects, {});
      const said = ours.status === "won" ? "" : (ours as { message: string }).message;
      return [theirs, { taken: ours.status === "won", said }];
    } catch (error) {
      if (!isAgentqError(error)) throw error;
      return [theirs, { taken: false, said: `${error.code}: ${error.message}` }];
    }
  }
  return { push, pushOid, origins, maker: (salt: string) => new Maker(objects, parent, salt) };
}

const told = (what: string, theirs: Verdict, ours: Verdict) =>
  `${what}\ngit: ${theirs.taken} ${theirs.said}\nagentq: ${ours.taken} ${ours.said}`;

/** Git reports a malformed tagger, but accepts the tag if another header line follows. agentq rejects it. */
const takenDespiteError = ({ taken, said }: Verdict) =>
  taken && /error: object \w+: \w+: invalid author\/committer line/.test(said);

/** Git may accept these trees, but agentq cannot parse their entries and always rejects them. */
const UNREADABLE = new Set(["fullPathname", "emptyName", "badTree"]);

test("each fsck fault is accepted or rejected as by git, at default and configured severities", async () => {
  const { push } = await pair();
  const wrong: string[] = [];
  const lowered = sample(Object.keys(FAULTS), 3);
  for (const [i, [id, make]] of Object.entries(FAULTS).entries()) {
    const lower = lowered.includes(id) ? [i % 2 === 0 ? "warn" : "ignore"] : [];
    for (const severity of [null, "error", ...lower]) {
      const settings = severity ? [`[receive "fsck"]\n\t${id} = ${severity}\n`] : [];
      const [theirs, ours] = await push(make, ...settings);
      const what = told(`${id} ${severity}`, theirs, ours);
      if (UNREADABLE.has(id) && theirs.taken) {
        if (!/^repository-corrupt/.test(ours.said)) wrong.push(what);
        continue;
      }
      if (ours.taken !== theirs.taken) wrong.push(what);
      if (!ours.taken && severity === "error" && theirs.said.includes(`${id}:`)) {
        if (!UNREADABLE.has(id) && !ours.said.includes(`(${id})`)) wrong.push(what);
      }
    }
  }
  assert.deepEqual(wrong, []);
});

test("variants of special names, submodule URLs and headers are accepted or rejected as by git", async () => {
  const { push } = await pair();
  const wrong: string[] = [];
  for (const [name, make] of VARIANTS) {
    const [theirs, ours] = await push(make);
    if (ours.taken !== (theirs.taken && !takenDespiteError(theirs))) {
      wrong.push(told(name, theirs, ours));
    }
  }
  assert.deepEqual(wrong, []);
});

test("fsck results match git's when the origin uses index-pack instead of unpack-objects", async () => {
  const { push } = await pair();
  const wrong: string[] = [];
  const indexed = "[receive]\n\tunpackLimit = 1\n";
  const sampled = sample(Object.keys(FAULTS), 3);
  for (const [id, make] of Object.entries(FAULTS)) {
    // Faults in .gitmodules and .gitattributes always run: index-pack handles those files specially.
    if (!id.startsWith("git") && !sampled.includes(id)) continue;
    const [theirs, ours] = await push(make, indexed);
    if (ours.taken !== theirs.taken) wrong.push(told(id, theirs, ours));
  }
  for (const name of [".gitmodules", ".gitattributes"]) {
    const large = (m: Maker) => m.withFile(name, `# ${m.salt}\n${"#\n".repeat(400)}`);
    for (const settings of [[indexed], [indexed, "[core]\n\tbigFileThreshold = 500\n"]]) {
      const [theirs, ours] = await push(large, ...settings);
      if (ours.taken !== theirs.taken) wrong.push(told(`large ${name} ${settings}`, theirs, ours));
    }
  }
  assert.deepEqual(wrong, []);
});

test("receive.fsck of an origin is read as git's receive-pack reads it", async () => {
  const { push, pushOid, origins, maker } = await pair();
  const zone = FAULTS.badTimezone!;
  const sound = (m: Maker) => m.commit();
  const fsck = (...lines: string[]) =>
    `[receive "fsck"]\n${lines.map((line) => `\t${line}\n`).join("")}`;
  const cases: [Make, string[]][] = [
    [zone, [fsck("BADTIMEZONE = ignore")]],
    [zone, [fsck("badTimeZone = warn", "badTimezone = error")]],
    [zone, [fsck("badTimezone = error", "badTimezone = ignore")]],
    [zone, [fsck("bad-timezone = ignore")]],
    [zone, ['[receive "FSCK"]\n\tbadTimezone = ignore\n']],
    [zone, ["[fsck]\n\tbadTimezone = ignore\n"]],
    [sound, [fsck("noSuchMessage = whatever")]],
    [sound, [fsck("badTimezone = Error")]],
    [sound, [fsck("badTimezone")]],
    [sound, [fsck('badTimezone = ""')]],
    [sound, [fsck("badTimezone = fatal")]],
    [sound, [fsck("badTimezone = Error"), "[receive]\n\tfsckObjects = false\n"]],
    [sound, [fsck("nulInHeader = warn")]],
    [sound, [fsck("nulInHeader = error")]],
    [sound, [fsck("unterminatedHeader = ignore"), "[receive]\n\tfsckObjects = false\n"]],
    [sound, [fsck("skipList = no/such/file")]],
    [sound, [fsck("skipList = no/such/file"), "[receive]\n\tfsckObjects = false\n"]],
    [zone, [fsck("missingEmail = ignore")]],
    [zone, ["[receive]\n\tfsckObjects = false\n[transfer]\n\tfsckObjects = true\n"]],
  ];
  const wrong: string[] = [];
  for (const [make, settings] of cases) {
    const [theirs, ours] = await push(make, ...settings);
    if (ours.taken !== theirs.taken) wrong.push(told(settings.join(), theirs, ours));
  }
  const lists: [string, (oid: string) => string][] = [
    ["skip", (oid) => `${oid}\n`],
    ["skip", (oid) => `# a comment\n\n  ${oid}  # why\n`],
    ["skip", (oid) => `${oid.toUpperCase()}`],
    ["skip", (oid) => `${oid}\r\n`],
    ["skip", () => `${"0".repeat(40)}\n`],
    ["skip", () => ""],
    ["skip", (oid) => `${oid.slice(1)}\n`],
    ["skip", (oid) => `${oid} x\n`],
    ["skip,list", (oid) => `${oid}\n`],
    ["skip list", (oid) => `${oid}\n`],
  ];
  const ids = ["badTimezone", "treeNotSorted", "gitmodulesUrl", "nulInHeader"];
  for (const [i, [name, text]] of lists.entries()) {
    for (const id of i === 0 ? ids : size(["badTimezone"], ids)) {
      const m = maker(`list${i}${id}`);
      const oid = FAULTS[id]!(m);
      for (const bare of origins) writeFileSync(join(bare, name), m.made.map(text).join("\n"));
      const [theirs, ours] = await pushOid(oid, fsck(`skipList = "${name}"`));
      if (ours.taken !== theirs.taken) wrong.push(told(`${id} ${name} ${text(oid)}`, theirs, ours));
    }
  }
  assert.deepEqual(wrong, []);
});

test("objects and settings that only newer versions of git reject are rejected", async () => {
  const { push } = await pair();
  const [, valueless] = await push((m) => m.commit(), '[receive "fsck"]\n\tskipList\n');
  assert.match(valueless.said, /^config-invalid: .*receive\.fsck\.skiplist has no value/);
  for (const [name, make] of NEWER) {
    const [, ours] = await push(make);
    assert.equal(ours.taken, false, name);
    assert.match(ours.said, /\((gitmodulesUrl|largePathname)\)$/, name);
  }
});

/** Characters that mean something in some object. */
const odd = fc.constantFrom(
  ...' <>@\n\0-0+9a#="\\.[]\t/~',
  "git",
  "\r\n",
  ".git",
  "submodule",
  "url",
  "\xe2\x80\x8c",
);
const edits = fc.array(
  fc.record({ at: fc.nat(400), cut: fc.nat(3), put: fc.array(odd, { maxLength: 3 }) }),
  { minLength: 1, maxLength: 3 },
);
const settings = fc.array(
  fc.tuple(fc.constantFrom(...Object.keys(FAULTS)), fc.constantFrom("error", "warn", "ignore"))
    .filter(([id]) => !["nulInHeader", "unterminatedHeader"].includes(id)),
  { maxLength: 4 },
);

test("randomly damaged objects are accepted or rejected as by git, under random fsck settings", async () => {
  const { push } = await pair();
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom("commit", "tree", "tag", "gitmodules", "gitattributes"),
      edits,
      settings,
      async (kind, changes, set) => {
        const broken = (text: string) =>
          changes.reduce((now, { at, cut, put }) => {
            const start = at % (now.length + 1);
            return now.slice(0, start) + put.join("") + now.slice(start + cut);
          }, text);
        const make = (m: Maker) => {
          if (kind === "commit" || kind === "tag") {
            const sound = m.objects.read(kind === "tag" ? m.tag() : m.commit()).data;
            const text = broken(Buffer.from(sound).toString("latin1"));
            return m.write(kind, text);
          }
          if (kind === "tree") {
            const entry = (name: string) => m.entry("100644", name).toString("latin1");
            const text = ["a", ".gitx", "gitmod~1", `z${m.salt}`].sort().map(entry).join("");
            return m.commit({ tree: `tree ${m.tree(Buffer.from(broken(text), "latin1"))}\n` });
          }
          return kind === "gitmodules"
            ? m.gitmodules(
              broken('[submodule "x"]\n\tpath = x\n\turl = ../h/x\n\tupdate = merge\n'),
            )
            : m.withFile(".gitattributes", m.salt + broken(`\n*.x text\n${"a".repeat(2040)}\n`));
        };
        const lines = set.map(([id, severity]) => `[receive "fsck"]\n\t${id} = ${severity}\n`);
        const [theirs, ours] = await push(make, ...lines);
        if (theirs.taken && /impossible name/.test(ours.said)) return;
        const expected = theirs.taken && !takenDespiteError(theirs);
        assert.equal(ours.taken, expected, told(lines.join(""), theirs, ours));
      },
    ),
    { numRuns: size(10, 60) },
  );
});
