/** Without a full clone, old blobs are downloaded once, and only when a check runs. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { type Counted, serveCounted, type Wire } from "../harness/counted.ts";
import { makeOrigin, pushOutside, SHARED_FILE, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { onlyWithInit, sampleWithInit, WITH_INIT } from "../harness/settings.ts";

const env = { AGENTQ_LEASE_TTL: "60", PATH: "/usr/bin:/bin" };
const SHALLOW = { env, clone: ["--depth=1"] };
const big = () => randomBytes(200_000).toString("hex");
const BIG_PACKED_BYTES = 230_000;
const edited = (line: number, text: string) => SHARED_FILE.replace(`line ${line}\n`, `${text}\n`);

function heavyOrigin(): TestOrigin {
  const origin = makeOrigin({
    files: { "shared.txt": SHARED_FILE, asset: big() },
    config: { "uploadpack.allowFilter": "true", "http.receivepack": "true" },
  });
  pushOutside(origin, { asset: big() });
  return origin;
}

async function served(wire: Wire, work: (origin: TestOrigin, server: Counted) => Promise<void>) {
  const origin = heavyOrigin();
  const server = await serveCounted(origin, wire);
  origin.url = server.url;
  await work(origin, server).finally(server.stop);
}

async function assertCheap(server: Counted, work: () => Promise<unknown>, needed = 0) {
  const { received } = await server.during(work);
  assert.ok(received < needed + 100_000, `${received} bytes`);
}

/** With the settings of `init`, checks are promised old files only under `fullHistory`. */
function promiseOldFiles(origin: TestOrigin): void {
  if (!WITH_INIT) return;
  const settings = JSON.parse(git(origin.dir, "show", "main:agentq.json"));
  pushOutside(origin, { "agentq.json": JSON.stringify({ ...settings, fullHistory: true }) });
}

const CLONES = [["http"], ["git://"], ["http", "--filter=blob:none"]] as const;

for (const [wire, ...flags] of sampleWithInit(CLONES.slice(size(1, 0)), 2)) {
  scenario(
    `a checked merge at depth 1 downloads big files at most once [${[wire, ...flags]}]`,
    () =>
      served(wire, async (origin, server) => {
        const a = makeAgent(origin, { env, clone: ["--depth=1", ...flags] });
        pushOutside(origin, { "shared.txt": edited(40, "theirs") });
        agentCommit(a, { "shared.txt": edited(4, "mine") });
        const check = "grep theirs shared.txt && git diff $AGENTQ_TIP && git gc --prune=now && " +
          "git fsck && git show HEAD:asset | cmp - asset";
        const first = () => runJson(a, ["submit", "--verify-cmd", check]);
        await (flags.length > 0 ? assertCheap(server, first) : first());

        const b = makeAgent(origin, {
          env: { ...env, AGENTQ_STATE: a.state },
          clone: ["--depth=1", ...flags],
        });
        rmSync(a.dir, { recursive: true });
        agentCommit(b, { more: "more\n" });
        await assertCheap(server, () => runJson(b, ["submit", "--verify-cmd", check]));
        agentCommit(b, { more: "still more\n" });
        await runJson(b, ["submit", "--verify-cmd", "git fetch && git log --stat"]);
      }),
  );
}

scenario(
  "a lander without a clone merges across a rename",
  () =>
    served("http", async (origin, server) => {
      const [a, b, c] = [makeAgent(origin), makeAgent(origin), makeAgent(origin)];
      git(a.dir, "mv", "shared.txt", "moved.txt");
      for (const [agent, path] of [[a, "a"], [a, "aa"], [b, "shared.txt"], [c, "c"]] as const) {
        agentCommit(agent, { [path]: `${path}\n` });
        await runJson(agent, ["submit", "--no-wait"]);
      }
      await assertCheap(
        server,
        () => run(a, ["land", "--remote", origin.url], { cwd: tempDir(), env }),
        // A required check needs the current version of the big file.
        WITH_INIT ? BIG_PACKED_BYTES : 0,
      );
      assert.deepEqual(results(origin).map(({ reason }) => reason), Array(4).fill("landed"));
      assert.equal(git(origin.dir, "show", "main:moved.txt"), "shared.txt");
    }),
);

