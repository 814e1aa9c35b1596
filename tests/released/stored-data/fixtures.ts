/**
 * The tests in this folder show that data of released versions opens whole, and that work on it goes on. See ../write-fixtures.ts.
 * Text may change, so a test searches it only for a stored fact that no JSON shows.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { binary } from "../../e2e/harness/agent.ts";
import { size } from "../../helpers/size.ts";
import { git } from "../../helpers/git.ts";
import { makePlace } from "../place.ts";

export const fixture = (path: string) => join(import.meta.dirname, "../fixtures", path);
export const LIMIT = { timeout: 120_000 };

export function unpack(name: string) {
  const place = makePlace(binary(), 1);
  execFileSync("tar", ["-xpzf", fixture(`${name}.tar.gz`), "--no-same-owner", "-C", place.dir]);
  return place;
}

const VERSIONS = readdirSync(fixture(".")).sort(new Intl.Collator("en", { numeric: true }).compare);
export const isBefore = (a: string, b: string): boolean =>
  VERSIONS.indexOf(a) < VERSIONS.indexOf(b);

/** Returns a function that defines a test for `first`, for the last version, and at full size for those between. */
export const since =
  (first: string, last = VERSIONS.at(-1)) => (name: string, body: (version: string) => unknown) => {
    const between = VERSIONS.slice(VERSIONS.indexOf(first) + 1, VERSIONS.indexOf(last));
    for (const version of new Set([first, ...size([], between), last])) {
      test(`${version} ${name}`, LIMIT, () => body(version));
    }
  };
export const forEachVersion = since("0.1.0");

export const filesOfMain = (origin: string) =>
  git(origin, "ls-tree", "--name-only", "main").split("\n");

/** Records expire, so their times are moved to the present. */
export function renewRecords(directory: string): void {
  const names = readdirSync(directory, { recursive: true });
  for (const name of names.filter((name) => /\.(json|end|log)$/.test(name))) {
    const text = readFileSync(join(directory, name), "utf8");
    const renewed = text.replace(/"(at|startedAt|endedAt)":\d+/g, `"$1":${Date.now()}`);
    writeFileSync(join(directory, name), renewed);
  }
}
