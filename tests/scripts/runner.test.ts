import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { changedFiles } from "../../scripts/test/changed.ts";
import { ALL_PACKAGES, packagesOf } from "../../scripts/test/debian.ts";
import { testJob } from "../../scripts/test/jobs.ts";
import { runInLanes } from "../../scripts/test/lanes.ts";
import { LONG_FILES, LONG_TESTS } from "../../scripts/test/long-only.ts";
import { parseMachine, shareOf } from "../../scripts/test/machines.ts";
import {
  ALWAYS_WITH_NEWEST_GIT,
  IN_PROCESS,
  LONG_UNDER_DENO,
  LONG_WITH_INIT_SETTINGS,
  LONG_WITHOUT_SETTINGS,
  ON_DISK,
  ON_NEW_SERVERS,
  plan,
  SHARDED,
  UNDER_DENO,
  UNDER_NODES,
  WITH_INIT_SETTINGS,
  WITH_NEWEST_GIT,
  WITH_PROGRAM,
  WITHOUT_GIT,
} from "../../scripts/test/plan.ts";
import { serverPool } from "../../scripts/test/servers.ts";
import { suiteOf, SUITES } from "../../scripts/test/suites.ts";
import {
  readSavedTimes,
  readTimes,
  recordTime,
  saveTimes,
  secondsOf,
} from "../../scripts/test/times.ts";
import { git, tempDir, write } from "../helpers/git.ts";

const runs = (selection) => plan({ paths: [], scope: "quick", ...selection });
const files = (selection) => runs(selection).map(({ file }) => file);

function run(body, runtime = "bun", options = {}, leftOut) {
  const scratch = tempDir();
  write(scratch, "one.test.ts", `import { test } from "node:test";\n${body}`);
  const file = relative(".", `${scratch}/one.test.ts`);
  return testJob({ file, runtime, disk: false, leftOut }, { scratch, long: false, ...options })
    .run();
}

for (const runtime of ["bun", "deno"]) {
  test(`a failed test and a skipped test both count as failures under ${runtime}`, async () => {
    const { passed, failures } = await run(
      `test("good", () => {});
       test("bad", () => { throw new Error("it broke"); });
       test("left out", { skip: true }, () => {});`,
      runtime,
    );
    assert.equal(passed, 1);
    assert.deepEqual(failures.map((text) => text.split("\n")[0]).sort(), ["bad", "left out"]);
  });

  test(`a group that cannot run is named, and fails only on demand, under ${runtime}`, async () => {
    const body = `import { needs } from "${resolve("tests/helpers/groups.ts")}";
      import { describe } from "node:test";
      process.env.GIT_DIR = "/nonexistent";
      describe("suite", () => { test("old", () => needs("history")); });`;
    const { passed, failures, notRun } = await run(body, runtime);
    assert.deepEqual([passed, failures], [0, []]);
    assert.deepEqual(notRun, [
      "history (this checkout lacks the commit of the last release)",
    ]);
    assert.equal((await run(body, runtime, { allGroups: true })).failures.length, 1);
  });
}

test("a test that is left to the long suite runs only by name, and excuses no other skip", async () => {
  const body = `test("good", () => {});
    test('a "costly" row', () => { throw new Error("ran"); });
    test("skipped", { skip: true }, () => {});`;
  for (const [name, passes, failed] of [[undefined, 1, "skipped"], ["row", 0, 'a "costly" row']]) {
    const { passed, failures } = await run(body, "bun", { name }, /"costly" row$/);
    assert.deepEqual([passed, failures.map((text) => text.split("\n")[0])], [passes, [failed]]);
  }
});

test("the long suite plays every file and test that CI leaves out", () => {
  const long = runs({ scope: "long" });
  assert.deepEqual(long.filter(({ leftOut }) => leftOut), []);
  const has = (tests, start) => tests.some(({ file }) => file.startsWith(`tests/${start}`));
  const all = runs({ scope: "all" });
  for (const start of LONG_FILES) {
    assert.deepEqual([has(all, start), has(long, start)], [false, true]);
  }
  const underDeno = long.filter(({ runtime }) => runtime === "deno");
  for (const start of LONG_UNDER_DENO) assert.ok(has(underDeno, start), start);
});

test("a file that crashes or has no tests counts as one failure", async () => {
  for (const body of ['test("dies", () => process.kill(process.pid, "SIGKILL"));', ""]) {
    assert.equal((await run(body)).failures.length, 1, body);
  }
});

test("a file's CPU time includes that of its children", async () => {
  const { passed, cpuSeconds } = await run(
    `import { execFileSync } from "node:child_process";
     test("busy", () => { execFileSync("node", ["-e", "while (process.cpuUsage().user < 5e5);"]); });`,
  );
  assert.equal(passed, 1);
  assert.ok(cpuSeconds >= 0.5, `${cpuSeconds} s`);
});

