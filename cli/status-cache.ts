/**
 * A cache for the output of `status --json`. Agents ask often, and usually nothing has changed, so most of
 * the time would go into loading code. The output is reused while its inputs have the same values.
 *
 *   inputs unchanged since the output was stored? ──yes──▶ print it and exit
 *        │ no, or the arguments differ
 *        ▼
 *   run the command ──▶ print ──▶ inputs unchanged since before it ran? ──yes──▶ store the output
 *                                    │ no, or the list of inputs differs
 *                                    └──▶ store only the list of inputs
 *
 * Only a digest of the values is stored, because the environment and git's configuration hold passwords.
 * The file is written without a sync, and a fingerprint detects a torn one. A file that is unreadable, or
 * that another user could have written, is ignored. There are at most 256 files, and working directories
 * with the same last byte of their fingerprint share one.
 */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { hash } from "../src/platform/hash.ts";
import { fingerprint, type Input, readInputs } from "../src/platform/fs/inputs.ts";
import { makeBelow } from "../src/platform/fs/make-below.ts";
import { VERSION } from "./version.ts";

export interface StatusCache {
  /** The cached output, or null if the command must run. */
  readonly output: string | null;
  /** Stores an output that depends on `inputs` alone. It never throws. */
  keep(stateDirectory: string, inputs: readonly Input[], output: string): void;
}

interface CacheEntry {
  /** A digest of the arguments and the environment. */
  readonly key: string;
  readonly inputs: readonly Input[];
  /** A digest of the inputs' values. */
  readonly values: string;
  readonly output: string | null;
}

const MAX_BYTES = 256 * 1024;

/** Variables that may change the output or its inputs. */
const RELEVANT = /^(?:AGENTQ_|GIT_|XDG_)|^(?:HOME|USERPROFILE|SUDO_UID|PATH|DEVELOPER_DIR)$/;
/** These variables locate the repository in ways that the inputs do not cover. */
const ELSEWHERE =
  /^(?:AGENTQ_REPO|GIT_(?:DIR|COMMON_DIR|WORK_TREE|OBJECT_DIRECTORY|CEILING_DIRECTORIES))$/;

/** Looks up the output for the arguments of a `status` command. Null if it cannot be cached. */
export function statusCache(argv: readonly string[]): StatusCache | null {
  const program = builtProgram();
  if (process.geteuid === undefined || program === null) return null;
  if (argv.some((word) => /^--(?:repo|state)(?:=|$)/.test(word))) return null;
  const { env } = process;
  const relevant = Object.keys(env).filter((name) => RELEVANT.test(name)).sort();
  if (relevant.some((name) => ELSEWHERE.test(name))) return null;
  let directory: string;
  try {
    directory = process.cwd();
  } catch {
    return null;
  }
  const state = env.AGENTQ_STATE ||
    (env.XDG_STATE_HOME?.startsWith("/")
      ? `${env.XDG_STATE_HOME}/agentq`
      : env.HOME
      ? `${env.HOME}/.local/state/agentq`
      : "");
  if (!isPlainPath(state)) return null;
  const key = digest([
    VERSION,
    program,
    process.geteuid(),
    directory,
    argv,
    relevant.map((name) => [name, env[name]]),
  ]);
  const file = `${state}/answers/${fingerprint(directory).slice(-2)}`;
  const before = read(file, key);
  // A new state directory is created, but one that was moved away during the run is not recreated.
  const base = before !== null || existsSync(state) ? state : null;
  const values = before && digest(readInputs(before.inputs));
  const same = before !== null && before.values === values;
  return {
    output: same ? before.output : null,
    keep(used, list, output) {
      if (used !== state) return;
      const inputs: Input[] = [["file", program], ...list];
      const after = digest(readInputs(inputs));
      const unchanged = before !== null && values === after &&
        JSON.stringify(before.inputs) === JSON.stringify(inputs);
      write(file, base, { key, inputs, values: after, output: unchanged ? output : null });
    },
  };
}

/** Whether the path is absolute and normalized. */
function isPlainPath(path: string): boolean {
  return path.startsWith("/") && !/\/(?:\.{0,2})(?:\/|$)/.test(path);
}

/** The binary, or the entry of the npm package's bundle. Null for the sources, in which the cache would not notice a change. */
function builtProgram(): string | null {
  const script = process.argv[1] ?? "";
  if (script.startsWith("/$bunfs/")) return process.execPath;
  return script.endsWith("/dist/bundle/cli/main.js") ? script : null;
}

const digest = (values: readonly unknown[]): string => hash("sha256", JSON.stringify(values));

/** The entry for this key. Null if there is none, or if another user could have written it. */
function read(file: string, key: string): CacheEntry | null {
  try {
    const fd = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    let text: string;
    try {
      const stat = fstatSync(fd);
      const { uid, mode, size } = stat;
      if (
        !stat.isFile() || uid !== process.geteuid!() || (mode & 0o022) !== 0 || size > MAX_BYTES
      ) return null;
      text = readFileSync(fd, "utf8");
    } finally {
      closeSync(fd);
    }
    const end = text.indexOf("\n");
    const content = text.slice(end + 1);
    if (text.slice(0, end) !== fingerprint(content)) return null;
    const cached: CacheEntry = JSON.parse(content);
    return cached.key === key ? cached : null;
  } catch {
    return null;
  }
}

function write(file: string, base: string | null, cached: CacheEntry): void {
  const content = JSON.stringify(cached);
  const part = `${file}.${process.pid}`;
  if (content.length > MAX_BYTES / 4) return;
  try {
    makeBelow(base, file.slice(0, file.lastIndexOf("/")), 0o700);
    writeFileSync(part, `${fingerprint(content)}\n${content}`, { mode: 0o600, flag: "wx" });
    renameSync(part, file);
  } catch {
    try {
      unlinkSync(part);
    } catch {
      // It was never created.
    }
  }
}
