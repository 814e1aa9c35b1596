/** Decides what runs: which checks, which test files, under which runtime and in which order. */
import { readdirSync, statSync } from "node:fs";
import { join, relative } from "node:path";

/** load.ts runs on the tests' simulation, and tests have no types. */
const TYPED_BENCHMARKS = readdirSync(join(import.meta.dirname!, "../../bench"))
  .filter((name) => name.endsWith(".ts") && name !== "load.ts").map((name) => `bench/${name}`);

/** Format and lint cover all code. Types are checked in the source only. */
export const STATIC_CHECKS: Readonly<Record<string, readonly string[]>> = {
  "types": ["deno", "check", "--quiet", "mod.ts", "cli/", "src/", "scripts/", ...TYPED_BENCHMARKS],
  "built-ins of Node 20": ["tsc", "-p", "scripts/node20"],
  "format": ["deno", "fmt", "--check", "--quiet"],
  "lint": ["deno", "lint", "--quiet"],
  "layers and cycles": ["bun", "scripts/arrows.ts"],
  "exports": ["bun", "scripts/exports.ts", "--check"],
  "generated docs": ["bun", "scripts/docs.ts", "--check"],
};

/** `npm run test:extra` runs these files. They hold slow fault matrices, unusual set-ups and rare damage. */
const EXTRA = /\.extra\.test\.ts$/;

// An entry of the lists below is the start of a path below tests/.

/** Every file runs under Bun. These also run under Deno, because the runtimes differ in them. */
export const UNDER_DENO: readonly string[] = [
  // The library entry point.
  "cli/client.",
  // Files, locks, compression and hashes.
  "platform/",
  "git/repository.",
  "git/text-encoding.",
  "git/transport-file/push.",
  "git/transport-packs/mutations.",
  "store/store.",
  "store/v1.",
  // Sockets and TLS.
  "git/transport-http/connect.",
  "git/transport-http/push.",
  "git/transport-http/tls-files.",
  "git/transport-stream/ssh-embedded.",
  // SQLite and Redis.
  "queuefs/conformance.",
  "queuefs/sqlite-faults.",
  // Child processes, signals and threads.
  "cli/stdin-signals.",
  "landing/runs/runner.",
  "queuefs/command-handler.",
  "git/worktree-share.",
];

/** These run on a real disk, where a sync takes time and inode numbers are used again. */
export const ON_DISK: readonly string[] = ["platform/", "store/identity.", "store/store."];

/** These need the newest git, or the packages that scripts/debian-packages.txt marks as `extra`. */
export const WITH_EXTRA_PROGRAMS: readonly string[] = [
  "e2e/origins/reftable-",
  "e2e/package/arm64.",
];

/** Besides Debian's Redis, these run on each of the servers at full size. `test:extra` takes the servers in turn. */
export const ON_NEW_SERVERS: readonly string[] = [
  "queuefs/conformance.",
  "queuefs/redis-faults.",
  "queuefs/redis-permissions.",
  "queuefs/delays.",
  "queuefs/redis-replica.",
  "queuefs/retries.",
];
const NEW_SERVERS = ["valkey-server", "redis-server"];

/** These run the library under several versions of Node. */
export const UNDER_NODES: readonly string[] = ["e2e/package/install."];
const NODES = { extra: [20, 24], long: [20, 22, 24] };

/** At full size, these would pass the time limit of a file. Each runs as several processes, which divide its cases. */
export const SHARDED: readonly string[] = ["acceptance/model.", "e2e/agents/tasks/killed."];
const SHARDS = 8;

/** These take longest, so they start first. The other files follow, the largest first. */
const SLOWEST: readonly string[] = [
  "e2e/package/install.",
  "e2e/package/arm64.",
  "acceptance/",
  "e2e/agents/tasks/",
  "e2e/stacks/",
  "services/",
  "platform/simulated/",
  "released/",
  // Stories on the fakes of GitHub and GitLab, and their agreement with GitHub's API description.
  "e2e/hosted/",
  "hosts/openapi.",
  "e2e/lander/killed.",
  "e2e/origins/hostile-server.",
  "e2e/origins/hooks.",
  "e2e/lander/lostanswer.",
  "e2e/merge/refusals.",
  "queuefs/conformance.",
  "queuefs/watch.",
  "queuefs/redis-faults.",
  "git/transport-http/push.",
  "git/transport-stream/stream.",
  "e2e/",
  "crash/",
  "hosts/",
  "landing/train/",
  "queuefs/",
];

