/** A broken clone or state directory fails its own check, and doctor still runs the others. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { contained } from "../../helpers/containers.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { type Agent, agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { checkoutOf } from "../harness/checkout.ts";
import { doctor, named } from "../harness/doctor.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";

/** The error that submit reports. */
async function submitError(agent: Agent): Promise<{ message: string; hint: string }> {
  return (await run(agent, ["submit", "--no-wait", "--json"])).json.error;
}

scenario(
  "doctor fails an unsupported clone but still checks the origin in its config",
  async () => {
    const origin = makeOrigin();
    const a = makeAgent(origin);
    const dir = tempDir();
    git(dir, "init", "-q");
    const set = (key: string, value: string) =>
      git("/", "config", "-f", `${dir}/.git/config`, key, value);
    set("extensions.objectFormat", "sha512");
    set("agentq.remote", "there");
    const at = { cwd: dir };
    const unnamed = await doctor(a, [], at);
    assert.equal(unnamed.of("clone").status, "fail");
    assert.match(unnamed.of("clone").message, /objectformat=sha512/);
    assert.match(unnamed.of("origin").message, /no remote "there"/);
    set("remote.there.url", origin.url);
    const found = await doctor(a, [], at);
    assert.equal(found.of("clone").status, "fail");
    assert.deepEqual([found.of("origin").status, found.of("push").status], ["ok", "ok"]);
    assert.equal((await doctor({ ...a, dir: "/" }, ["--repo", dir])).of("origin").status, "ok");
  },
);

overOne("disk", "doctor reports a broken or dangling HEAD with submit's error", async (make) => {
  const origin = make();
  const a = makeAgent(origin);
  agentCommit(a, { "a.txt": "a\n" });
  assert.equal((await runJson(a, ["submit"])).outcome, "landed");
  pushOutside(origin, { "b.txt": "b\n" });
  const head = readFileSync(join(a.dir, ".git/HEAD"));
  for (const broken of ["x\n", `${"1".repeat(40)}\n`]) {
    writeFileSync(join(a.dir, ".git/HEAD"), broken);
    const found = await doctor(a);
    const { message, hint } = await submitError(a);
    const { status, ...clone } = found.of("clone");
    assert.deepEqual([status, clone.message, clone.hint], ["fail", message, hint]);
    for (const name of ["origin", "rewound", "push"]) assert.equal(found.of(name).status, "ok");
  }
  writeFileSync(join(a.dir, ".git/HEAD"), head);
  assert.equal((await doctor(a)).ok, true);
});

scenario("with a broken clone config, doctor checks the origin only if given its URL", async () => {
  const origin = makeOrigin();
  const a = makeAgent(origin);
  appendFileSync(join(a.dir, ".git/config"), "[broken\n");
  const byName = await doctor(a);
  const { message, hint } = await submitError(a);
  assert.deepEqual([byName.of("clone").message, byName.of("clone").hint], [message, hint]);
  assert.equal(byName.of("origin").status, "skip");
  assert.match(byName.of("origin").hint!, /--remote URL/);
  const byUrl = await doctor(a, ["--remote", origin.url]);
  assert.equal(byUrl.of("clone").status, "fail");
  assert.deepEqual([byUrl.of("origin").status, byUrl.of("push").status], ["ok", "ok"]);
});

scenario("a broken ~/.gitconfig fails the clone check and skips the origin check", async () => {
  const a = makeAgent(makeOrigin());
  writeFileSync(join(a.env.HOME!, ".gitconfig"), "[broken\n");
  const { of } = await doctor(a);
  assert.match(of("clone").message, /\.gitconfig/);
  assert.equal(of("origin").status, "skip");
});

scenario("the clone check fails for a bad --repo and is skipped outside a clone", async () => {
  const origin = makeOrigin();
  const a = makeAgent(origin);
  const dir = tempDir();
  const named = await doctor(a, ["--repo", dir, "--remote", origin.url]);
  assert.deepEqual([named.of("clone").status, named.of("origin").status], ["fail", "ok"]);
  const none = await doctor(a, ["--remote", origin.url], { cwd: dir });
  assert.deepEqual([none.of("clone").status, none.of("origin").status], ["skip", "ok"]);
});