scenario(
  "a check reads old files without access to the origin",
  () =>
    served("http", async (origin, server) => {
      const a = makeAgent(origin, SHALLOW);
      agentCommit(a, { mine: "unchecked\n" });
      await assertCheap(server, () => runJson(a, ["submit"]));
      promiseOldFiles(origin);
      agentCommit(a, { mine: "checked\n" });
      await runJson(a, ["submit", "--verify-cmd", "GIT_ALLOW_PROTOCOL=none git log --stat"]);
    }),
);

onlyWithInit(scenario)(
  "old files cost about as much as a full fetch, and later ones come as deltas",
  () =>
    served("git://", async (origin, server) => {
      promiseOldFiles(origin);
      // Equal sizes, so that only the paths identify good delta bases.
      const texts = Array.from({ length: size(30, 60) }, () => randomBytes(10_000).toString("hex"));
      const change = (n: number) =>
        pushOutside(origin, Object.fromEntries(texts.map((text) => [text.slice(0, 16), text + n])));
      for (const n of [1, 2, 3]) change(n);
      const a = makeAgent(origin, SHALLOW);
      const submit = (mine: string, end: number) => {
        agentCommit(a, { mine });
        const check = `GIT_ALLOW_PROTOCOL=none git log --stat && exit ${end}`;
        return runJson(a, ["submit", "--verify-cmd", check], end);
      };
      change(4);
      const full = await server.during(() =>
        promisify(execFile)("git", ["clone", "--bare", server.url, tempDir()])
      );
      const { received } = await server.during(() => submit("first", 0));
      assert.ok(received < full.received * 1.2, `${received} bytes against ${full.received}`);
      change(5);
      await assertCheap(server, () => submit("refused", 1));
      change(6);
      await assertCheap(server, () => submit("last", 0));
    }),
);

onlyWithInit(scenario)("a check without credentials reads old files", async () => {
  const origin = heavyOrigin();
  promiseOldFiles(origin);
  const server = await serveGit(dirname(origin.dir), { basic: "x-access-token:SECRET123" });
  try {
    origin.url = `${server.url}/origin.git`;
    const a = makeAgent(origin, { ...SHALLOW, env: { ...env, AGENTQ_TOKEN: "SECRET123" } });
    for (const round of [1, 2, 3]) {
      for (const n of [1, 2]) pushOutside(origin, { "shared.txt": edited(40, `${round}.${n}`) });
      agentCommit(a, { mine: `${round}\n` });
      await runJson(a, ["submit", "--verify-cmd", "git gc --prune=now && git log -m --stat"]);
    }
  } finally {
    await server.close();
  }
});

onlyWithInit(scenario)(
  "a check in a sandbox without network reads old files",
  () =>
    served("http", async (origin) => {
      const pins = { sandbox: ["env", "GIT_ALLOW_PROTOCOL=none"] };
      pushOutside(origin, { "agentq.json": JSON.stringify(pins) });
      const a = makeAgent(origin, SHALLOW);
      agentCommit(a, { mine: "mine\n" });
      await runJson(a, ["submit", "--verify-cmd", "git log --stat"]);
    }),
);

for (
  const [wire, filters] of [["git://", true], ["http", false], ["http, protocol 0", false]] as const
) {
  onlyWithInit(scenario)(
    `doctor reads agentq.json from a shallow clone that is behind [${wire}]`,
    () =>
      served(wire, async (origin, server) => {
        git(origin.dir, "config", "uploadpack.allowFilter", String(filters));
        const a = makeAgent(origin, SHALLOW);
        pushOutside(origin, { passing: big() });
        pushOutside(origin, { passing: "small\n", "agentq.json": '{"verify":["true"]}' });
        const before = git(a.dir, "count-objects", "-v");
        await assertCheap(server, async () => {
          const { checks } = await runJson(a, ["doctor", "--read-only"]);
          assert.match(JSON.stringify(checks), /1 required check/);
        });
        assert.equal(git(a.dir, "count-objects", "-v"), before);
      }),
  );
}

onlyWithInit(scenario)(
  "a shallow clone that is behind doesn't download what it has just pushed",
  () =>
    served("http", async (origin, server) => {
      promiseOldFiles(origin);
      const a = makeAgent(origin, SHALLOW);
      const submit = () => runJson(a, ["submit", "--verify-cmd", "git log --stat"]);
      agentCommit(a, { first: "first\n" });
      await submit();
      pushOutside(origin, { "shared.txt": edited(40, "theirs") });
      agentCommit(a, { mine: big() });
      await assertCheap(server, submit);
    }),
);