export interface PlannedTest {
  readonly file: string;
  readonly runtime: "bun" | "deno";
  readonly disk: boolean;
  /** Such as `2/8`. See `shard` in tests/helpers/size.ts. */
  readonly shard?: string;
  /** The conda-forge package that takes the place of Debian's Redis. */
  readonly redis?: string;
  /** The major versions that take the place of the Node on PATH. */
  readonly nodes?: readonly number[];
}

export interface Selection {
  /** Test files or folders. If there are none, the whole suite runs. */
  readonly paths: readonly string[];
  readonly long: boolean;
  readonly fast: boolean;
  /** Selects the files of {@link EXTRA} in place of the others. */
  readonly extra?: boolean;
}

/** The place of the file's entry in the list, or -1. */
function placeIn(list: readonly string[], file: string): number {
  return list.findIndex((start) => file.startsWith(`tests/${start}`));
}

export function needsExtraPrograms({ file }: PlannedTest): boolean {
  return placeIn(WITH_EXTRA_PROGRAMS, file) >= 0;
}

function selectFiles({ paths, long, fast, extra = false }: Selection): string[] {
  const all = readdirSync("tests", { recursive: true }).map((name) => join("tests", String(name)))
    .filter((file) => file.endsWith(".test.ts")).sort();
  // tests/services/ needs servers that Debian does not package: `npm run test:services`.
  // tests/ecosystems/ installs gigabytes of compilers: `npm run test:ecosystems`.
  // tests/scratch/ needs a repository on a host: `npm run test:scratch`.
  const leftOut = ["services/", "ecosystems/", "scratch/", ...fast ? ["e2e/", "acceptance/"] : []];
  const suite = all.filter((file) => placeIn(leftOut, file) < 0)
    .filter((file) => long || EXTRA.test(file) === extra);
  if (paths.length === 0) return suite;
  return paths.map((path) => relative(".", path)).flatMap((path) => {
    const found = (path === "tests" ? suite : all)
      .filter((file) => file === path || file.startsWith(`${path}/`));
    if (found.length === 0) throw new Error(`There is no test file at ${path}.`);
    return found;
  });
}

function newServersFor(file: string, { long, extra }: Selection): string[] {
  const place = placeIn(ON_NEW_SERVERS, file);
  if (place < 0) return [];
  if (long) return NEW_SERVERS;
  return extra ? [NEW_SERVERS[place % NEW_SERVERS.length]!] : [];
}

/** Returns the test runs in the order in which they should start. */
export function plan(selection: Selection): PlannedTest[] {
  const rank = (file: string) => placeIn([...SLOWEST, ""], file);
  const files = [...new Set(selectFiles(selection))]
    .sort((a, b) => rank(a) - rank(b) || statSync(b).size - statSync(a).size);
  return files.flatMap((file): PlannedTest[] => {
    const disk = placeIn(ON_DISK, file) >= 0;
    if (selection.long && placeIn(SHARDED, file) >= 0) {
      const shards = Array.from({ length: SHARDS }, (_, index) => `${index + 1}/${SHARDS}`);
      return shards.map((shard) => ({ file, runtime: "bun", disk, shard }));
    }
    if ((selection.long || selection.extra) && placeIn(UNDER_NODES, file) >= 0) {
      return [{ file, runtime: "bun", disk, nodes: selection.long ? NODES.long : NODES.extra }];
    }
    const onNewServers = newServersFor(file, selection)
      .map((redis): PlannedTest => ({ file, runtime: "bun", disk, redis }));
    // The simulated systems run the binary, so the runtime of their tests does not matter.
    const isUnderDeno = placeIn(UNDER_DENO, file) >= 0 &&
      !file.startsWith("tests/platform/simulated/");
    const runtimes = isUnderDeno ? ["bun", "deno"] as const : ["bun"] as const;
    return [...runtimes.map((runtime) => ({ file, runtime, disk })), ...onNewServers];
  });
}
