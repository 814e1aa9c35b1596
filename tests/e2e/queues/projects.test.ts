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
  const [flag] = /--backend 'store:.*?'/.exec(sh("b", "agentq queue size q", 2));
  assert.equal(sh("b", `agentq queue size q ${flag}`), "1");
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

test("cron and a clone share a queue, whichever has created it", () => {
  const sh = machine();
  for (const [queue, creator] of [["clone", "a"], ["cron", "."]]) {
    for (const folder of [creator, "a"]) sh(folder, `agentq queue create ${queue}`);
    for (const folder of ["a", "."]) sh(folder, `agentq queue enqueue ${queue} x`);
    assert.equal(sh("a", `agentq queue size ${queue}`), "2");
  }
  assert.match(
    sh(".", "agentq queue wait clone --timeout 0 2>&1 || echo waits"),
    /2 pending[^]*waits/,
  );
  assert.match(sh(".", "agentq queue metrics"), /"clone","pending":2.*\n.*"cron","pending":2/);
});

test("cron must choose among projects whose queues have one name", () => {
  const sh = machine();
  for (const folder of ["a", "b"]) sh(folder, "agentq queue create q; agentq queue create t/sub");
  sh("b", "agentq queue create only");
  for (const command of ["enqueue q x", "wait q", "metrics q", "size t"]) {
    assert.match(sh(".", `agentq queue ${command}`, 64), /several projects have a queue/);
  }
  assert.match(
    sh(".", "agentq queue ls 2>&1"),
    /"q" is left out.*\n.*"t\/sub" is left out.*\nonly$/,
  );
  sh(".", "agentq queue enqueue q x --repo a; agentq queue enqueue q x --remote a.git");
  const flags = sh(".", "agentq queue size q", 64).match(/--backend 'store:.*?'/g);
  assert.deepEqual(flags.map((flag) => sh(".", `agentq queue size q ${flag}`)).sort(), ["0", "2"]);

  sh("b", "agentq queue create spent");
  for (const verb of ["clear", "rm"]) {
    const hint = /in its clone, or add (.*)\./.exec(sh(".", `agentq queue ${verb} spent`, 2))[1];
    sh(".", `agentq queue ${verb} spent ${hint}`);
  }
  assert.doesNotMatch(sh("b", "agentq queue ls"), /spent/);
  // It may be meant for another project, or for a worker of its own.
  assert.equal(sh(".", "agentq queue create only"), "created only");
  const question = sh(".", "agentq queue enqueue only x", 64);
  assert.match(question, /this machine and a project each have a queue/);
  sh(".", `agentq queue enqueue only x ${/--backend 'store:.*?'/.exec(question)}`);
  assert.equal(sh("b", "agentq queue size only"), "0");
});

const answer = (question, which) => new RegExp(`${which} project, .*?: (.*)`).exec(question)[1];

for (const creator of ["a", "."]) {
  test(`a cancelled job stays out after the URL is respelled, in a queue made in ${creator}`, () => {
    const sh = machine();
    const night = `printf 'Add\\nDrop\\n' | agentq run night --from - -- sh -c 'touch $(head -1)'`;
    sh(creator, "agentq queue create night");
    sh("a", `${night.replace("--from", "--max-runs 1 --from")} || true`);
    const { id } = JSON.parse(sh("a", "agentq queue peek night"));
    sh("a", `agentq queue cancel night ${id}; git worktree add -q ../tree -b topic`);
    sh("a", `ln -s a.git ../new.git; git remote set-url origin "$W/new.git"`);
    const question = sh("tree", night, 64);
    assert.match(question, /belongs to .*a\.git, but .* now .*new\.git/);
    sh("tree", answer(question, "The same"));
    sh(".", "git clone -q new.git fresh");
    for (const folder of ["a", "fresh"]) assert.match(sh(folder, night, 1), /cancelled/);
    assert.equal(sh("a.git", "git ls-tree --name-only main"), "Add");
  });
}

test("a reverted job is sent back by its title, after the origin has moved", () => {
  const sh = machine();
  sh("a", "agentq queue create q; agentq queue enqueue q --id a 'Add a header'");
  sh("a", "agentq run q --until-empty -- touch header; agentq revert --key a");
  sh("a", "agentq queue enqueue q --id b --delay 999 Later");
  sh("a", `mv ../a.git ../new.git; git remote set-url origin "$W/new.git"`);
  sh("a", answer(sh("a", "agentq run q --status", 64), "The same"));
  assert.equal(sh("a", "agentq queue failed retry q header"), "a");
  sh("a", "agentq queue cancel q b; agentq run q --until-empty -- touch again");
  assert.equal(sh("new.git", "git ls-tree --name-only main"), "again");
});

test("a copied clone that serves another project takes none of the first one's jobs", () => {
  const sh = machine();
  sh("a", "agentq queue create q; agentq queue enqueue q one; agentq queue create unused");
  sh(".", `cp -R a copy; git -C copy remote set-url origin "$W/b.git"`);
  assert.equal(sh("copy", "agentq queue create unused"), "created unused");
  sh("copy", answer(sh("copy", "agentq queue work q --until-empty -- true", 64), "Another"));
  assert.deepEqual(["copy", "b", "a"].map((at) => sh(at, "agentq queue size q")), ["0", "0", "1"]);
});

test("commands that only read record nothing in the clone", () => {
  const sh = machine();
  sh(".", "agentq queue create q --remote a.git");
  const files = () => sh(".", "find a .local | sort");
  const before = files();
  sh("a", "for c in ls size status peek messages metrics wait; do agentq queue $c q; done");
  sh("a", "agentq run q --status");
  assert.equal(files(), before);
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

test("a retry takes words of one job's title, and no part of an id", () => {
  const sh = machine();
  sh(
    "a",
    `agentq queue create q
    agentq queue enqueue q --id issue-12 'Add the Header'; agentq queue enqueue q --id issue-13 'Add a footer'
    agentq run q --until-empty --max-attempts 1 -- false || true
    agentq queue enqueue q --id plain 'Add a logo'
    agentq queue work q --until-empty --max-attempts 1 -- false || true`,
  );
  const retry = (words, status = 0) => sh("a", `agentq queue failed retry q ${words}`, status);
  assert.match(retry("add", 64), /issue-12 "Add the Header", issue-13 "Add a footer"/);
  for (const words of ["issue-1", "''", "issue-12 typo", "logo", "head"]) {
    assert.match(retry(words, 2), /no dead letter/);
  }
  assert.equal(sh("a", "agentq queue size q"), "0");
  assert.equal(retry("the header --note Again"), "issue-12");
  assert.match(sh("a", "agentq queue peek q"), /Header.*Again/);
  retry("add", 64);
  assert.match(retry("issue-1", 2), /no dead letter "issue-1"/);
  assert.equal(sh("a", "agentq queue size q"), "1");
});
