/** Reads the `sh` blocks of the guides, and plays them in small projects whose origin is served over HTTP. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { serveGit } from "../../git/transport-http/server.ts";
import { commit, git, makeRepo, tempDir, write } from "../../helpers/git.ts";
import { commandRuntimeOptions } from "../../helpers/runtime-options.ts";
import { binary, sequentialProgram } from "../harness/agent.ts";
import { until } from "../harness/scenario.ts";
import { initFiles } from "../harness/settings.ts";

const GUIDES = join(import.meta.dirname, "../../../docs/guides");

/** Every block that has an agentq command. Its `section` is the page's name and the heading above it. */
export const BLOCKS = readdirSync(GUIDES).flatMap((page) => {
  const parts = readFileSync(join(GUIDES, page), "utf8")
    .matchAll(/^#+ (.*)$|^ *```(\w*)\n([^]*?)\n *```$/gm);
  const blocks = [];
  let section;
  for (const [, heading, language, text] of parts) {
    if (heading) section = `${page}: ${heading}`;
    else if (language === "sh" && /\bagentq [a-z]/.test(text)) blocks.push({ section, text });
  }
  return blocks;
});

/** Puts the next of these commands in the place of each line such as `# edit files`. */
export function withEdits(block: string, ...edits: string[]): string {
  const script = block.replace(/^# .*/gm, (line) => edits.shift() ?? assert.fail(line));
  assert.deepEqual(edits, []);
  return script;
}

/** A user with a home of their own, whose shell starts in `dir` and stops at the first command that fails. */
export function userIn(dir: string, name: string, variables = {}) {
  const home = tempDir();
  symlinkSync(resolve(binary()), join(home, "agentq"));
  write(home, ".gitconfig", `[user]\n\tname = ${name}\n\temail = ${name}@example.com\n`);
  const env = {
    PATH: `${home}:${process.env.PATH}`,
    HOME: home,
    TMPDIR: tempDir(),
    GIT_CONFIG_NOSYSTEM: "1",
    AGENTQ_TEST_PROC_STAT: "/dev/null",
    AGENTQ_POLL: "0.4",
    ...commandRuntimeOptions(),
    ...variables,
  };

  function start(script: string, PATH = env.PATH) {
    const child = spawn("sh", ["-ec", `exec 2>&1\n${script}`], {
      cwd: dir,
      env: { ...env, PATH },
      stdio: ["ignore", "pipe", "inherit"],
      detached: true,
    });
    let output = "";
    child.stdout.on("data", (chunk) => output += chunk);
    return { child, output: () => output, closed: once(child, "close") };
  }

  /** Runs a script, demands its exit code, and returns its output. */
  async function run(script: string, expected = 0): Promise<string> {
    const PATH = `${dirname(resolve(sequentialProgram()))}:${env.PATH}`;
    const { output, closed } = start(script, PATH);
    const [status] = await closed;
    assert.equal(status, expected, `${script}\nexited ${status}:\n${output()}`);
    return output();
  }

  /** Runs a script that never ends, for as long as `body` takes. `body` gets a function that waits for its output. */
  async function keepRunning(script: string, body): Promise<void> {
    const { child, output, closed } = start(script);
    const hasPrinted = (pattern: RegExp) => {
      assert.equal(child.exitCode, null, `${script}\nhas ended:\n${output()}`);
      return pattern.test(output());
    };
    try {
      await body((pattern: RegExp) => until(`the output ${pattern}`, () => hasPrinted(pattern)));
    } finally {
      if (child.exitCode === null) process.kill(-child.pid);
      await closed;
    }
  }

  /** Puts a script on the `PATH`, in the place of a program that the guide names. */
  const install = (program: string, script: string) =>
    writeFileSync(join(home, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

  return Object.assign(run, { keepRunning, install, dir });
}

/** The project's check fails if a text file says `bad`. */
export const CHECK = "make test";
const MAKEFILE = ".PHONY: test check\ntest check:\n\t@! grep -sx bad *.txt && echo 1 test passed\n";

/** Gives `body` a project with the settings of `init` or without any, and the clones of Ada and Ben. */
export async function withProject(hasSettings: boolean, body): Promise<void> {
  const [root, seed] = [tempDir(), makeRepo()];
  const origin = join(root, "app.git");
  commit(seed, "Start", { Makefile: MAKEFILE, ...(hasSettings && initFiles(CHECK)) });
  git(root, "clone", "-q", "--bare", seed, origin);
  const server = await serveGit(root, { cachesListings: true });
  const url = `${server.url}/app.git`;
  function cloneFor(name: string) {
    const dir = join(tempDir(), "app");
    git(root, "clone", "-q", origin, dir);
    git(dir, "remote", "set-url", "origin", url);
    return userIn(dir, name);
  }
  try {
    await body({
      ada: cloneFor("ada"),
      ben: cloneFor("ben"),
      cloneFor,
      origin,
      server,
      url,
      /** What a submit needs in order to be checked. */
      checked: hasSettings ? "" : `--verify-cmd '${CHECK}'`,
      /** The lines of a branch's text files. */
      lines: (branch = "main") =>
        git(origin, "grep", "-h", "", branch, "--", "*.txt").split("\n").sort(),
    });
  } finally {
    await server.close();
  }
}
