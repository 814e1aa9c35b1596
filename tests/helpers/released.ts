/** The source and the binary of the last release, for tests that mix versions in one queue. */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join, resolve } from "node:path";
import { git, tempDir } from "./git.ts";
import { needs } from "./groups.ts";
import { LAST_RELEASE, RELEASED_COMMITS } from "./release-commits.ts";

const root = resolve(import.meta.dirname!, "../..");

export type Version = keyof typeof RELEASED_COMMITS;

/** Unpacks these paths of the release into a new directory, with this checkout's dependencies. Call it inside a test. */
export function releasedFiles(paths: string[], version: Version = LAST_RELEASE.version): string {
  needs("history");
  const source = tempDir();
  git(root, "archive", "-o", join(source, "source.tar"), RELEASED_COMMITS[version], ...paths);
  execFileSync("tar", ["-xf", "source.tar"], { cwd: source });
  fs.symlinkSync(join(root, "node_modules"), join(source, "node_modules"));
  return source;
}

/**
 * Builds the binary from git history on first use, and returns its path. Call it inside a test.
 * Only benchmarks name a version. A test that needs an earlier release uses a fixture.
 */
export function releasedBinary(version: Version = LAST_RELEASE.version): string {
  const commit = RELEASED_COMMITS[version];
  const cache = join(root, "node_modules/.cache");
  const binary = join(cache, `agentq-${commit}`);
  if (fs.existsSync(binary)) return binary;

  // Without the lockfile, compile.sh installs nothing and uses this checkout's dependencies.
  const paths = ["cli", "src", "scripts", "mod.ts", "package.json", "compile.sh", "LICENSE"];
  const source = releasedFiles(paths, version);
  // Test files run side by side. One of them builds the binary, which appears in one step, and the others wait.
  const build =
    'test -e "$0" || { sh compile.sh && cp dist/agentq "$0.part" && mv "$0.part" "$0"; }';
  fs.mkdirSync(cache, { recursive: true });
  execFileSync("flock", [`${binary}.lock`, "sh", "-c", build, binary], {
    cwd: source,
    stdio: "pipe",
  });
  return binary;
}
