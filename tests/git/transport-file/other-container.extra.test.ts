/** Pushes of processes in other containers, killed and stopped while they hold the origin's locks. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { isAgentqError } from "../../../src/errors.ts";
import { leftLocks } from "../../../src/git/transport/file/left-locks.ts";
import { breakStaleLock, newLockText, readLock } from "../../../src/git/transport/file/ref-lock.ts";
import { prepareRefs } from "../../../src/git/transport/file/ref-transaction.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { processIdentity } from "../../../src/platform/process/host.ts";
import { type Life, showLife } from "../../../src/platform/process/liveness.ts";
import { contained, scriptRun, speak } from "../../helpers/containers.ts";
import { commit, git, makeRepo, tempDir, write } from "../../helpers/git.ts";

const script = fileURLToPath(new URL("./push-child.ts", import.meta.url));
const MAIN = "refs/heads/main";
const LOCK = `${MAIN}.lock`;

async function setup() {
  const work = makeRepo();
  const first = commit(work, "first", { "a.txt": "a\n" });
  const bare = tempDir();
  git(bare, "clone", "-q", "--bare", work, ".");
  const second = commit(work, "second", { "b.txt": "b\n" });
  const origin = await openOrigin(bare);
  const { objects } = openRepository(work);
  const push = (ref: string, old: string | null, oid: string) =>
    origin.push([{ ref, old, new: oid }], objects, {});
  return { work, bare, first, second, push };
}

const named = (bare: string, pattern: RegExp) =>
  fs.readdirSync(bare, { recursive: true }).map(String).filter((name) => pattern.test(name)).sort();
const LEFT = /\.lock$|agentq|\.keep$|tmp_/;

function hook(bare: string, name: string, script: string): void {
  write(bare, `hooks/${name}`, `#!/bin/sh\n${script}`);
  fs.chmodSync(join(bare, "hooks", name), 0o755);
}

/** A hook script that runs `what` for the first push only, while `$PPID` holds the locks. */
const once = (what: string) => `[ "$1" = prepared ] && [ ! -e once ] || exit 0\n: >once\n${what}\n`;

/** A push by a process in another container, whose first process stays on after it. */
function pushElsewhere(bare: string, work: string, update: string) {
  const pusher = scriptRun(script, bare, work, update).map((word) => `'${word}'`).join(" ");
  return speak(contained("sh", "-c", `${pusher}; echo over; read -r _`));
}

async function killedElsewhere(bare: string, work: string, update: string, then = "") {
  hook(bare, "reference-transaction", once(`kill -KILL $PPID; ${then}`));
  const container = pushElsewhere(bare, work, update);
  assert.equal(await container.line(), "over");
  fs.rmSync(join(bare, "hooks/reference-transaction"));
  return container;
}

test("the next push succeeds and cleans up after a lock holder is killed in another container", async () => {
  const { work, bare, first, second, push } = await setup();
  const container = await killedElsewhere(
    bare,
    work,
    `${MAIN}=${first}:${second}`,
    // A process that the hook leaves running must not keep agentq's locks alive.
    "sleep 60 </dev/null >/dev/null 2>&1 & echo $! >orphan; exit 0",
  );
  const state = readLock(join(bare, LOCK));
  assert.ok(typeof state === "object" && state.life !== undefined, JSON.stringify(state));
  assert.notEqual(state.pidNamespace, processIdentity().pidNamespace);
  assert.ok(named(bare, /\.keep$/).length > 0, "killed before its pack was let go");
  assert.deepEqual(await leftLocks(bare, [MAIN]), [], "a doctor has nothing to say: it heals");
  assert.deepEqual(await push(MAIN, first, second), { status: "won" });
  assert.deepEqual(named(bare, LEFT), []);
  git(bare, "fsck", "--full", "--strict");
  container.child.stdin!.end("\n");
  await container.ended;
});