scenario("doctor warns of uncommitted changes and of a merge in progress", async () => {
  const a = makeAgent(makeOrigin());
  assert.equal((await doctor(a)).of("work-tree").status, "ok");
  writeFileSync(join(a.dir, "shared.txt"), "changed\n");
  const dirty = await doctor(a);
  assert.deepEqual([dirty.ok, dirty.of("work-tree").status], [true, "warn"]);
  assert.match(dirty.of("work-tree").message, /shared\.txt/);
  assert.equal(dirty.of("work-tree").hint, (await submitError(a)).hint);
  git(a.dir, "checkout", "-q", "shared.txt");
  writeFileSync(join(a.dir, ".git/MERGE_HEAD"), `${git(a.dir, "rev-parse", "HEAD")}\n`);
  assert.match((await doctor(a)).of("work-tree").message, /merge is in progress/);
});

scenario(
  "doctor reports an outbox lock from another host, and the hinted unlock works",
  async () => {
    const a = makeAgent(makeOrigin());
    agentCommit(a, { "a.txt": "a\n" });
    await runJson(a, ["submit", "--no-wait"]);
    const store = join(a.state, "submissions");
    const lock = join(store, ".fs-safe-queue-v2/.state-transfer.lock");
    const owner = {
      token: "b98660841ddadd00a1bf919a341f878e",
      pid: 55,
      startTime: "1253542",
      pidNamespace: "pid:[1]",
      bootId: "0f8de1f2-9892-448c-9388-000000000000",
      host: "other",
      createdAt: "2026-11-30T19:05:54.635Z",
    };
    writeFileSync(lock, JSON.stringify(owner), { mode: 0o600 });
    const { of } = await doctor(a);
    assert.equal(of("state").status, "fail");
    assert.match(of("state").message, /process 55 on "other"/);
    const command = /agentq (store unlock --store \S+ --owner-token \S+ --i-have-checked)/
      .exec(of("state").hint!)![1]!;
    assert.equal((await run(a, command.split(" "))).status, 0);
    assert.equal((await doctor(a)).of("state").status, "ok");
  },
);

scenario("doctor reports an unusable outbox with submit's error", async () => {
  const a = makeAgent(makeOrigin());
  agentCommit(a, { "a.txt": "a\n" });
  mkdirSync(a.state);
  writeFileSync(join(a.state, "submissions"), "no directory");
  const { of } = await doctor(a);
  const { message, hint } = await submitError(a);
  assert.deepEqual([of("state").status, of("state").message, of("state").hint], [
    "fail",
    message,
    hint,
  ]);
});