for (const [kind, ending] of [["has ended", ""], ["outlives it", "setInterval(() => {}, 1000);"]]) {
  test(`a file's CPU time includes that of a detached process that ${kind}`, async () => {
    const dir = tempDir();
    write(
      dir,
      "busy.cjs",
      `while (process.cpuUsage().user < 5e5);
       require("fs").writeFileSync("${dir}/pid", String(process.pid));
       console.log(); ${ending}`,
    );
    const { passed, cpuSeconds } = await run(
      `import { execSync } from "node:child_process";
       test("busy", () => { execSync("setsid -f node ${dir}/busy.cjs 2>&1 | ${
        ending ? "head -n 1" : "cat"
      }"); });`,
    );
    assert.equal(passed, 1);
    assert.ok(cpuSeconds >= 0.5, `${cpuSeconds} s`);
    assert.throws(() => process.kill(Number(readFileSync(`${dir}/pid`, "utf8")), 0), /ESRCH/);
  });
}

test("the costliest files start first, and a new file before the cheap ones", () => {
  const paths = ["init", "objects", "refs"].map((name) => `tests/git/${name}.test.ts`);
  const planned = plan({ paths, scope: "quick" }, { [paths[0]]: 1, [paths[2]]: 100 });
  assert.deepEqual(planned.map(({ file }) => file), paths.toReversed());
});

test("a recorded time counts at once, and reaches a fresh clone only when it is saved", () => {
  const root = tempDir();
  const saved = '{ "one": 1, "two": 2, "deleted": 3 }';
  for (const path of ["one", "two", "scripts/test/times.json"]) write(root, path, saved);
  for (const seconds of [9, 4.2]) recordTime("two", seconds, root);
  assert.deepEqual(readTimes(root), { one: 1, two: 5, deleted: 3 });
  assert.equal(readFileSync(`${root}/scripts/test/times.json`, "utf8"), saved);
  assert.deepEqual(readSavedTimes(root), JSON.parse(saved));
  saveTimes(root);
  rmSync(`${root}/node_modules`, { recursive: true });
  assert.deepEqual(readTimes(root), { one: 1, two: 5 });
});

test("the shards of a file run each of its cases once", async () => {
  const scratch = tempDir();
  write(
    scratch,
    "one.test.ts",
    `import { test } from "node:test";
    import { shard } from "${resolve("tests/helpers/size.ts")}";
    for (const name of shard([..."abcdefghij"])) test(name, () => { throw new Error("ran"); });`,
  );
  const file = relative(".", `${scratch}/one.test.ts`);
  const shards = plan({ paths: ["tests/acceptance/model.extra.test.ts"], scope: "long" });
  assert.ok(shards.length > 1);
  const ran = [];
  for (const one of shards) {
    const { failures } = await testJob({ ...one, file }, { scratch, long: true }).run();
    ran.push(...failures.map((text) => text.split("\n")[0]));
  }
  assert.equal(ran.sort().join(""), "abcdefghij");
});

test("the lists of the plan name tests that exist", () => {
  const all = files({ paths: ["tests", "tests/ecosystems", "tests/scratch"] });
  for (
    const start of [
      ...UNDER_DENO,
      ...LONG_UNDER_DENO,
      ...LONG_FILES,
      ...LONG_TESTS.map(([start]) => start),
      ...ON_DISK,
      ...SHARDED,
      ...ON_NEW_SERVERS,
      ...UNDER_NODES,
      ...WITH_NEWEST_GIT,
      ...WITH_INIT_SETTINGS,
      ...LONG_WITH_INIT_SETTINGS,
      ...WITHOUT_GIT,
      ...IN_PROCESS,
      ...ALWAYS_WITH_NEWEST_GIT,
      ...LONG_WITHOUT_SETTINGS,
      ...Object.keys(WITH_PROGRAM),
      ...Object.keys(SUITES),
    ]
  ) {
    assert.ok(all.some((file) => file.startsWith(`tests/${start}`)), start);
  }
});

test("the two stages of CI have each run once", () => {
  const names = (selection) => runs(selection).map((run) => testJob(run, {}).name);
  for (const scope of ["ci", "all"]) {
    assert.deepEqual(
      [...names({}), ...names({ scope, skipQuick: true })].sort(),
      [...new Set(names({ scope }))].sort(),
    );
  }
});

test("the fixed set needs nothing from conda-forge, and less than half of the time", () => {
  const fixed = runs({ scope: "ci" });
  assert.deepEqual(
    fixed.filter((run) => run.program || run.newestGit || run.redis || run.nodes),
    [],
  );
  const times = readSavedTimes();
  const cost = (scope) => files({ scope }).reduce((sum, file) => sum + secondsOf(file, times), 0);
  assert.ok(cost("ci") < cost("all") / 2, `${cost("ci")} s of ${cost("all")} s`);
});

