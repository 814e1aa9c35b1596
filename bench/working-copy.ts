/**
 * The compiled binary's `clone`, `commit` and `status --worktrees` against git's, in one run, and the peak memory of cloning a large pack.
 * The targets are at most 2× git's time and less than 400 MB.
 *
 * Run with: ./compile.sh && bun bench/working-copy.ts [files] [megabytes of the pack; 0 skips it]
 */
import { spawnSync } from "node:child_process";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { startDaemon } from "../tests/helpers/git-servers.ts";
import { gitEnv } from "../tests/helpers/git.ts";
import { bigRepository } from "./fixtures/big-repository.ts";
import { say } from "./scale/measure.ts";

const FILES = Number(process.argv[2] ?? 20_000);
const PACK_MB = Number(process.argv[3] ?? 500);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const AGENTQ = process.env.AGENTQ_BIN ?? resolve(import.meta.dirname!, "../dist/agentq");

const top = mkdtempSync(join(tmpdir(), "agentq-bench-working-copy-"));
process.on("exit", () => rmSync(top, { recursive: true, force: true }));
// Automatic gc would run in the background and slow down whatever is measured next.
const env = gitEnv({ GIT_CONFIG_PARAMETERS: "'gc.auto=0'" });

function run(cwd: string, [program, ...args]: string[], input?: string): string {
  const done = spawnSync(program!, args, { cwd, env, input, encoding: "utf8", maxBuffer: 1 << 30 });
  if (done.status !== 0) {
    throw new Error(`${program} ${args[0]} failed: ${done.error ?? done.stderr}`);
  }
  return done.stderr;
}

const pathOf = (i: number) => `d${i % 40}/e${Math.floor(i / 40) % 20}/f${i}.txt`;

/** One commit with FILES files of source-like sizes, in 800 directories. */
function makeOrigin(): void {
  run(top, ["git", "init", "-q", "--bare", "-b", "main", "origin.git"]);
  let seed = 1;
  const random = () => seed = seed * 48271 % 2147483647;
  let stream =
    "commit refs/heads/main\ncommitter A <a@example.com> 1700000000 +0000\ndata 6\nfirst\n";
  for (let i = 0; i < FILES; i++) {
    const line = () => `${i} ${random().toString(36)} ${random().toString(36)}\n`;
    const text = Array.from({ length: 5 + random() % 120 }, line).join("");
    stream += `M 100644 inline ${pathOf(i)}\ndata ${text.length}\n${text}\n`;
  }
  run(join(top, "origin.git"), ["git", "fast-import", "--quiet"], stream);
}

type Tool = "git" | "agentq";

/** Runs both tools in turns, and prints their median times. `prepare` is not timed. */
function compare(
  name: string,
  rounds: number,
  prepare: (tool: Tool) => void,
  work: (tool: Tool) => void,
) {
  const times = { git: [] as number[], agentq: [] as number[] };
  for (let round = 0; round < rounds; round++) {
    for (const tool of ["git", "agentq"] as const) {
      prepare(tool);
      run(top, ["sync", "-f", top]);
      const start = performance.now();
      work(tool);
      times[tool].push(performance.now() - start);
    }
  }
  const [git, ours] = [times.git, times.agentq].map((all) =>
    all.sort((a, b) => a - b)[rounds >> 1]!
  );
  say(name, `git ${git!.toFixed(0)} ms, agentq ${ours!.toFixed(0)} ms`, ours! / git!, 2);
}

const remove = (name: string) => rmSync(join(top, name), { recursive: true, force: true });

/** A third of the worktrees are clean, a third have an edit, and a third have an unlanded commit. */
async function compareOverview(count: number): Promise<void> {
  const worktrees = Array.from({ length: count }, (_, i) => join(top, `worktree-${i}`));
  const main = worktrees[0]!;
  run(top, ["git", "clone", "--quiet", "origin.git", main]);
  for (const [i, worktree] of worktrees.entries()) {
    if (i > 0) run(main, ["git", "worktree", "add", "--quiet", worktree]);
    if (i % 3 > 0) appendFileSync(join(worktree, pathOf(i % 5)), "edited\n");
    if (i % 3 > 1) run(worktree, ["git", "commit", "--quiet", "--all", "--message", "work"]);
  }
  function look(tool: Tool): void {
    if (tool === "git") worktrees.forEach((worktree) => run(worktree, ["git", "status"]));
    else run(main, [AGENTQ, "status", "--worktrees", "--state", join(top, "state")]);
  }
  // The first git status refreshes the entries that are as new as their index.
  await new Promise((resume) => setTimeout(resume, 1100));
  look("git");
  compare(`status of ${count} worktrees`, ROUNDS, () => {}, look);
  for (const worktree of worktrees) rmSync(worktree, { recursive: true });
}

makeOrigin();
await compareOverview(20);
const daemon = await startDaemon(top, { push: false });
const urlsOf = (name: string) =>
  Object.entries({ path: join(top, name), "git://": `git://127.0.0.1:${daemon.port}/${name}` });

try {
  for (const [kind, url] of urlsOf("origin.git")) {
    const clone = (tool: Tool) =>
      run(top, [tool === "git" ? tool : AGENTQ, "clone", "--quiet", url, tool]);
    compare(`clone, ${kind}`, ROUNDS, remove, clone);
  }

  const commit = (tool: Tool) => {
    if (tool === "git") run(join(top, tool), ["git", "add", "-A"]);
    run(join(top, tool), [
      tool === "git" ? tool : AGENTQ,
      "commit",
      "--quiet",
      "--message",
      "work",
    ]);
  };
  // Git reads every file that is as new as its index, so both clones get time to settle.
  await new Promise((resume) => setTimeout(resume, 1100));
  for (const tool of ["git", "agentq"]) run(join(top, tool), ["git", "status"]);
  for (const [count, rounds] of [[10, 3 * ROUNDS], [FILES, ROUNDS]] as const) {
    const edit = (tool: Tool) => {
      for (let i = 0; i < count; i++) appendFileSync(join(top, tool, pathOf(i)), "edited\n");
    };
    compare(`commit, ${count} files changed`, rounds, edit, commit);
  }

  const big = PACK_MB > 0
    ? await bigRepository({ commits: PACK_MB * 160, bytes: PACK_MB * 2 ** 20 })
    : null;
  if (big) run(top, ["git", "clone", "--quiet", "--bare", big, "big.git"]);
  for (const [kind, url] of big ? urlsOf("big.git") : []) {
    remove("big");
    const kibibytes = run(top, [
      "/usr/bin/time",
      "-f",
      "%M",
      AGENTQ,
      "clone",
      "--quiet",
      url,
      "big",
    ]);
    say(
      `clone of ${PACK_MB} MB, ${kind}`,
      "peak memory",
      Number(kibibytes) * 1024 / 1e6,
      400,
      " MB",
    );
  }
} finally {
  await daemon.stop();
}
