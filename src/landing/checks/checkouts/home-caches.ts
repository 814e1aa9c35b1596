/**
 * Finds the caches that a project's tools cannot write because the home is read-only. agentq does not move them
 * itself: in a sandbox without a network, the read-only cache is the only source of packages.
 */
import fs from "node:fs";
import { join } from "node:path";
import type { Env } from "../../../git/config/config-sources.ts";
import { isWritable, nearest } from "./checkouts.ts";

/** A file that marks the tool's projects, the variable that moves its cache, and the default below the home. */
const CACHES = [
  ["package.json", "npm_config_cache", ".npm"],
  ["Cargo.toml", "CARGO_HOME", ".cargo"],
  ["go.mod", "GOCACHE", ".cache/go-build"],
  ["go.sum", "GOMODCACHE", "go/pkg/mod"],
  ["uv.lock", "UV_CACHE_DIR", ".cache/uv"],
] as const;

/** One warning for each read-only cache of the project in `checkout`. It never throws. */
export function homeCacheWarnings(checkout: string, env: Env = process.env): string[] {
  const home = env.HOME;
  if (!home) return [];
  return CACHES.filter(([marker, variable, cache]) =>
    !env[variable] && !env[variable.toUpperCase()] && fs.existsSync(join(checkout, marker)) &&
    !isWritable(nearest(join(home, cache)))
  ).map(([, variable, cache]) =>
    `checks cannot write to ${join(home, cache)}. ` +
    `If they fail here, set ${variable} to a writable directory and run this command again.`
  );
}