test("a changed file joins the fixed set with all its runs, unless it is manual or gone", () => {
  const paths = ["tests/e2e/package/install.extra.test.ts", "tests/git/objects.test.ts"];
  const changed = [...paths, ...files({ paths: ["tests/scratch"] }), "tests/gone.test.ts"];
  const chosen = runs({ scope: "ci", changed });
  const isListed = ({ file }) => paths.includes(file);
  assert.deepEqual(chosen.filter(isListed), runs({ scope: "all", paths }));
  assert.deepEqual(
    chosen.filter((run) => !isListed(run)),
    runs({ scope: "ci" }).filter((run) => !isListed(run)),
  );
});

test("a file has changed if it has a new line, and a shallow clone cannot tell", () => {
  const root = tempDir();
  git(root, "init", "-q");
  for (const name of ["same", "altered", "shortened", "moved", "deleted", "unstaged"]) {
    write(root, `tests/${name}`, `${name}\nend\n`);
  }
  write(root, ".gitignore", "ignored\n");
  git(root, "add", ".");
  git(root, "commit", "-qm", "Release");
  const release = git(root, "rev-parse", "HEAD");
  write(root, "tests/altered", "other\nend\n");
  write(root, "tests/shortened", "end\n");
  git(root, "mv", "tests/moved", "tests/né w");
  git(root, "rm", "-q", "tests/deleted");
  git(root, "commit", "-qam", "Work");
  for (const name of ["unstaged", "untracked", "ignored"]) write(root, `tests/${name}`, "new\n");
  assert.deepEqual(
    changedFiles(release, root),
    ["altered", "né w", "unstaged", "untracked"].map((name) => `tests/${name}`),
  );

  const shallow = tempDir();
  git(shallow, "clone", "-q", "--depth=1", `file://${root}`, ".");
  assert.equal(changedFiles(release, shallow), undefined);
});

test("machines have each run once, in shares that take equally long", () => {
  const times = readSavedTimes();
  for (const scope of ["quick", "ci", "all", "long"]) {
    const all = plan({ paths: [], scope }, times);
    const shares = ["1/3", "2/3", "3/3"].map((text) => shareOf(parseMachine(text), all, times));
    const places = shares.flat().map((run) => all.indexOf(run));
    assert.deepEqual(places.sort((a, b) => a - b), [...all.keys()]);
    const sums = shares.map((runs) =>
      runs.reduce((sum, { file }) => sum + secondsOf(file, times), 0)
    );
    assert.ok(Math.max(...sums) <= 1.05 * Math.min(...sums), `${sums}`);
  }
  for (const text of ["0/3", "4/3", "3", "1/2/3", "a/b", ""]) {
    assert.throws(() => parseMachine(text), /such as 2\/4/, text);
  }
});

test("a new file reaches CI without an entry, and a wrong path is an error", () => {
  const suites = {
    "new/one": "fixed",
    "new/one.extra": "rest",
    "merge/new": "quick",
    "merge/new.extra": "rest",
    "store/init": "fixed",
    "services/new": "rest",
    "landing/lander/train/simulation.extra": "fixed",
    "ecosystems/new.extra": "manual",
  };
  for (const [name, suite] of Object.entries(suites)) {
    assert.equal(suiteOf(`tests/${name}.test.ts`), suite, name);
  }
  assert.throws(() => files({ paths: ["tests/missing"] }), /no test file/);
});

test("a file asks for the programs of its helpers, and CI for all programs", () => {
  assert.deepEqual(packagesOf(["tests/git/history.test.ts"]), []);
  assert.deepEqual(packagesOf(["tests/queuefs/depth.test.ts"]), ["redis-server", "redis-tools"]);
  const rest = files({ scope: "all" }).filter((file) => suiteOf(file) !== "quick");
  assert.deepEqual(packagesOf(rest), ALL_PACKAGES);
});

test("CI runs the git layer and the merge with both gits, and the quick suite installs nothing", () => {
  for (const path of ["tests/git/objects.test.ts", "tests/merge/clone.test.ts"]) {
    const gits = runs({ paths: [path], scope: "all" }).map(({ newestGit }) => Boolean(newestGit));
    assert.deepEqual(gits, [false, true]);
  }
  assert.deepEqual(runs({}).filter(({ newestGit, program }) => newestGit || program), []);
});

test("CI samples the versions of Redis and Node, and the long suite has them all", () => {
  function versions(selection) {
    const tests = runs(selection);
    return [tests.filter(({ redis }) => redis).length, tests.flatMap(({ nodes = [] }) => nodes)];
  }
  assert.deepEqual(versions({}), [0, []]);
  assert.deepEqual(versions({ scope: "all" }), [2, [20, 24]]);
  assert.deepEqual(versions({ scope: "long" }), [2 * ON_NEW_SERVERS.length, [20, 22, 24]]);
});

