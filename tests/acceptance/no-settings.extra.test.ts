/** The land.sh of 0.20's "Scripting agentq", in three containers that have neither git nor settings. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { binary, toolPath } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { commit, git, gitEnv, makeRepo, tempDir, write } from "../helpers/git.ts";
import { commandRuntimeOptions } from "../helpers/runtime-options.ts";
import { http } from "./origins.ts";
import { findPrograms, npm } from "./projects.ts";

const SCRIPT = readFileSync(join(import.meta.dirname, "../released/programs/land.sh"), "utf8");
const TOKEN = ["ghp", "wWPw5k4aXcaT4fNP0UcnZwJUVFk6LO0pINUx"].join("_");

/** Returns a function that runs a shell command in a new container. */
function newContainer() {
  const bin = tempDir();
  const programs = { ...npm.programs(), ...findPrograms("jq"), agentq: resolve(binary()) };
  for (const [name, path] of Object.entries(programs)) symlinkSync(path, join(bin, name));
  const env = gitEnv({
    PATH: `${bin}:${toolPath()}`,
    HOME: tempDir(),
    TMPDIR: tmpdir(),
    ...commandRuntimeOptions(),
    ...npm.env,
  });
  return (cwd, script, ...args) =>
    new Promise((done) =>
      execFile(
        "/bin/sh",
        ["-c", script, "sh", ...args],
        { cwd, env },
        (error, stdout, stderr) => done({ status: error?.code ?? 0, stdout, stderr }),
      )
    );
}

const notes = (text) => ["NOTES.md", `# ${text}\n`];

/** In each round, every container gets one job: its key, the file that it writes, and what the script says. */
const ROUNDS = [
  [
    ["notes", notes("Our notes"), /^notes: landed\n$/],
    ["passes", npm.test("passes", 4, 0), /^passes: landed\n$/],
    [
      "fails",
      npm.test("fails", 5, 0),
      /^fails: .*verify command failed. Next: agentq reopen \d\n$/,
    ],
  ],
  [
    ["token", ["src/api.ts", `export const token = "${TOKEN}";\n`], /^token: secret\S*\n$/],
    ["conflicts", notes("My notes"), /^conflicts: .*merge refused/],
    ["later", npm.test("later", 4, 0), /^later: landed\n$/],
  ],
];

scenario("the good tasks land unattended, and the script names the others", async () => {
  const origin = await http();
  try {
    const seed = makeRepo();
    npm.create(seed);
    commit(seed, "Start the project", { "NOTES.md": "# Notes\n" });
    git(seed, "push", "-q", origin.dir, "main");
    const containers = [newContainer(), newContainer(), newContainer()];
    assert.notEqual((await containers[0]("/", "command -v git")).status, 0);
    const clones = new Map();
    for (const [index, [key, file]] of ROUNDS.flat().entries()) {
      clones.set(key, tempDir());
      await containers[index % 3]("/", 'agentq clone "$@"', origin.url, clones.get(key));
      write(clones.get(key), ...file);
    }

    for (const round of ROUNDS) {
      const answers = await Promise.all(
        round.map(([key], index) => containers[index](clones.get(key), SCRIPT, key, `Job ${key}`)),
      );
      for (const [index, { status, stdout, stderr }] of answers.entries()) {
        assert.match(stdout, round[index][2], stdout + stderr);
        assert.equal(status, stdout.endsWith(": landed\n") ? 0 : 1);
      }
    }

    const changed = git(origin.dir, "diff", "--name-only", git(seed, "rev-parse", "HEAD"), "main");
    assert.deepEqual(changed.split("\n"), ["NOTES.md", "src/later.test.ts", "src/passes.test.ts"]);
    assert.equal(git(origin.dir, "show", "main:NOTES.md"), "# Our notes");
    assert.ok(!git(origin.dir, "cat-file", "--batch-all-objects", "--batch").includes(TOKEN));

    const monitor = newContainer();
    const { status, stdout } = await monitor(
      "/",
      'agentq status --check --json --remote "$1"',
      origin.url,
    );
    const { complete, problems } = JSON.parse(stdout);
    assert.deepEqual([status, complete], [1, true]);
    assert.deepEqual(problems.map(({ code, key, reason }) => [code, key, reason]), [
      ["needs-repair", "fails", "verify command failed"],
      ["needs-repair", "conflicts", "merge refused"],
    ]);
    // A command that was printed without a clone works in one.
    const repair = tempDir();
    await monitor("/", 'agentq clone "$@"', origin.url, repair);
    const reopened = await monitor(repair, problems[0].command);
    assert.equal(reopened.status, 0, reopened.stderr);
    assert.match(readFileSync(join(repair, "src/fails.test.ts"), "utf8"), /, 5\)/);
  } finally {
    await origin.stop();
  }
});
