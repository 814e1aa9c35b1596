/** Origins that are moved, deleted or replaced while in use. A push never spans two directories. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { isAgentqError } from "../../../src/errors.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { createLock } from "../../../src/git/transport/file/ref-lock.ts";
import { makeBelow } from "../../../src/platform/fs/make-below.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import type { ObjectReader, Origin } from "../../../src/git/types.ts";
import { commit, git, makeRepo, tempDir, write } from "../../helpers/git.ts";
import { lighten } from "./fixtures.ts";

interface Setup {
  readonly bare: string;
  readonly away: string;
  readonly backup: string;
  readonly work: string;
  readonly first: string;
  readonly second: string;
  readonly origin: Origin;
}

// No test changes the clone, so all share it. Each test gets its own copy of the origin.
const work = makeRepo();
const template = tempDir();
commit(work, "zero", { "a.txt": "a\n" });
git(template, "clone", "-q", "--bare", work, "o.git");
lighten(join(template, "o.git"));
cpSync(join(template, "o.git"), join(template, "backup"), { recursive: true });
const first = commit(work, "first", { "b.txt": "b\n" });
git(work, "push", "-q", join(template, "o.git"), "main");
const second = commit(work, "second", { "c/d.txt": "d\n", "c/e.txt": "e\n" });

/** An origin, a backup from before its last commit, and a clone that is one commit ahead of it. */
async function setup(): Promise<Setup> {
  const directory = tempDir();
  cpSync(template, directory, { recursive: true });
  const bare = join(directory, "o.git");
  const [away, backup] = [join(directory, "away"), join(directory, "backup")];
  return { bare, away, backup, work, first, second, origin: await openOrigin(bare) };
}

/** Ways to displace an origin, as shell commands so that hooks can run them too. */
const MOVES = {
  "moved away": ({ bare, away }: Setup) => `mv '${bare}' '${away}'`,
  "deleted": ({ bare }: Setup) => `rm -rf '${bare}'`,
  "replaced": ({ bare, away, backup }: Setup) =>
    `mv '${bare}' '${away}' && cp -a '${backup}' '${bare}'`,
  "replaced by an empty directory": ({ bare, away }: Setup) =>
    `mv '${bare}' '${away}' && mkdir '${bare}'`,
  "robbed of its objects": ({ bare, away }: Setup) =>
    `mkdir '${away}' && mv '${bare}/objects' '${away}'`,
  "given other refs": ({ bare, backup, away }: Setup) =>
    `mkdir '${away}' && mv '${bare}/refs' '${away}' && cp -a '${backup}/refs' '${bare}/refs'`,
} as const;

const shell = (script: string) =>
  assert.equal(spawnSync("/bin/sh", ["-c", script]).status, 0, script);

const files = (directory: string) =>
  all(directory).filter((name) => lstatSync(join(directory, name)).isDirectory() === false);

const all = (directory: string) =>
  existsSync(directory) ? readdirSync(directory, { recursive: true }).map(String).sort() : [];