test("the lanes start every job in order, and finish after the last one", async () => {
  const numbers = Array.from({ length: 40 }, (_, n) => n);
  const started = [];
  let finished = 0;
  await runInLanes(numbers.map((n) => async () => {
    started.push(n);
    await new Promise((resolve) => setTimeout(resolve, n % 5));
    finished++;
  }));
  assert.deepEqual([started, finished], [numbers, 40]);
});

let bundle;

/** Runs test files in turn with one pool of command servers. Each body gets `server`, the process id of its own. */
async function runOnServers(...bodies) {
  if (!bundle) {
    bundle = `${tempDir()}/commands.cjs`;
    execFileSync(process.execPath, ["tests/e2e/harness/in-process/bundle.ts", bundle]);
  }
  // This replaces `runInProcess` with a command that evaluates its argument inside the bundle.
  const evaluating = `${tempDir()}/commands.cjs`;
  const hook = "module.exports = { runInProcess: (args) => eval(`(async () => {${args[1]}})()`)" +
    ".then((status = 0) => ({ status })) };";
  writeFileSync(evaluating, readFileSync(bundle, "utf8").replace(/\}\)\s*$/, () => `${hook}})`));
  const servers = serverPool(evaluating);
  const outcomes = [];
  for (const body of bodies) {
    const scratch = tempDir();
    write(
      scratch,
      "one.test.ts",
      `import assert from "node:assert/strict";
       import { spawn, spawnSync } from "node:child_process";
       import fs from "node:fs";
       import { test } from "node:test";
       const standIn = process.env.AGENTQ_TEST_STAND_IN;
       const inServer = (code) => spawnSync(standIn, ["status", code]).status;
       test("one", async () => {
         inServer('require("fs").writeFileSync("${scratch}/pid", String(process.pid))');
         const server = Number(fs.readFileSync("${scratch}/pid", "utf8"));
         ${body}
       });`,
    );
    const file = relative(".", `${scratch}/one.test.ts`);
    const job = testJob({ file, runtime: "bun", inProcess: true }, { scratch, servers });
    const { failures, cpuSeconds } = await job.run();
    outcomes.push({ failures, cpuSeconds, server: readFileSync(`${scratch}/pid`, "utf8") });
  }
  return outcomes;
}

const inServer = (code) => `assert.equal(inServer(${JSON.stringify(code)}), 0);`;

test("a command server keeps no variable, timer, listener or process for the next file", async () => {
  const marks = tempDir();
  const [first, second] = await runOnServers(
    inServer(`
      current.left = globalThis.left = process.env.LEFT = "yes";
      process.on("left", () => {});
      setInterval(() => process.env.IS_SECOND && process.exit(1), 1);
      require("child_process").execSync("setsid sleep 600 >/dev/null 2>&1 & echo $! > ${marks}/pid");
      const began = process.cpuUsage();
      while (process.cpuUsage(began).user < 5e5);`),
    `assert.throws(() => process.kill(Number(fs.readFileSync("${marks}/pid", "utf8")), 0), /ESRCH/);` +
      inServer(`
        process.env.IS_SECOND = "1";
        await Bun.sleep(20);
        const left = [current.left, globalThis.left, process.env.LEFT, process.listenerCount("left")];
        return left.filter(Boolean).length;`),
  );
  assert.deepEqual([first.failures, second.failures, second.server], [[], [], first.server]);
  assert.ok(first.cpuSeconds >= 0.5, `${first.cpuSeconds} s`);
});

test("a file that fails, or kills or changes its command server, leaves the next a new one", async () => {
  const marks = tempDir();
  const stuck = `require("fs").writeFileSync("${marks}/stuck", ""); await new Promise(() => {});`;
  const files = [
    [1, 'process.kill(server, "SIGKILL");'],
    [1, "assert.fail();"],
    [0, inServer("process.umask(0o077);")],
    [0, inServer('process.chdir("/");')],
    [0, inServer('require("fs").openSync("package.json");')],
    [
      0,
      `spawn(standIn, ["status", ${JSON.stringify(stuck)}], { stdio: "ignore" }).unref();
       while (!fs.existsSync("${marks}/stuck")) await Bun.sleep(10);`,
    ],
    [0, inServer("")],
  ];
  const outcomes = await runOnServers(...files.map(([, body]) => body));
  assert.deepEqual(outcomes.map(({ failures }) => failures.length), files.map(([count]) => count));
  assert.equal(new Set(outcomes.map(({ server }) => server)).size, files.length);
});
