/** Each project has its own queues, and those of the machine are still found. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { tempDir } from "../../helpers/git.ts";

/** A machine with clones `a` and `b` of two origins. Returns a function that runs a script in one of its folders. */
function machine() {
  const root = tempDir();
  mkdirSync(join(root, "bin"));
  symlinkSync(resolve(process.env.AGENTQ_BIN ?? "dist/agentq"), join(root, "bin", "agentq"));
  writeFileSync(join(root, ".gitconfig"), "[user]\nname = A\nemail = a@example.com\n");
  const env = { HOME: root, W: root, PATH: `${root}/bin:${process.env.PATH}` };
  function sh(folder, script, status = 0) {
    const result = spawnSync("sh", ["-ec", script], {
      cwd: join(root, folder),
      env,
      encoding: "utf8",
    });
    assert.equal(result.status, status, `${script}\n${result.stdout}${result.stderr}`);
    return status === 0 ? result.stdout.trim() : result.stdout + result.stderr;
  }
  sh(
    ".",
    `for p in a b; do
    git init -q -b main seed-$p; git -C seed-$p commit -q --allow-empty -m $p
    git clone -q --bare seed-$p $p.git; git clone -q "$W/$p.git" $p
  done`,
  );
  return sh;
}

test("a project's queue is found from all its clones, and from no other", () => {
  const sh = machine();
  sh(
    "a",
    "agentq queue create q; agentq queue enqueue q one; git worktree add -q ../tree -b topic",
  );
  sh(".", "git clone -q a.git second");
  for (const folder of ["tree", "second"]) assert.equal(sh(folder, "agentq queue size q"), "1");
  assert.match(sh("b", "agentq queue size q", 2), /Looked in store:.* and store:.*--backend/);
  assert.equal(sh("b", "agentq queue create q; agentq queue size q"), "created q\n0");
  sh("b", "agentq queue rm q");
  const [flag] = /--backend 'store:.*?'/.exec(sh(".", "agentq queue size q", 2));
  assert.equal(sh(".", `agentq queue size q ${flag}`), "1");
  const [, create] = /`(agentq queue create .*?)`/.exec(
    sh(".", "agentq queue size new --repo a", 2),
  );
  sh(".", create);
  assert.equal(sh("a", "agentq queue ls"), "new\nq");
});

test("a queue of the machine opens from a clone, and is listed with the project's", () => {
  const sh = machine();
  sh("seed-a", "agentq queue create old; agentq queue enqueue old --id m one");
  assert.match(sh("a", "agentq store check"), /agentq\/store\n/);
  assert.equal(
    sh("a", "agentq queue create old; agentq queue create own"),
    "old already exists\ncreated own",
  );
  assert.match(sh("a", "agentq queue fs read old/size"), /1/);
  sh("a", "agentq queue work old --until-empty --max-attempts 1 -- false", 1);
  assert.equal(sh("a", "agentq queue ls; agentq queue fs ls"), "old\nown\nold/\nown/");
  assert.match(sh("a", "agentq queue failed ls"), /^old\tm\t/);
  assert.match(sh("a", "agentq queue metrics"), /"old".*"failed_count":1.*\n.*"own"/);
  assert.match(sh("a", "agentq queue status --all"), /"old".*"deadLetters":1.*\n.*"own"/);
  sh("a", /`(agentq queue create .*?)`/.exec(sh("a", "agentq queue wait own,old", 2))[1]);
  sh("a", "agentq queue wait own,old");
  assert.equal(sh("a", "agentq queue ls; agentq queue failed ls"), "old\nown");
});

test("a handler finds its worker's queues in any directory", () => {
  const sh = machine();
  sh("a", "agentq queue create in; agentq queue create out; agentq queue enqueue in one");
  sh(
    "a",
    `agentq queue work in --until-empty --max-attempts 1 --fail-on-dead-letters -- \\
    sh -ec 'for d in "$W" "$W/b"; do cd "$d"; agentq queue enqueue out x; done'`,
  );
  assert.equal(sh("a", "agentq queue size out"), "2");
});

test("run refuses a queue of the machine that has served another origin", () => {
  const sh = machine();
  const night = (title) => `echo '${title}' | agentq run night --from - -- touch ${title}`;
  sh(".", "agentq queue create night");
  sh("a", night("first"));
  sh("a", "agentq queue enqueue night 'For a'");
  const refusal = sh("b", night("second"), 64);
  assert.equal(sh("b", "echo x | agentq run night --from - --dry-run", 64), refusal);
  assert.match(refusal, /serves .*a\.git/);
  sh("b", /`(agentq queue create .*?)`/.exec(refusal)[1]);
  sh("b", night("second"));
  sh("a", "agentq run night --until-empty -- touch third");
  assert.equal(sh("a.git", "git ls-tree --name-only main"), "first\nthird");
  assert.equal(sh("b.git", "git ls-tree --name-only main"), "second");
});

test("a job's clone finds its project's queues, and the command in status works", () => {
  const sh = machine();
  sh("a", "agentq queue create notes");
  sh(
    "a",
    `echo Fail | agentq run night --from - --max-attempts 1 -- sh -c 'agentq queue enqueue notes x; exit 1'`,
    1,
  );
  assert.equal(sh("a", "agentq queue size notes"), "1");
  for (const [folder, flags] of [["a", ""], ["b", "--repo ../a"]]) {
    const status = sh(folder, `agentq status --json ${flags} || true`);
    const [command] = /agentq run [^"`]*--status[^"`]*/.exec(status);
    assert.equal(command.includes("--backend"), flags !== "");
    assert.match(sh(folder, command), /Fail/);
  }
});

test("a checkout's settings are demanded of its own origin only", () => {
  const sh = machine();
  sh("a", `echo '{"verify": ["true"]}' > agentq.json`);
  const night = (remote) => `echo Add | agentq run night --from - --remote ${remote} -- touch new`;
  sh(".", "ln -s a.git alias.git");
  assert.match(sh("a", night("$W/alias.git"), 64), /lacks the agentq.json/);
  sh("a", night("$W/b.git"));
  assert.equal(sh("b.git", "git ls-tree --name-only main"), "new");
});
