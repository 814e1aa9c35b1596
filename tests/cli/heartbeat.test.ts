/** The regular line of a piped command that waits. A preloaded script turns its two minutes into a moment. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { git, makeRepo, tempDir, write } from "../helpers/git.ts";

const MAIN = join(import.meta.dirname, "../../cli/main.ts");
const LINES = /^still waiting after 2 minutes[^]*^still waiting after \d+ minutes: .*paused/m;

test("a piped submit and wait print a line every two minutes, on stderr and unless quiet", async () => {
  const [home, dir] = [tempDir(), makeRepo()];
  write(
    home,
    "hurry.js",
    `const real = setInterval;
    globalThis.setInterval = (work, ms) => real(work, ms === 120_000 ? 50 : ms);`,
  );
  /** Runs a command, and stops it once a line has said what it waits for. */
  async function agentq(...args: string[]) {
    const env = { PATH: process.env.PATH, HOME: home, AGENTQ_STATE: join(home, "state") };
    const command = ["--preload", join(home, "hurry.js"), MAIN, ...args, "--json"];
    const child = spawn(process.execPath, command, { cwd: dir, env });
    let [stdout, stderr] = ["", ""];
    child.stdout.on("data", (chunk) => stdout += chunk);
    child.stderr.on("data", (chunk) => {
      stderr += chunk;
      if (!child.killed && LINES.test(stderr)) child.kill("SIGTERM");
    });
    await once(child, "close");
    return { document: JSON.parse(stdout), stderr };
  }
  git(home, "init", "-q", "--bare", "-b", "main", "origin.git");
  git(dir, "remote", "add", "origin", join(home, "origin.git"));
  git(dir, "commit", "-q", "--allow-empty", "-m", "Begin");
  git(dir, "push", "-q", "origin", "HEAD:main");
  write(dir, "a", "a\n");
  git(dir, "add", "a");
  git(dir, "commit", "-q", "-m", "Add a");
  await agentq("pause");

  for (const command of ["submit", "wait"]) {
    const { document, stderr } = await agentq(command, "--wait-timeout", "60");
    assert.match(stderr, LINES);
    assert.doesNotMatch(JSON.stringify(document), /still waiting/);
  }
  const quiet = await agentq("wait", "--wait-timeout", "0.5", "--quiet");
  assert.equal(quiet.document.outcome, "queued");
  assert.doesNotMatch(quiet.stderr, /still waiting/);
});