const isDisplaced = (error: unknown) => {
  assert.ok(isAgentqError(error, "origin-unreachable"), String(error));
  assert.ok(error.retryable);
  assert.doesNotMatch(error.message + error.hint + JSON.stringify(error.details), /\/proc\//);
  return true;
};

/** Selects the files that a push creates, as opposed to the tests' hooks and settings. */
const leftovers = (names: readonly string[]) =>
  names.filter((name) => /\.lock$|\.keep$|tmp_|agentq|weave/.test(name));

/** Asserts that the push left no trace in the old or the new location. */
function checkNothing(
  { bare, away, backup }: Setup,
  move: keyof typeof MOVES,
): void {
  if (move === "moved away" || move === "deleted") assert.equal(existsSync(bare), false);
  if (move === "replaced by an empty directory") assert.deepEqual(all(bare), []);
  if (move === "replaced") assert.deepEqual(all(bare), all(backup));
  assert.deepEqual(leftovers([...files(bare), ...files(away)]), []);
}

const updates = ({ first, second }: Setup) => [
  { ref: "refs/weave/main/queue", old: null, new: second },
  { ref: "refs/heads/main", old: first, new: second },
];

/** Wraps `objects` to call `work` before the `nth` read. */
function interrupted(objects: ObjectReader, nth: number, work: () => void): ObjectReader {
  let reads = 0;
  const step = () => {
    if (++reads === nth) work();
  };
  return {
    read: (oid) => (step(), objects.read(oid)),
    stat: (oid) => (step(), objects.stat(oid)),
    has: (oid) => (step(), objects.has(oid)),
  };
}

for (const move of Object.keys(MOVES) as (keyof typeof MOVES)[]) {
  test(`a push fails cleanly if the origin is ${move} during any object read`, async () => {
    // How often a push reads differs with the ids of its objects.
    for (let nth = 1;; nth++) {
      const at = await setup();
      let moved = false;
      const reader = interrupted(openRepository(at.work).objects, nth, () => {
        shell(MOVES[move](at));
        moved = true;
      });
      const pushed = await at.origin.push(updates(at), reader).catch((error) => error);
      if (!moved) {
        assert.deepEqual(pushed, { status: "won" });
        assert.ok(nth > 5, String(nth));
        break;
      }
      isDisplaced(pushed);
      checkNothing(at, move);
    }
  });

  test(`a push fails cleanly if the origin is ${move} while it waits for \`ready\``, async () => {
    for (const guarded of [false, true]) {
      const at = await setup();
      if (guarded) hook(at, "pre-receive", "exit 1");
      const ready = () => Promise.resolve(shell(MOVES[move](at)));
      const { objects } = openRepository(at.work);
      await assert.rejects(at.origin.push(updates(at), objects, { ready }), isDisplaced);
      checkNothing(at, move);
    }
  });

  for (const name of ["pre-receive", "update", "reference-transaction"]) {
    test(`a push fails cleanly if the origin is ${move} by its ${name} hook`, async () => {
      for (const status of [0, 1]) {
        const at = await setup();
        hook(at, name, `${MOVES[move](at)}; exit ${status}`);
        const { objects } = openRepository(at.work);
        await assert.rejects(at.origin.push(updates(at), objects), isDisplaced);
        // Like git, it moves packs out of quarantine before `update` and `prepared`. No ref moves.
        checkNothing(at, move);
        if (move !== "moved away") continue;
        // After it is moved back, the same Origin object can push to it.
        renameSync(at.away, at.bare);
        rmSync(join(at.bare, "hooks", name));
        assert.equal((await at.origin.push(updates(at), objects)).status, "won");
        assert.equal(git(at.bare, "rev-parse", "main", "refs/weave/main/queue").trim().length, 81);
        assert.equal(git(at.bare, "fsck", "--full", "--strict"), "");
      }
    });
  }

  test(`a push fails cleanly if the origin is ${move} while it waits for a lock`, async () => {
    const at = await setup();
    write(at.bare, "refs/heads/main.lock", "");
    const { objects } = openRepository(at.work);
    const pushed = at.origin.push(updates(at), objects);
    await new Promise((resolve) => setTimeout(resolve, 30));
    rmSync(join(at.bare, "refs/heads/main.lock"));
    shell(MOVES[move](at));
    // The replacement refs have different values.
    if (move === "given other refs") assert.equal((await pushed).status, "lost");
    else await assert.rejects(pushed, isDisplaced);
    checkNothing(at, move);
  });
}

function hook({ bare }: Setup, name: string, script: string): void {
  write(bare, `hooks/${name}`, `#!/bin/sh\n[ "$1" = aborted ] && exit 0\n${script}\n`);
  chmodSync(join(bare, "hooks", name), 0o755);
}

test("moving the origin during the ref update gives an unknown outcome, and the update is kept", async () => {
  const at = await setup();
  const { bare, away, work, second, origin } = at;
  // Reflogs are written after the last look and before the first ref moves. As named pipes, the first tells
  // that the push has come so far, and the second keeps it there until the origin is moved.
  const [reached, held] = updates(at).map(({ ref }) => `logs/${ref}`) as [string, string];
  for (const log of [reached, held]) {
    mkdirSync(dirname(join(bare, log)), { recursive: true });
    shell(`mkfifo '${bare}/${log}'`);
  }
  const reader = spawn("/bin/sh", [
    "-c",
    `cat '${bare}/${reached}' && rm '${bare}/${reached}' &&
     mv '${bare}' '${away}' && cat '${away}/${held}'`,
  ], { stdio: "ignore" });
  const ended = new Promise((resolve) => reader.once("exit", resolve));
  const outcome = await origin.push(updates(at), openRepository(work).objects);
  await ended;
  assert.equal(outcome.status, "unknown");
  isDisplaced((outcome as { cause?: unknown }).cause);
  assert.equal(existsSync(bare), false);
  await assert.rejects(origin.refs(["refs/"]), isDisplaced);
  renameSync(away, bare);
  assert.equal((await origin.refs(["refs/"])).refs.get("refs/weave/main/queue"), second);
  assert.deepEqual(leftovers(files(bare)), ["refs/weave/main/queue"]);
});

test("a missing origin is reported as unreachable, not as empty or lacking an object", async () => {
  for (const move of Object.keys(MOVES) as (keyof typeof MOVES)[]) {
    const at = await setup();
    shell(MOVES[move](at));
    if (move === "replaced" || move === "given other refs") continue;
    await assert.rejects(at.origin.refs(["refs/"]), isDisplaced);
    assert.throws(() => at.origin.objects()!.read("1".repeat(40)), isDisplaced);
    await assert.rejects(at.origin.readCommits(["1".repeat(40)]), isDisplaced);
    await assert.rejects(at.origin.push(updates(at), openRepository(at.work).objects), isDisplaced);
    checkNothing(at, move);
  }
});

test("an origin replaced between two calls is read again and is sent the objects it lacks", async () => {
  const at = await setup();
  const { bare, work, first, second, origin } = at;
  const before = await origin.refs(["refs/"]);
  assert.equal(before.refs.get("refs/heads/main"), first);
  assert.ok(origin.objects()!.has(first));
  shell(MOVES.replaced(at));
  const now = await origin.refs(["refs/"]);
  assert.notEqual(now.refs.get("refs/heads/main"), first);
  assert.equal(origin.objects()!.has(first), false);
  const queue = { ref: "refs/weave/main/queue", old: null, new: second };
  // `remoteHas` still describes the replaced origin.
  const pushed = await origin.push([queue], openRepository(work).objects, { remoteHas: [first] });
  assert.equal(pushed.status, "won");
  assert.equal(git(bare, "fsck", "--full", "--strict"), "");
  assert.equal(git(bare, "rev-parse", "refs/weave/main/queue"), second);
});

test("retargeting a symlink to the origin works between calls and fails a push in progress", async () => {
  const at = await setup();
  const { bare, backup, work, first } = at;
  const link = `${bare}.link`;
  symlinkSync(bare, link);
  const origin = await openOrigin(link);
  const turn = (to: string) => shell(`ln -sfn '${to}' '${link}'`);
  const { objects } = openRepository(work);
  const turning = () => Promise.resolve(turn(backup));
  await assert.rejects(origin.push(updates(at), objects, { ready: turning }), isDisplaced);
  const now = await origin.refs(["refs/"]);
  assert.equal(now.refs.get("refs/heads/main"), git(backup, "rev-parse", "main"));
  turn(bare);
  assert.equal((await origin.push(updates(at), objects)).status, "won");
  assert.equal(git(bare, "rev-parse", "main^"), first);
  assert.deepEqual(leftovers(files(backup)), []);
});

test("makeBelow() creates directories under the base, but never the base or its parents", () => {
  const base = tempDir();
  assert.deepEqual(makeBelow(base, base), []);
  assert.deepEqual(makeBelow(base, `${base}/a/b`), [`${base}/a`, `${base}/a/b`]);
  assert.deepEqual(makeBelow(base, `${base}/a/b/c`), [`${base}/a/b/c`]);
  assert.deepEqual(makeBelow(base, `${base}/a/b/c`), []);
  const gone = `${base}/gone/base`;
  for (const path of [`${gone}/a`, `${gone}/a/b/c`]) {
    assert.throws(
      () => makeBelow(gone, path),
      (error) => (error as { code?: string }).code === "ENOENT",
    );
    assert.throws(
      () => createLock(`${path}/x.lock`, "{}", { base: gone }),
      (error) => isAgentqError(error, "io-error"),
    );
  }
  assert.deepEqual(all(base), ["a", "a/b", "a/b/c"]);
});

test("writing to a clone that was moved away fails and does not recreate its directory", async () => {
  const { updateRef } = await import("../../../src/git/refs/ref-update.ts");
  const work = makeRepo();
  const first = commit(work, "first", { "a.txt": "a\n" });
  const repository = openRepository(work);
  assert.equal(repository.config.get("nothing"), null);
  renameSync(work, `${work}.away`);
  assert.throws(() => updateRef(repository, { ref: "refs/remotes/o/x", new: first }));
  assert.throws(() => updateRef(repository, { ref: "HEAD", new: first, noDeref: true }));
  assert.throws(() => repository.objects.write("blob", new Uint8Array([1])));
  assert.throws(() =>
    repository.objects.batch(() => {
      repository.objects.write("blob", new Uint8Array([2]));
      repository.objects.write("blob", new Uint8Array([3]));
    })
  );
  assert.equal(existsSync(work), false);
});
