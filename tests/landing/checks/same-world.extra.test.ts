/** A check sees the same target branch on every machine, and changes nothing in the lander's clone. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { project } from "./project.ts";
import { numbersIn, openRunner } from "./setting.ts";

const LOOK = "git rev-parse origin/main origin main; git diff --name-only origin/main...HEAD; " +
  "git describe --abbrev=0; git tag; git status --porcelain; git log -p >/dev/null && " +
  "git log --oneline aside | wc -l";

for (const transport of ["file", "http"]) {
  for (const kind of ["full", "shallow", "no"]) {
    test(`a check sees its base and the origin's tags, with ${kind} clone over ${transport}`, async () => {
      const { machine, base, candidate, seed } = project();
      git(machine.origin, "config", "uploadpack.allowFilter", "true");
      const server = transport === "http" ? await serveGit(dirname(machine.origin)) : null;
      const origin = server ? `${server.url}/origin.git` : machine.origin;
      const clone = kind === "no" ? null : join(tempDir(), "clone");
      const depth = kind === "shallow" ? ["--depth=1"] : [];
      if (clone) {
        git("/", "clone", "-q", ...depth, `file://${machine.origin}`, clone);
        git(clone, "remote", "set-url", "origin", origin);
        git(clone, "tag", "only-here");
        git(clone, "tag", "v1.0");
      }
      // The shallow clone must lack some history, or it would serve as a full one.
      if (kind === "shallow") write(clone, ".git/shallow", `${base}\n`);
      git(seed, "tag", "-a", "-m", "release", "v1.0", base);
      git(seed, "tag", "aside", candidate());
      git(seed, "push", "-q", "--tags", machine.origin);
      try {
        const { request, run } = await openRunner({ ...machine, origin, clone });
        const ahead = await request(base, [candidate(), candidate()], ":");
        const onto = ahead.subject.commit;
        const { outcome } = await run(await request(onto, [candidate(), candidate()], LOOK));
        const local = kind === "full" ? ["only-here"] : [];
        const expected = [
          `${onto} [agentq: 3 times]`,
          "f3",
          "f4",
          "v1.0",
          "aside",
          ...local,
          "v1.0",
          "2",
        ];
        assert.equal(outcome.report, expected.join("\n"));
        if (clone) assert.equal(git(clone, "rev-parse", "origin/main"), base);
      } finally {
        await server?.close();
      }
    });
  }
}

test("concurrent runs have their own worktree and their own origin/main", async () => {
  const { machine, base, candidate, marks } = project();
  const { request, start, finish } = await openRunner({ ...machine, jobs: 2, detach: true });
  const command = (n) =>
    `echo 1 >${marks}/${n}; until test -e ${marks}/go; do sleep 0.02; done; ` +
    "git rev-parse origin/main HEAD";
  const first = await request(base, [candidate()], command(0));
  const second = await request(first.subject.commit, [candidate()], command(1));
  const ids = [await start(first), await start(second)];
  await Promise.all([0, 1].map((n) => numbersIn(`${marks}/${n}`)));
  // The runs' commits have no ref in the clone.
  git(machine.clone, "gc", "-q", "--prune=now");
  write(marks, "go", "");
  for (const [n, { base, subject }] of [first, second].entries()) {
    assert.equal((await finish(ids[n])).outcome.report, `${base}\n${subject.commit}`);
  }
});

test("what a check does with git stays out of the clone and of the next run", async () => {
  const { machine, base, candidate } = project();
  const { request, run } = await openRunner(machine);
  const state = () => [
    git(machine.clone, "for-each-ref"),
    readFileSync(join(machine.clone, ".git/config"), "utf8"),
  ];
  const before = state();
  const command = "git tag made && git config core.hooksPath x && echo 1 >new && git add new && " +
    "git -c user.name=n -c user.email=e@x commit -qm new && git fetch -q && git gc -q --prune=now";
  for (let i = 0; i < 2; i++) {
    const { outcome } = await run(await request(base, [candidate()], command));
    assert.equal(outcome.failed, null, outcome.report);
  }
  assert.deepEqual(state(), before);
  git(machine.clone, "fsck");
});

test("a tag that the origin cannot send is left out, with a warning", async () => {
  const { machine, base, candidate } = project();
  git(machine.origin, "tag", "good", candidate());
  const head = candidate();
  write(machine.origin, "refs/tags/broken", `${"1".repeat(40)}\n`);
  const warnings = [];
  const { request, run } = await openRunner({
    ...machine,
    onWarning: (text) => warnings.push(text),
  });
  assert.equal((await run(await request(base, [head], "git tag"))).outcome.report, "good");
  assert.match(warnings.join(), /refs\/tags\/broken/);
});