test("a push to another ref removes the locks and liveness file of a dead pusher", async () => {
  const { work, bare, first, second, push } = await setup();
  const container = await killedElsewhere(bare, work, `${MAIN}=${first}:${second}`);
  assert.equal(named(bare, /^agentq-life-/).length, 1);
  // Git tolerates the liveness file and the locks that refer to it.
  git(bare, "fsck", "--full", "--strict");
  git(bare, "gc", "-q");
  const mirror = tempDir();
  git(mirror, "clone", "-q", "--mirror", "--no-local", bare, ".");
  git(tempDir(), "clone", "-q", "--mirror", bare, ".");
  assert.equal(named(bare, /^agentq-life-/).length, 1);
  assert.deepEqual(await push("refs/heads/other", null, first), { status: "won" });
  assert.deepEqual(named(bare, LEFT).filter((name) => !name.endsWith(".agentq.lock")), []);
  container.child.stdin!.end("\n");
  await container.ended;
});

test("a stopped pusher in another container keeps its locks and finishes when resumed", async () => {
  const { work, bare, first, second } = await setup();
  hook(bare, "reference-transaction", once("kill -STOP $PPID; : >stopped; sleep 0.1"));
  const container = pushElsewhere(bare, work, `${MAIN}=${first}:${second}`);
  while (!fs.existsSync(join(bare, "stopped"))) await new Promise((done) => setTimeout(done, 5));
  const host = { commonDir: bare, sharedMode: 0, logs: () => false, identity: () => "a <a@b>" };
  const updates = [{ ref: MAIN, old: first, new: first }];
  await assert.rejects(prepareRefs(host, updates, { lockTimeoutMs: 300 }), (error) => {
    assert.ok(isAgentqError(error, "ref-locked"));
    assert.match(error.message, /agentq process \d+ on ".*" holds it/);
    assert.match(error.hint!, /Wait for that process/);
    return true;
  });
  assert.equal(breakStaleLock(join(bare, LOCK), { lives: bare, life: null }), false);
  const { pid } = container.child;
  const children = (of: number) =>
    fs.readFileSync(`/proc/${of}/task/${of}/children`, "utf8").split(" ").filter(Boolean);
  const [shell] = children(pid!);
  const [pusher] = children(Number(shell));
  process.kill(Number(pusher), "SIGCONT");
  assert.equal(await container.line(), "won");
  container.child.stdin!.end("\n");
  await container.ended;
  assert.equal(git(bare, "rev-parse", MAIN), second);
  assert.deepEqual(named(bare, LEFT), []);
});

/** The lock of somebody in another pid namespace. */
function foreignLock(bare: string, change: object, life: Life | null = null, path = LOCK): string {
  const owner = { ...JSON.parse(newLockText(life).text), pidNamespace: "pid:[1]", ...change };
  fs.symlinkSync(JSON.stringify(owner), join(bare, path));
  life?.note([path]);
  return owner.nonce;
}

test("a lock is kept unless its owner is proven dead, and the hint says where the owner may be", async () => {
  const { bare, first } = await setup();
  const host = { commonDir: bare, sharedMode: 0, logs: () => false, identity: () => "a <a@b>" };
  const updates = [{ ref: MAIN, old: first, new: first }];
  const dead = showLife(bare, (mode) => mode)!;
  dead.abandon();
  const [id, dev, ino] = dead.mark.split(":");
  const here = /in another container of this machine.*Do not remove the lock while it is running/;
  const elsewhere = /on another machine, or on this one before/;
  for (
    const [change, advice] of [
      [{}, here], // An older agentq's, with no sign.
      [{ life: `${id}:${dev}:1` }, here],
      [{ life: `0123456789abcdef:${dev}:${ino}` }, here],
      [{ life: dead.mark, bootId: "elsewhere" }, elsewhere],
      [{ life: undefined, bootId: null }, elsewhere],
      [{ life: "../../etc:1:1" }, /no process is using that repository/], // No lock of ours.
    ] as const
  ) {
    foreignLock(bare, change);
    await assert.rejects(prepareRefs(host, updates, { lockTimeoutMs: 0 }), (error) => {
      assert.ok(isAgentqError(error, "ref-locked"), String(error));
      assert.match(error.hint!, advice);
      assert.match(error.message, /main\.lock/);
      return true;
    }, JSON.stringify(change));
    fs.unlinkSync(join(bare, LOCK));
  }
  foreignLock(bare, { life: dead.mark });
  const prepared = await prepareRefs(host, updates, { lockTimeoutMs: 0 });
  assert.equal(prepared.status, "prepared");
  if (prepared.status === "prepared") prepared.release();
});

