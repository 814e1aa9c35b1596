/** A command that is blocked on open, idle standard input exits at the first signal. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { commit, gitEnv, makeRepo, tempDir } from "../helpers/git.ts";

const main = fileURLToPath(new URL("../../cli/main.ts", import.meta.url));
const start = process.versions.deno === undefined ? [main] : ["run", "-A", "--no-check", main];

const repo = makeRepo();
const head = commit(repo, "base", { "a.txt": "a\n" });
const env = { ...process.env, ...gitEnv(), AGENTQ_STATE: tempDir() };

/** Runs agentq, signals it once it is reading, and returns its exit status and output. */
async function signalled(args: readonly string[], signal: NodeJS.Signals, input: string) {
  const child = spawn(process.execPath, [...start, ...args], { cwd: repo, env });
  let out = "";
  const answered = new Promise<void>((resolve) => {
    child.stdout.on("data", (chunk) => {
      out += chunk;
      resolve();
    });
  });
  const ended = new Promise<[number | null, string | null]>((resolve) =>
    child.once("close", (code, by) => resolve([code, by]))
  );
  child.stdin.on("error", () => {});
  if (input !== "") {
    child.stdin.write(input);
    await answered;
  } else await new Promise((resolve) => setTimeout(resolve, 2000)); // No output shows that it is reading.
  process.kill(child.pid!, signal);
  const [code, by] = await ended;
  return { code, by, out };
}

for (const [signal, expected] of [["SIGINT", 130], ["SIGTERM", 143]] as const) {
  test(
    `merge-tree --stdin exits on ${signal} while stdin is idle`,
    { timeout: 60_000 },
    async () => {
      const args = ["merge-tree", "--stdin", "--json"];
      const { code, by, out } = await signalled(args, signal, `${head} ${head}\n`);
      // Deno reports this exit code as a signal.
      assert.ok(code === expected || by === signal, `${code} ${by}`);
      const [merged, stopped] = out.trimEnd().split("\n").map((line) => JSON.parse(line));
      assert.equal(merged.clean, true);
      assert.equal(stopped.error.code, "interrupted");
    },
  );

  test(`queue enqueue exits on ${signal} while stdin is idle`, { timeout: 60_000 }, async () => {
    spawnSync(process.execPath, [...start, "queue", "create", "jobs"], { cwd: repo, env });
    for (const args of [["queue", "enqueue", "jobs"], ["queue", "fs", "write", "jobs/enqueue"]]) {
      const { code, by } = await signalled(args, signal, "");
      assert.ok(code === expected || by === signal, `${code} ${by}`);
    }
    const size = spawnSync(process.execPath, [...start, "queue", "size", "jobs"], {
      cwd: repo,
      env,
    });
    assert.equal(String(size.stdout), "0\n");
  });
}
