/** An HTTP origin with the settings of `init`, and three clones on machines of their own. */
import { execFile, execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { binary, toolPath } from "../../e2e/harness/agent.ts";
import { untilWaitersEnd } from "../../e2e/harness/waiters.ts";
import { serveGit } from "../../git/transport-http/server.ts";
import { commit, git, gitEnv, makeRepo, tempDir, tryGit, write } from "../../helpers/git.ts";
import { commandRuntimeOptions } from "../../helpers/runtime-options.ts";
import { runInProcess } from "../../e2e/harness/in-process.ts";
import { apply, type Change, LIST, pathOf, pathsOf } from "./model.ts";
import { cacheReads } from "./read-cache.ts";

// Most code of a story runs too briefly for compiling it to pay off.
Bun.unsafe.setJITPolicy(32);

export type Method = "squash" | "rebase" | "merge";

/** Stands for the path of a binary. This version's commands then run in the test's process, unless they are to be killed. */
export const IN_PROCESS = "in process";

/** The check fails while this file exists. */
export const BUG = "bug";

/** The status of a command that a signal has ended. */
export const KILLED = -1;

export interface Output {
  readonly status: number;
  /** Both streams, as an agent's tool call returns them. */
  readonly text: string;
}

export class Clone {
  readonly dir: string;
  /** Runs its agentq commands. */
  binary: string;
  private readonly env: Record<string, string>;

  constructor(readonly name: string, readonly world: World, author = name) {
    const [home, email] = [join(world.dir, name), `${author}@example.com`];
    this.dir = join(home, "clone");
    this.binary = world.binary;
    this.env = gitEnv({
      HOME: home,
      TMPDIR: tmpdir(),
      ...commandRuntimeOptions(),
      AGENTQ_POLL: "0.4",
      AGENTQ_WAIT_TIMEOUT: "30",
      AGENTQ_LEASE_TTL: "15",
      GIT_EDITOR: "true",
      GIT_AUTHOR_NAME: name,
      GIT_AUTHOR_EMAIL: email,
      GIT_COMMITTER_NAME: name,
      GIT_COMMITTER_EMAIL: email,
    });
  }

  /** Runs git or agentq, and adds it to the transcript. It does not block, because the server is in this process. */
  run(program: string, ...args: string[]): Promise<Output> {
    return this.execute([], program, args);
  }

  /** Runs agentq, and kills it as it is about to rename a file for the `nth` time, if it gets that far. */
  kill(nth: number, ...args: string[]): Promise<Output> {
    const inject = `-einject=/^rename:signal=SIGKILL:when=${nth}`;
    this.note(`sets a kill at rename ${nth}`);
    return this.execute(
      ["/usr/bin/strace", "-qqo", "/dev/null", "-etrace=/^rename", inject],
      "agentq",
      args,
    );
  }

  untilWaitersEnd(): Promise<unknown> {
    return untilWaitersEnd(this.env.HOME);
  }

  private async execute(wrapper: string[], program: string, args: string[]): Promise<Output> {
    const isInProcess = program === "agentq" && this.binary === IN_PROCESS;
    const leavesWaiter = this.world.hasLiveWaiters && args.includes("--background");
    const [file, PATH] = program === "agentq"
      ? [isInProcess ? binary() : this.binary, toolPath()]
      : [program, process.env.PATH];
    // People amend later than they commit, however fast this machine is.
    const date = args.includes("--amend") &&
      { GIT_COMMITTER_DATE: `${Math.floor(Date.now() / 1000) + 1} +0000` };
    const options = { cwd: this.dir, env: { ...this.env, ...date, PATH } };
    const [first, ...rest] = [...wrapper, file, ...args];
    const output = isInProcess && wrapper.length === 0 && !leavesWaiter
      ? await runInProcess(args, options)
      : await new Promise<Output>((resolve) =>
        execFile(first, rest, options, (error, stdout, stderr) => {
          resolve({ status: error ? Number(error.code ?? KILLED) : 0, text: stderr + stdout });
        })
      );
    this.note(`${[program, ...args].join(" ")}${output.status ? ` (exit ${output.status})` : ""}`);
    if (program === "agentq") {
      this.world.transcript.push(output.text.trimEnd().replace(/^/gm, "    "));
    }
    // The laws are checked between steps, so the detached waiter's work counts as part of this one.
    if (args.includes("--background") && !leavesWaiter) await this.untilWaitersEnd();
    this.world.afterCommand(this);
    return output;
  }

  /** The document of a command that changes nothing. It stays out of the transcript. */
  async read(...args: string[]) {
    return (await this.readAll(...args)).at(-1);
  }

  async readAll(...args: string[]) {
    const options = { cwd: this.dir, env: { ...this.env, PATH: toolPath() } };
    const { text } = await runInProcess([...args, "--json"], options);
    return text.split("\n").filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
  }

  /** Like {@link run}, for a command that must succeed. */
  async must(program: string, ...args: string[]): Promise<void> {
    const { status, text } = await this.run(program, ...args);
    if (status !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${text}`);
  }

  note(text: string): void {
    this.world.transcript.push(`${this.name}: ${text}`);
  }

  has(path: string): boolean {
    return fs.existsSync(join(this.dir, path));
  }

  /** The lines of the work tree. */
  lines(): string[] {
    return fs.readdirSync(join(this.dir, "src")).sort().flatMap((name) =>
      linesOf(`src/${name}`, fs.readFileSync(join(this.dir, "src", name), "utf8"))
    );
  }

  /** The lines of the local branch. */
  committedLines(): string[] {
    return linesIn(this.dir, "refs/heads/main");
  }

  /** Gives a file those of `lines` that belong to it. Deletes it if there are none. */
  save(path: string, lines: readonly string[]): void {
    const own = lines.filter((line) => pathOf(line) === path);
    if (own.length === 0) fs.rmSync(join(this.dir, path), { force: true });
    else write(this.dir, path, own.map((line) => `${line.slice(path.length + 1)}\n`).join(""));
  }

  edit(change: Change): void {
    const lines = apply(this.lines(), change);
    for (const path of pathsOf(change)) this.save(path, lines);
    this.note(
      [...change.removed.map((one) => `-${one}`), ...change.added.map((one) => `+${one}`)].join(
        " ",
      ),
    );
  }

  /** The conflicted paths, each with the lines of the base, ours and theirs. */
  conflicts(): Map<string, string[][]> {
    const conflicts = new Map<string, string[][]>();
    for (
      const [, oid, stage, path] of git(this.dir, "ls-files", "-u").matchAll(/ (\w+) (\d)\t(.*)/g)
    ) {
      if (!conflicts.has(path)) conflicts.set(path, [[], [], []]);
      conflicts.get(path)[Number(stage) - 1] = linesOf(
        path,
        git(this.dir, "cat-file", "blob", oid),
      );
    }
    return conflicts;
  }
}

const linesOf = (path: string, text: string): string[] =>
  text.split("\n").filter(Boolean).map((line) => `${path}:${line}`);

export const linesIn = (dir: string, revision: string): string[] =>
  git(dir, "grep", "-e", "", revision, "--", "src").split("\n").map((line) =>
    line.slice(revision.length + 1)
  );

export class World {
  readonly transcript: string[] = [];
  readonly origin: string;
  /** Where the server has the directory of the world. */
  url = "";
  /** The server hangs up on every request. */
  isOffline = false;
  /** The server forbids the requests whose URL matches. */
  forbidden?: RegExp;
  /** `--background` always leaves a detached waiter, which lands while the story goes on. */
  hasLiveWaiters = false;
  afterCommand = (_: Clone): void => {};
  forgetReads = (): void => {};

  constructor(readonly dir: string, readonly binary: string) {
    this.origin = join(dir, "origin.git");
  }

  tip(branch = "main"): string {
    return fs.readFileSync(join(this.origin, "refs/heads", branch), "utf8").trim();
  }

  /** A new machine. A shallow clone is made without git, as in a container. */
  async newClone(name: string, isShallow: boolean): Promise<Clone> {
    const clone = new Clone(name, this);
    fs.mkdirSync(clone.dir, { recursive: true });
    const url = `${this.url}/origin.git`;
    await clone.must(
      ...isShallow
        ? ["agentq", "clone", url, ".", "--depth", "1"]
        : ["git", "clone", "-q", url, "."],
    );
    return clone;
  }

  /** Runs `body` on a copy of the world, and then discards it. The copy has the same path, because records name that. */
  async onCopy<T>(body: () => Promise<T>): Promise<T> {
    const original = `${this.dir}-original`;
    const { afterCommand, transcript: { length } } = this;
    fs.renameSync(this.dir, original);
    this.afterCommand = () => {};
    try {
      execFileSync("cp", ["-a", original, this.dir]);
      const result = await body();
      this.transcript.length = length;
      return result;
    } finally {
      this.afterCommand = afterCommand;
      fs.rmSync(this.dir, { recursive: true, force: true });
      fs.renameSync(original, this.dir);
      this.forgetReads();
    }
  }

  private readonly known = new Map<string, string[]>();

  /** The lines of a commit of the origin. */
  linesAt(commit = this.tip()): string[] {
    if (!this.known.has(commit)) this.known.set(commit, linesIn(this.origin, commit));
    return this.known.get(commit);
  }

  isOnBranch(commit: string): boolean {
    return tryGit(this.origin, ["merge-base", "--is-ancestor", commit, "main"]).status === 0;
  }
}

const templates = new Map<string, string>();

/** A repository with the output of `init`, in which only the method differs. */
async function template(binary: string, method: Method, files, check: string): Promise<string> {
  const key = `${binary} ${method} ${Object.keys(files)} ${check}`;
  if (templates.has(key)) return templates.get(key);
  const world = new World(tempDir(), binary);
  const founder = new Clone("founder", world);
  fs.mkdirSync(founder.dir, { recursive: true });
  commit(makeRepo(founder.dir), "Start the project", {
    [LIST]: "start\n",
    "src/old": "old\n",
    ...files,
  });
  git(world.dir, "clone", "-q", "--bare", founder.dir, world.origin);
  git(founder.dir, "remote", "add", "origin", world.origin);
  await founder.must("agentq", "init", "--verify-cmd", check);
  const settings = fs.readFileSync(join(founder.dir, "agentq.json"), "utf8");
  commit(founder.dir, "Set up agentq", {
    "agentq.json": settings.replace('"squash"', `"${method}"`),
  });
  templates.set(key, founder.dir);
  return founder.dir;
}

export async function withWorld<T>(
  binary: string,
  method: Method,
  names: readonly string[],
  body: (world: World, clones: Clone[]) => Promise<T>,
  files: Record<string, string> = {},
  check = `test ! -e ${BUG}`,
): Promise<T> {
  const source = await template(binary, method, files, check);
  const world = new World(tempDir(), binary);
  const server = await serveGit(world.dir, { env: gitEnv() });
  world.url = server.url;
  server.intercept = ({ url }, response) => {
    if (world.forbidden?.test(url)) return Boolean(response.writeHead(403).end());
    if (world.isOffline) response.destroy();
    return world.isOffline;
  };
  world.forgetReads = cacheReads(server);
  git(world.dir, "init", "-q", "--bare", "--template=", "-b", "main", world.origin);
  fs.appendFileSync(join(world.origin, "config"), "[receive]\nautogc = false\n");
  git(source, "push", "-q", world.origin, "main", "main:release");
  const clones = names.map((name) => new Clone(name, world));
  for (const { dir } of clones) {
    git(world.dir, "clone", "-q", "--template=", "-c", "maintenance.auto=false", world.origin, dir);
    git(dir, "remote", "set-url", "origin", `${server.url}/origin.git`);
  }
  try {
    return await body(world, clones);
  } catch (error) {
    // fast-check reports the stack, which was fixed when the error was made.
    for (const key of ["message", "stack"]) error[key] += `\n\n${world.transcript.join("\n")}\n`;
    if (process.env.AGENTQ_TEST_KEEP) {
      fs.cpSync(world.dir, process.env.AGENTQ_TEST_KEEP, { recursive: true });
    }
    throw error;
  } finally {
    await server.close();
    fs.rmSync(world.dir, { recursive: true, force: true });
  }
}
