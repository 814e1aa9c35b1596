/** The gate in a landing, on histories that git makes. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withLazyFetch } from "../../../src/git/objects/lazy-fetch.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { landingMerge } from "../../../src/landing/integrate/landing-merge.ts";
import { createWorkingObjects } from "../../../src/landing/queue/objects/working-objects.ts";
import { checkGate } from "../../../src/merge/gate.ts";
import { atOnce } from "../../../src/merge/steps.ts";
import { git, tempDir, tryGit } from "../../helpers/git.ts";
import { padded } from "./history.ts";
import { apart, type Files, step } from "./repo.ts";

/** Lands HEAD on `main`. */
async function land(
  dir: string,
  { earlier, accepts }: { earlier?: string; accepts?: string[] } = {},
) {
  const [tip, candidate] = git(dir, "rev-parse", "main", "HEAD").split("\n") as [string, string];
  const repository = openRepository(dir);
  const objects = createWorkingObjects(await openOrigin(dir, { repository }), repository.objects);
  const agentq = { accepts, ...earlier && { replaces: { ticket: 6, candidate: earlier } } };
  const fields = { submitter: "s", verify_cmd: null, verify_timeout: 60, check: null };
  const landing = atOnce(landingMerge(objects, {
    oid: "a".repeat(40),
    parents: ["b".repeat(40), candidate],
    seconds: 1_700_000_000,
    message: { kind: "ticket", ticket: 7, candidate, ...fields, agentq },
  }, tip));
  repository.close();
  return landing.verdict === "ready"
    ? { warnings: landing.warnings }
    : { report: landing.report, files: landing.files, id: /\[id (\w+)/.exec(landing.report)?.[1] };
}

const LANDS = { warnings: [] };

/** Both sides change one line of `f`, and each adds a file. */
function conflicting(base: Files = {}) {
  const dir = apart(
    { f: padded("x\n"), ...base },
    { f: padded("main\n"), m: "m\n" },
    { f: padded("feat\n"), own: "own\n" },
  );
  return { dir, earlier: git(dir, "rev-parse", "HEAD") };
}

function landUnrelated(dir: string): void {
  git(dir, "checkout", "-q", "main");
  step(dir, { unrelated: "u\n" });
  git(dir, "checkout", "-q", "-");
}

test("merge -s ours is refused", async () => {
  const { dir } = conflicting();
  git(dir, "merge", "-q", "-s", "ours", "main");
  assert.deepEqual((await land(dir)).files, ["f", "m"]);
});

const REWRITES: Record<string, string[]> = {
  "a merge": ["merge -q -X ours main"],
  "a rebase": ["rebase -q -X theirs main"],
  "a squash": ["checkout -qb new main", "merge -q --squash -X theirs feat", "commit -qm squashed"],
  "a cherry-pick": ["checkout -qb new main", "cherry-pick -X theirs feat"],
};
const ids = new Set<string | undefined>();
for (const [name, commands] of Object.entries(REWRITES)) {
  test(`${name} that drops the branch's line is refused until it is accepted or restored`, async () => {
    const { dir, earlier } = conflicting();
    for (const command of commands) git(dir, ...command.split(" "));
    const { report, id } = await land(dir, { earlier });
    assert.match(report!, /^-main$/m);
    assert.equal(ids.add(id).size, 1, "the same loss has the same id");
    landUnrelated(dir);
    assert.equal((await land(dir, { earlier })).id, id);
    assert.deepEqual(await land(dir, { earlier, accepts: [id!] }), LANDS);
    step(dir, { f: padded("main\nfeat\n") });
    assert.deepEqual(await land(dir, { earlier }), LANDS);
  });
}

test("a rebase that drops its own line is refused", async () => {
  const { dir, earlier } = conflicting();
  git(dir, "rebase", "-q", "-X", "ours", "main");
  assert.match((await land(dir, { earlier })).report!, /^-feat$/m);
});

test("a rewrite may leave out its own work where there was no conflict", async () => {
  const { dir, earlier } = conflicting();
  git(dir, "reset", "-q", "--hard", "main");
  step(dir, { f: padded("main and feat\n") });
  assert.deepEqual(await land(dir, { earlier }), LANDS);
});

test("other work after a refusal is no rewrite", async () => {
  const { dir, earlier } = conflicting();
  git(dir, "reset", "-q", "--hard", "main");
  step(dir, { other: "other\n" });
  assert.deepEqual(await land(dir, { earlier }), LANDS);
  assert.deepEqual(await land(dir, { earlier: git(dir, "rev-parse", "feat:other") }), LANDS);
});

test("squashing a refused merge does not hide its loss, and redoing it lands", async () => {
  const { dir, earlier: own } = conflicting();
  git(dir, "merge", "-q", "-s", "ours", "main");
  const earlier = git(dir, "rev-parse", "HEAD");
  git(dir, "reset", "-q", "--soft", "main");
  git(dir, "commit", "-qm", "squashed");
  assert.deepEqual((await land(dir, { earlier })).files, ["f", "m"]);
  git(dir, "reset", "-q", "--hard", own);
  tryGit(dir, ["merge", "-q", "main"]);
  step(dir, { f: padded("main and feat\n") });
  assert.deepEqual(await land(dir, { earlier }), LANDS);
});

test("markers from a rebase are refused", async () => {
  const { dir } = conflicting();
  tryGit(dir, ["rebase", "main"]);
  step(dir, {});
  assert.match((await land(dir)).report!, /^f: conflict markers were committed/m);
});

test("reset --soft onto a newer tip is refused, and lands once it is redone", async () => {
  const dir = apart({ f: "f\n" }, { m: "m\n" }, { own: "own\n" });
  const own = git(dir, "rev-parse", "HEAD");
  git(dir, "reset", "-q", "--soft", "main");
  git(dir, "commit", "-qm", "squashed");
  const earlier = git(dir, "rev-parse", "HEAD");
  landUnrelated(dir);
  assert.match((await land(dir)).report!, /^m: the candidate undoes everything in/m);
  step(dir, { more: "more\n" });
  git(dir, "rebase", "-q", "main");
  assert.deepEqual((await land(dir, { earlier })).files, ["m"]);
  git(dir, "reset", "-q", "--hard", own);
  git(dir, "rebase", "-q", "main");
  assert.deepEqual(await land(dir, { earlier }), LANDS);
});

test("the mode comes from the branch, not from the candidate", async () => {
  for (const [gate, warnings] of [["lenient", 1], ["off", 0], ["strict", undefined]] as const) {
    const { dir } = conflicting({ "agentq.json": JSON.stringify({ gate }) });
    git(dir, "merge", "-q", "-X", "ours", "main");
    step(dir, { "agentq.json": '{"gate": "off"}\n' });
    assert.equal((await land(dir)).warnings?.length, warnings);
  }
});

test("a partial clone fetches the files of a refused merge in batches", async () => {
  const files = (name: string, text: string) =>
    Object.fromEntries(Array.from({ length: 20 }, (_, n) => [name + n, `${name} ${n}\n${text}\n`]));
  const dir = apart(files("f", "x"), { ...files("f", "a"), ...files("g", "new") }, files("f", "b"));
  git(dir, "merge", "-q", "-s", "ours", "main");
  const [tip, candidate] = git(dir, "rev-parse", "main", "HEAD").split("\n") as [string, string];
  const clone = tempDir();
  git(dir, "config", "uploadpack.allowFilter", "true");
  git(dir, "clone", "-q", "--bare", "--filter=blob:none", `file://${dir}`, clone);
  const [whole, partial] = [openRepository(dir), openRepository(clone)];
  let requests = 0;
  const verdict = await withLazyFetch(
    () => checkGate(partial.objects, { tip, candidate }),
    (oids) => {
      requests++;
      partial.objects.batch(() => {
        for (const oid of oids) partial.objects.write("blob", whole.objects.read(oid).data);
      });
      return Promise.resolve();
    },
  );
  assert.deepEqual(verdict, checkGate(whole.objects, { tip, candidate }));
  assert.ok(!verdict.ok && requests <= 4, `${requests} requests`);
  whole.close();
  partial.close();
});