test("a process that died while breaking a stale lock has its own lock broken", async () => {
  const { bare, first, second, push } = await setup();
  const owner = showLife(bare, (mode) => mode)!;
  const nonce = foreignLock(bare, {}, owner);
  const breaker = showLife(bare, (mode) => mode)!;
  foreignLock(bare, {}, breaker, `refs/heads/.agentq-break-${nonce}.lock`);
  owner.abandon();
  assert.equal(breakStaleLock(join(bare, LOCK), { lives: bare, life: null }), false);
  breaker.abandon();
  assert.deepEqual(await push(MAIN, first, second), { status: "won" });
  assert.deepEqual(named(bare, LEFT), []);
});

test("paths listed in a liveness file can remove only that process's locks inside the origin", async () => {
  const { bare, first, second, push } = await setup();
  const outside = join(tempDir(), "outside.lock");
  const life = showLife(bare, (mode) => mode)!;
  const other = showLife(bare, (mode) => mode)!;
  const text = (of: Life) =>
    JSON.stringify({ ...JSON.parse(newLockText(of).text), pidNamespace: "pid:[1]" });
  fs.symlinkSync(text(life), outside);
  fs.symlinkSync(text(other), join(bare, "refs/heads/other.lock"));
  fs.writeFileSync(join(bare, "config.txt"), text(life));
  life.note([`../${outside}`, outside, "../".repeat(9) + outside, "refs/heads/other.lock"]);
  life.note(["config.txt", "", "HEAD", "refs/heads"]);
  life.abandon();
  assert.deepEqual(await push(MAIN, first, second), { status: "won" });
  assert.ok(fs.lstatSync(outside).isSymbolicLink());
  assert.ok(fs.existsSync(join(bare, "config.txt")));
  assert.deepEqual(named(bare, /agentq|\.lock$/), [
    `agentq-life-${other.mark.split(":")[0]}`,
    "refs/heads/other.lock",
  ]);
  other.end();
});

test("a liveness file is kept while a lock that refers to it cannot be removed", async () => {
  const { bare, first, second, push } = await setup();
  const owner = showLife(bare, (mode) => mode)!;
  const nonce = foreignLock(bare, {}, owner, "refs/heads/busy.lock");
  owner.abandon();
  const breaker = showLife(bare, (mode) => mode)!;
  foreignLock(bare, {}, breaker, `refs/heads/.agentq-break-${nonce}.lock`);
  assert.deepEqual(await push(MAIN, first, second), { status: "won" });
  assert.equal(named(bare, /^agentq-life-/).length, 2);
  breaker.abandon();
  assert.deepEqual(await push(MAIN, second, first), { status: "won" });
  assert.deepEqual(named(bare, LEFT), []);
});

test("with core.sharedRepository=group, the liveness file has mode 0660 despite the umask", async () => {
  const { bare, work, first, second } = await setup();
  git(bare, "config", "core.sharedRepository", "group");
  const before = process.umask(0o077);
  const container = await killedElsewhere(bare, work, `${MAIN}=${first}:${second}`);
  process.umask(before);
  const [sign] = named(bare, /^agentq-life-/);
  assert.equal(fs.statSync(join(bare, sign!)).mode & 0o777, 0o660);
  container.child.stdin!.end("\n");
  await container.ended;
});
