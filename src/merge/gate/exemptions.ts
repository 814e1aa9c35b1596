/** What rules 2 to 4 do not count as a loss: generated files, and the lower of two version numbers. */
import type { Attributes } from "../../git/paths/attributes.ts";
import { baseName } from "../entry.ts";

const LOCK_FILES = new Set(
  `.terraform.lock.hcl Cargo.lock Cartfile.resolved Chart.lock Gemfile.lock Gopkg.lock MODULE.bazel.lock
  Manifest.toml Package.resolved Pipfile.lock Podfile.lock bun.lock bun.lockb cabal.project.freeze
  composer.lock conan.lock deno.lock flake.lock go.sum go.work.sum gradle.lockfile mix.lock
  npm-shrinkwrap.json package-lock.json packages.lock.json paket.lock pdm.lock pixi.lock pnpm-lock.yaml
  poetry.lock pubspec.lock pylock.toml renv.lock stack.yaml.lock uv.lock yarn.lock`.split(/\s+/),
);

export const isLockFile = (path: string): boolean => LOCK_FILES.has(baseName(path));

/** Returns the command that regenerates a path (a byte string), if there is one. */
export type GeneratorLookup = (path: string) => string | undefined;

export function isGenerated(attributes: Attributes): boolean {
  const value = attributes.get("linguist-generated");
  return value === true || value === "true";
}

/** Prerelease stages in ascending order. A version without one is higher than all of them. */
const STAGES = ["dev", "a", "alpha", "b", "beta", "pre", "rc"];
const NUMBER = /(\d+(?:\.\d+)*)(?:[-.]?(dev|alpha|beta|pre|rc|a|b)(?:[-.]?(\d+))?(?![a-z]))?/g;

/** Returns a test for whether `kept` has a given line with a higher version number. */
export function hasHigherVersion(kept: readonly string[]): (line: string) => boolean {
  const highest = new Map<string, number[][]>();
  for (const { shape, versions } of kept.map(parseVersions)) {
    if (compare(versions, highest.get(shape) ?? []) > 0) highest.set(shape, versions);
  }
  return (line) => {
    const { shape, versions } = parseVersions(line);
    return compare(highest.get(shape) ?? [], versions) > 0;
  };
}

/**
 * Splits a line into its version numbers and the rest. A number without a dot is a version only in a line
 * that has the word "version". Each version becomes two lists: its release and its prerelease.
 */
function parseVersions(line: string): { shape: string; versions: number[][] } {
  const versions: number[][] = [];
  const isNamed = /version/i.test(line);
  const shape = line.replace(NUMBER, (all, release: string, stage?: string, serial?: string) => {
    if (!isNamed && !release.includes(".")) return all;
    const rank = stage === undefined ? STAGES.length : STAGES.indexOf(stage);
    versions.push(release.split(".").map(Number), [rank, Number(serial ?? 0)]);
    return "\n";
  });
  return { shape, versions };
}

function compare(a: readonly number[][], b: readonly number[][]): number {
  if (a.length !== b.length) return a.length - b.length;
  for (const [i, left] of a.entries()) {
    for (let k = 0; k < Math.max(left.length, b[i]!.length); k++) {
      const difference = (left[k] ?? 0) - (b[i]![k] ?? 0);
      if (difference !== 0) return difference;
    }
  }
  return 0;
}
