/** Identifies the runtimes for which a setup builds native code. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { basename, delimiter, isAbsolute, join } from "node:path";
import { attempt } from "../../../errors.ts";
import { readAt, withFile } from "../../../git/files.ts";
import { nodeChildProcess } from "../../../platform/builtins.ts";
import { hash } from "../../../platform/hash.ts";
import { checkEnvironment } from "../checkouts/check-environment.ts";
import { digestOf, type Traits } from "../checkouts/traits.ts";
import { quietly } from "../../../platform/quietly.ts";

/** Each program, and the inputs of a setup that install for it. */
const RUNTIMES: Readonly<Record<string, RegExp>> = {
  node: /(^|\/)(package(-lock)?\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-lock\.yaml)$/,
  python3:
    /(^|\/)(pyproject\.toml|setup\.(py|cfg)|requirements([^/]*|\/[^/]+)\.txt|Pipfile|(uv|poetry|pdm|Pipfile)\.lock)$/,
  ruby: /(^|\/)Gemfile(\.lock)?$/,
};

/** The arguments with which each prints the path of its executable. */
const ASK_PATH: Readonly<Record<string, readonly string[]>> = {
  node: ["-p", "process.execPath"],
  python3: ["-I", "-c", "import sys; print(sys.executable)"],
  ruby: ["--disable-gems", "-rrbconfig", "-e", "puts RbConfig.ruby"],
};
const ASK_TIMEOUT_MS = 5000;

const traitOf = (program: string): string => `the runtime ${program}`;

/** The start of an executable has its build id and the sizes of its segments. */
const HEAD_BYTES = 64 * 1024;

/**
 * Identifies the programs on the `PATH`, and starts none.
 * @param inputs the paths of the setup's inputs
 */
export function runtimesOf(inputs: readonly string[]): Traits {
  const used = Object.keys(RUNTIMES).filter((name) =>
    inputs.some((path) => RUNTIMES[name]!.test(path))
  );
  return Object.fromEntries(used.map((name) => [traitOf(name), digestOf(find(name)?.identity)]));
}

/**
 * Like {@link runtimesOf}, for the runtimes among these traits, but follows shims. Only a shim knows where it leads, so
 * it is started in the checkout, whose version files it reads. That would escape a sandbox.
 */
export function interpretersOf(
  traits: readonly string[],
  checkout: string,
  sandbox: readonly string[],
): Traits {
  const programs = Object.keys(RUNTIMES).filter((name) => traits.includes(traitOf(name)));
  return Object.fromEntries(programs.map((program) => {
    const found = find(program);
    let identity = found?.identity;
    quietly(() => {
      if (found === undefined || sandbox.length > 0 || !isShim(program, found.path)) return;
      const { stdout } = nodeChildProcess().spawnSync(found.path, ASK_PATH[program]!, {
        cwd: checkout,
        env: { ...process.env, ...checkEnvironment(process.env) },
        stdio: ["ignore", "pipe", "ignore"],
        encoding: "utf8",
        timeout: ASK_TIMEOUT_MS,
        killSignal: "SIGKILL",
      });
      if (isAbsolute(stdout)) identity = contentOf(stdout.trimEnd()) ?? identity;
    });
    return [traitOf(program), digestOf(identity)];
  }));
}

/** A shim is a script, or a link to its version manager. */
function isShim(program: string, path: string): boolean {
  return !basename(fs.realpathSync(path)).startsWith(program.replace(/\d+$/, "")) ||
    headOf(path, 2).toString() === "#!";
}

/** Only the content counts. An image changes a file's time, and Yarn puts `node` into a new folder for each script. */
function find(program: string): { path: string; identity: string } | undefined {
  for (const directory of (process.env.PATH ?? "").split(delimiter).filter(isAbsolute)) {
    const path = join(directory, program);
    const identity = attempt(() => contentOf(path));
    if (identity !== undefined) return { path, identity };
  }
}

function contentOf(path: string): string | undefined {
  const stat = fs.statSync(path);
  if (!stat.isFile()) return undefined;
  fs.accessSync(path, fs.constants.X_OK);
  return `${stat.size} ${hash("sha256", headOf(path, Math.min(stat.size, HEAD_BYTES)))}`;
}

const headOf = (path: string, length: number): Buffer =>
  withFile(path, "r", (fd) => readAt(fd, 0, length));