scenario("doctor fails when the private repository is read-only", async () => {
  const a = makeAgent(makeOrigin(), { clone: ["--depth=1"], env: { PATH: "/usr/bin:/bin" } });
  agentCommit(a, { "a.txt": "a\n" });
  await runJson(a, ["submit", "--verify-cmd", "true"]);
  assert.equal((await doctor(a)).ok, true);
  const clones = join(a.state, "clones");
  const packs = join(clones, readdirSync(clones)[0]!, "objects/pack");
  const wrapper = contained("sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', packs);
  const { checks } = await runJson(a, ["doctor"], 1, { wrapper });
  assert.ok(named(checks, "state-disk").message.includes(packs));
});

scenario("doctor reports a killed agentq's index.lock, and submit removes it", async () => {
  const a = makeAgent(makeOrigin());
  const child = spawn(process.execPath, [
    join(import.meta.dirname!, "../../git/index-lock-child.ts"),
    a.dir,
  ]);
  await once(child.stdout, "data");
  child.kill("SIGKILL");
  await once(child, "close");
  assert.match((await doctor(a)).of("work-tree").message, /index\.lock exists/);
  writeFileSync(join(a.dir, "README"), "changed\n");
  assert.match((await submitError(a)).hint, /Commit/);
  git(a.dir, "commit", "-qam", "as the hint says");
});

scenario("a newline in a path cannot forge a line of doctor's output", async () => {
  const a = makeAgent(makeOrigin());
  const cwd = `${a.dir}\nFAIL  forged`;
  renameSync(a.dir, cwd);
  assert.doesNotMatch((await run(a, ["doctor"], { cwd })).stdout, /^FAIL/m);
});

scenario("doctor reports checkout directories that another user owns", async () => {
  const a = makeAgent(makeOrigin(), { env: { PATH: "/usr/bin:/bin" } });
  agentCommit(a, { "a.txt": "a\n" });
  await runJson(a, ["submit", "--verify-cmd", "true"]);
  const checkout = checkoutOf(a);
  mkdirSync(join(checkout, "out"));
  const statusWith = async (directory: string) => {
    // Root gives the directory away and gives up its privileges; others mount one of root's over it.
    const script = process.geteuid!() === 0
      ? 'chown 54321 "$0" && exec setpriv --bounding-set=-all --inh-caps=-all "$@"'
      : 'mount --rbind /usr/bin "$0" && exec "$@"';
    const wrapper = contained("sh", "-c", script, directory);
    const { json } = await run(a, ["doctor", "--json", "--read-only"], { wrapper });
    return named(json.checks, "clone-disk").status;
  };
  assert.deepEqual([await statusWith(join(checkout, "out")), await statusWith(checkout)], [
    "warn",
    "warn",
  ]);
});

overOne(
  "https",
  "a corrupt clone fails the clone check but not the branch checks",
  async (make) => {
    const origin = make();
    const first = makeAgent(origin);
    agentCommit(first, { "a.txt": "a\n" });
    await runJson(first, ["submit"]);
    for (const [file, content] of [["shallow", "abc"], ["refs/heads/main", ""]] as const) {
      const a = makeAgent(origin);
      pushOutside(origin, { "b.txt": file });
      writeFileSync(join(a.dir, ".git", file), content);
      const found = await doctor(a);
      assert.deepEqual(["clone", "rewound"].map((name) => found.of(name).status), ["fail", "ok"]);
      assert.notEqual(found.of("pins").status, "fail");
    }
  },
);

overOne("https", "a broken HEAD of the remote stops neither submit nor wait", async (make) => {
  const a = makeAgent(make());
  agentCommit(a, { "a.txt": "1" });
  writeFileSync(join(a.dir, ".git/refs/remotes/origin/HEAD"), "");
  assert.equal((await runJson(a, ["submit"])).outcome, "landed");
  await runJson(a, ["wait"]);
});

overOne("https", "a broken remote-tracking ref fails neither doctor nor submit", async (make) => {
  const origin = make();
  for (const content of ["", "ref: refs/remotes/origin/HEAD\n"]) {
    const a = makeAgent(origin);
    pushOutside(origin, { "b.txt": content });
    agentCommit(a, { "a.txt": content });
    writeFileSync(join(a.dir, ".git/refs/remotes/origin/main"), content);
    assert.equal((await doctor(a)).ok, true);
    assert.equal((await runJson(a, ["submit"])).outcome, "landed");
  }
});

overOne(
  "https",
  "doctor reports an unborn HEAD and a history unrelated to the branch",
  async (make) => {
    const origin = make();
    const a = makeAgent(origin);
    pushOutside(origin, { "b.txt": "b\n" });
    const { checks } = await runJson(a, ["doctor"]);
    assert.ok(!checks.some(({ name }: { name: string }) => name === "history"));
    git(a.dir, "switch", "-q", "--orphan", "other");
    assert.match((await doctor(a)).of("work-tree").message, /no commit yet/);
    agentCommit(a, { "a.txt": "a\n" });
    pushOutside(origin, { "b.txt": "c\n" });
    assert.match((await doctor(a)).of("history").message, /no commit in common/);
    assert.match((await runJson(a, ["submit"], 1)).report, /no commit in common/);
  },
);
